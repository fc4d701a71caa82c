package reference_test

import (
	"fmt"
	"io"
	"log"
	"net"
	"strings"

	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// A broker on a free port, with a policy and a defect: it tells a new client that its
// Session is present.
func Example() {
	broker, err := reference.Start(reference.Options{
		Listen:   []string{"mqtt://127.0.0.1:0"},
		Policies: map[string]string{"versions": "3.1.1"},
		Defects:  []string{"session-present-always"},
	})
	if err != nil {
		log.Fatal(err)
	}
	defer broker.Close()

	conn, err := net.Dial("tcp", strings.TrimPrefix(broker.URL(), "mqtt://"))
	if err != nil {
		log.Fatal(err)
	}
	defer conn.Close()
	connect := &packet.Connect{ProtocolName: "MQTT", Version: packet.V311, ClientID: "example", CleanStart: true}
	if _, err := conn.Write(packet.Append(nil, packet.V311, connect)); err != nil {
		log.Fatal(err)
	}
	connack := make([]byte, 4)
	if _, err := io.ReadFull(conn, connack); err != nil {
		log.Fatal(err)
	}
	fmt.Printf("CONNACK % x\n", connack)
	// Output: CONNACK 20 02 01 00
}
