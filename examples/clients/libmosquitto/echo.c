// An echo client for libmosquitto: it republishes each message on in/X to out/X.
// Build: cc -o echo echo.c -lmosquitto
// Usage: ./echo URL VERSION KEEPALIVE
#include <mosquitto.h>
#include <mqtt_protocol.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

// The will, the login and this filter are not part of the echo. They let mqttcheck validate more kinds of packets.
#define LEVEL "/a-long-level-that-helps-to-exceed-127-bytes"
#define LONG_FILTER "extra" LEVEL LEVEL LEVEL "/+"

static void subscribe(struct mosquitto *client, void *context, int reason) {
    if (reason != 0) return;
    mosquitto_subscribe(client, NULL, "in/#", 2);
    mosquitto_subscribe(client, NULL, LONG_FILTER, 0);
    mosquitto_unsubscribe(client, NULL, LONG_FILTER);
}

static void echo(struct mosquitto *client, void *context, const struct mosquitto_message *message) {
    if (!message->topic || strncmp(message->topic, "in/", 3) != 0) return;
    char topic[strlen(message->topic) + 2];
    snprintf(topic, sizeof topic, "out/%s", message->topic + 3);
    int error =
        mosquitto_publish(client, NULL, topic, message->payloadlen, message->payload, message->qos, message->retain);
    if (error) fprintf(stderr, "not echoed: %s\n", mosquitto_strerror(error));
}

int main(int argc, char **argv) {
    char scheme[8], host[256];
    int port;
    if (argc != 4 || sscanf(argv[1], "%7[a-z]://%255[^:]:%d", scheme, host, &port) != 3) {
        fputs("usage: echo URL VERSION KEEPALIVE\n", stderr);
        return 1;
    }
    if (strncmp(scheme, "ws", 2) == 0) {
        fputs("libmosquitto 2.0 does not support WebSocket\n", stderr);
        return 2;
    }

    mosquitto_lib_init();
    struct mosquitto *client = mosquitto_new("echo", false, NULL); // false: keep the Session
    mosquitto_property *properties = NULL;
    if (strcmp(argv[2], "5") == 0) {
        mosquitto_int_option(client, MOSQ_OPT_PROTOCOL_VERSION, MQTT_PROTOCOL_V5);
        mosquitto_property_add_int32(&properties, MQTT_PROP_SESSION_EXPIRY_INTERVAL, 3600);
    }
    if (strcmp(scheme, "mqtts") == 0) { // with MOSQ_OPT_TLS_USE_OS_CERTS alone, version 2.0.11 cannot reconnect
        mosquitto_tls_set(client, getenv("SSL_CERT_FILE"), "/etc/ssl/certs", NULL, NULL, NULL);
    }
    mosquitto_will_set(client, "status/echo", strlen("offline"), "offline", 1, false);
    mosquitto_username_pw_set(client, "example-user", "example-password");
    mosquitto_connect_callback_set(client, subscribe);
    mosquitto_message_callback_set(client, echo);

    int error = mosquitto_connect_bind_v5(client, host, port, atoi(argv[3]), NULL, properties);
    while (!error) {
        // The loop reconnects after one second, the shortest delay. A protocol error closes the connection and ends it.
        fprintf(stderr, "disconnected: %s\n", mosquitto_strerror(mosquitto_loop_forever(client, -1, 1)));
        sleep(1);
        error = mosquitto_reconnect(client);
    }
    fprintf(stderr, "stopped: %s\n", mosquitto_strerror(error));
    return 1;
}
