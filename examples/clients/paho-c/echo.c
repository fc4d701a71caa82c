// An echo client for the asynchronous API of Eclipse Paho C: it republishes each message on in/X to out/X.
// Build: cc -o echo echo.c -lpaho-mqtt3as
// Usage: ./echo URL VERSION KEEPALIVE
#include <MQTTAsync.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

// The will, the login and this filter are not part of the echo. They let mqttcheck validate more kinds of packets.
#define LEVEL "/a-long-level-that-helps-to-exceed-127-bytes"
#define LONG_FILTER "extra" LEVEL LEVEL LEVEL "/+"

static void subscribe(void *client, char *cause) {
    MQTTAsync_subscribe(client, "in/#", 2, NULL);
    MQTTAsync_subscribe(client, LONG_FILTER, 0, NULL);
    MQTTAsync_unsubscribe(client, LONG_FILTER, NULL);
}

static int echo(void *client, char *in, int length, MQTTAsync_message *message) {
    if (strncmp(in, "in/", 3) == 0) {
        char out[strlen(in) + 2];
        snprintf(out, sizeof out, "out/%s", in + 3);
        int error =
            MQTTAsync_send(client, out, message->payloadlen, message->payload, message->qos, message->retained, NULL);
        if (error) fprintf(stderr, "not echoed: %s\n", MQTTAsync_strerror(error));
    }
    MQTTAsync_freeMessage(&message);
    MQTTAsync_free(in);
    return 1; // 0 would make the library deliver the message again
}

int main(int argc, char **argv) {
    if (argc != 4) {
        fputs("usage: echo URL VERSION KEEPALIVE\n", stderr);
        return 1;
    }
    MQTTAsync_createOptions create = MQTTAsync_createOptions_initializer;
    MQTTAsync_connectOptions connect = MQTTAsync_connectOptions_initializer;
    MQTTAsync_SSLOptions tls = MQTTAsync_SSLOptions_initializer;
    MQTTProperties properties = MQTTProperties_initializer;
    create.MQTTVersion = connect.MQTTVersion = strcmp(argv[2], "5") == 0 ? MQTTVERSION_5 : MQTTVERSION_3_1_1;
    if (connect.MQTTVersion == MQTTVERSION_5) {
        MQTTProperty expiry = {.identifier = MQTTPROPERTY_CODE_SESSION_EXPIRY_INTERVAL, .value.integer4 = 3600};
        MQTTProperties_add(&properties, &expiry);
        connect.connectProperties = &properties;
    }
    MQTTAsync_willOptions will = MQTTAsync_willOptions_initializer;
    will.topicName = "status/echo";
    will.message = "offline";
    will.qos = 1;
    connect.will = &will;
    connect.username = "example-user";
    connect.password = "example-password";
    connect.cleansession = connect.cleanstart = 0;
    connect.keepAliveInterval = atoi(argv[3]);
    connect.automaticReconnect = 1;
    connect.minRetryInterval = connect.maxRetryInterval = 1; // seconds
    connect.ssl = &tls;                                      // used only for mqtts and wss

    MQTTAsync client;
    int error = MQTTAsync_createWithOptions(&client, argv[1], "echo", MQTTCLIENT_PERSISTENCE_NONE, NULL, &create);
    if (!error) error = MQTTAsync_setCallbacks(client, client, NULL, echo, NULL);
    if (!error) error = MQTTAsync_setConnected(client, client, subscribe);
    if (!error) error = MQTTAsync_connect(client, &connect);
    while (!error) pause(); // the library's threads do the work
    fprintf(stderr, "stopped: %s\n", MQTTAsync_strerror(error));
    return 1;
}
