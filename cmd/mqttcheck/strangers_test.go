package main

import (
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
)

// strangers starts what may stand at an address and is no broker, each until
// the end of the test, and returns their URLs by the name of the variable that
// scripts know them by.
func strangers(t testing.TB) map[string]string {
	t.Helper()
	web := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(web.Close)
	nobody := brokertest.Nobody(t)
	return map[string]string{
		"HTTP":      "mqtt://" + strings.TrimPrefix(web.URL, "http://"),
		"ECHO":      brokertest.Listen(t, func(c net.Conn) { _, _ = io.Copy(c, c) }),
		"SILENCE":   brokertest.Listen(t, func(c net.Conn) { _, _ = io.Copy(io.Discard, c) }),
		"NOISE":     brokertest.Listen(t, brokertest.Noise),
		"CLOSE":     brokertest.Listen(t, func(net.Conn) {}),
		"REFUSE311": brokertest.Listen(t, brokertest.Answering("\x20\x02\x00\x05")),
		"ONLY311":   brokertest.Listen(t, brokertest.Answering("\x20\x02\x00\x01")),
		"BUSY":      brokertest.Listen(t, brokertest.Answering("\x20\x02\x00\x03")),
		"NOBODY":    nobody,
		"NO_PORT":   nobody[strings.LastIndex(nobody, ":")+1:],
	}
}
