// Echo is an echo client for paho.mqtt.golang: it republishes each message on in/X to out/X.
//
// Usage: echo URL VERSION KEEPALIVE
package main

import (
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	mqtt "github.com/eclipse/paho.mqtt.golang"
)

// The will, the login and this filter are not part of the echo. They let mqttcheck validate more kinds of packets.
var longFilter = "extra/" + strings.Repeat("x", 130) + "/+"

func main() {
	if len(os.Args) != 4 {
		log.Fatal("usage: echo URL VERSION KEEPALIVE")
	}
	if os.Args[2] != "3.1.1" {
		os.Stderr.WriteString("paho.mqtt.golang does not support MQTT 5.0\n")
		os.Exit(2)
	}
	keepAlive, err := strconv.Atoi(os.Args[3])
	if err != nil {
		log.Fatal(err)
	}

	// The library forbids a handler to block, and Publish may block. So the loop below publishes.
	received := make(chan mqtt.Message, 1<<16)
	client := mqtt.NewClient(mqtt.NewClientOptions().
		AddBroker(os.Args[1]).
		SetProtocolVersion(4).
		SetClientID("echo").
		SetCleanSession(false).
		SetKeepAlive(time.Duration(keepAlive)*time.Second).
		SetMaxReconnectInterval(100*time.Millisecond).
		SetConnectRetry(true).
		SetConnectRetryInterval(100*time.Millisecond).
		SetWill("status/echo", "offline", 1, false).
		SetUsername("example-user").
		SetPassword("example-password").
		SetOnConnectHandler(func(c mqtt.Client) {
			c.Subscribe("in/#", 2, nil)
			c.Subscribe(longFilter, 0, nil)
			c.Unsubscribe(longFilter)
		}).
		SetDefaultPublishHandler(func(_ mqtt.Client, m mqtt.Message) { received <- m }))
	client.Connect()

	for m := range received {
		if rest, ok := strings.CutPrefix(m.Topic(), "in/"); ok {
			client.Publish("out/"+rest, m.Qos(), m.Retained(), m.Payload())
		}
	}
}
