// Echo is an echo client for paho.golang's autopaho: it republishes each message on in/X to out/X.
//
// Usage: echo URL VERSION KEEPALIVE
package main

import (
	"context"
	"log"
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/eclipse/paho.golang/autopaho"
	"github.com/eclipse/paho.golang/paho"
)

// The will, the login and this filter are not part of the echo. They let mqttcheck validate more kinds of packets.
var longFilter = "extra/" + strings.Repeat("x", 130) + "/+"

func main() {
	if len(os.Args) != 4 {
		log.Fatal("usage: echo URL VERSION KEEPALIVE")
	}
	if os.Args[2] != "5" {
		os.Stderr.WriteString("paho.golang does not support MQTT 3.1.1\n")
		os.Exit(2)
	}
	server := must(url.Parse(os.Args[1]))
	keepAlive := must(strconv.ParseUint(os.Args[3], 10, 16))

	ctx := context.Background()
	received := make(chan *paho.Publish)
	receive := func(r paho.PublishReceived) (bool, error) {
		received <- r.Packet
		return true, nil
	}
	client := must(autopaho.NewConnection(ctx, autopaho.ClientConfig{
		ServerUrls:            []*url.URL{server},
		KeepAlive:             uint16(keepAlive),
		SessionExpiryInterval: 3600, // Clean Start is 0 by default
		WillMessage:           &paho.WillMessage{Topic: "status/echo", Payload: []byte("offline"), QoS: 1},
		ConnectUsername:       "example-user",
		ConnectPassword:       []byte("example-password"),
		ReconnectBackoff:      autopaho.NewConstantBackoff(100 * time.Millisecond),
		OnConnectError:        func(err error) { log.Print(err) },
		OnConnectionUp: func(c *autopaho.ConnectionManager, _ *paho.Connack) {
			go func() {
				c.Subscribe(ctx, &paho.Subscribe{Subscriptions: []paho.SubscribeOptions{{Topic: "in/#", QoS: 2}}})
				c.Subscribe(ctx, &paho.Subscribe{Subscriptions: []paho.SubscribeOptions{{Topic: longFilter}}})
				c.Unsubscribe(ctx, &paho.Unsubscribe{Topics: []string{longFilter}})
			}()
		},
		ClientConfig: paho.ClientConfig{
			ClientID:          "echo",
			OnPublishReceived: []func(paho.PublishReceived) (bool, error){receive},
		},
	}))

	// Publish would wait for the acknowledgement. PublishViaQueue does not wait, and keeps the order.
	for m := range received {
		if rest, ok := strings.CutPrefix(m.Topic, "in/"); ok {
			echo := &paho.Publish{Topic: "out/" + rest, Payload: m.Payload, QoS: m.QoS, Retain: m.Retain}
			if err := client.PublishViaQueue(ctx, &autopaho.QueuePublish{Publish: echo}); err != nil {
				log.Print("not echoed: ", err)
			}
		}
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
