package main

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/reference"
)

func TestGuardedListeners_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	broker := brokertest.Reference(t, reference.Options{Listen: []string{"mqtt://127.0.0.1:0", "ws://127.0.0.1:0"}})
	a := brokertest.NewAuthority(t)
	cert, key := a.Issue(t, "broker.test", time.Hour) // a Common Name only
	config := &tls.Config{Certificates: load(t, cert, key), NextProtos: []string{"mqtt"}}
	alpn := "mqtts" + strings.TrimPrefix(brokertest.Listen(t, func(c net.Conn) {
		if s := tls.Server(c, config); s.Handshake() == nil && s.ConnectionState().NegotiatedProtocol == "mqtt" {
			brokertest.Relay(t, broker.URL(), s, s)
		}
	}), "mqtt")
	const header = "Authorization: Bearer open-sesame"
	web := "ws" + strings.TrimPrefix(brokertest.Listen(t, func(c net.Conn) {
		var head bytes.Buffer
		if r, err := http.ReadRequest(bufio.NewReader(io.TeeReader(c, &head))); err != nil || "Authorization: "+r.Header.Get("Authorization") != header {
			_, _ = io.WriteString(c, "HTTP/1.1 401 Unauthorized\r\n\r\n")
			return
		}
		brokertest.Relay(t, broker.URLs()[1], io.MultiReader(&head, c), c)
	}), "mqtt")
	trust := "--capath\n" + a.Dir + "\n--server-name\nbroker.test"

	for _, tc := range []struct{ url, flags, want string }{
		{alpn, trust + "\n--tls-alpn\nmqtt", ""},
		{alpn, trust, "only with ALPN: give --alpn mqtt"},
		{alpn, trust + "\n--alpn\nh2", "it accepts no protocol of --alpn"},
		{alpn, "--capath\n" + a.Dir, "its certificate is for broker.test and not for 127.0.0.1"},
		{alpn, "--server-name\nbroker.test\n--cafile\n" + brokertest.NewAuthority(t).File("ca.pem"), "an authority that is not trusted"},
		{web, "--ws-header\n" + header, ""},
		{web, "--ws-header\n" + header + "!", "401 Unauthorized: check the credentials in --ws-header"},
		{web, "--quiet", "give --ws-header 'Name: value'"},
	} {
		code, result, talk := judge(t, append(strings.Split(tc.flags, "\n"), tc.url, "v311/3.12.4/pingresp", "--timeout", "10s")...)
		if (code == 0) != (tc.want == "") || !strings.Contains(talk, tc.want) {
			t.Errorf("%q: exit %d, %q, want %q", tc.flags, code, talk, tc.want)
		}
		if strings.Contains(talk+strings.Join(result.Run.Command, " "), "sesame") {
			t.Errorf("%q: the header is shown: %s %q", tc.flags, talk, result.Run.Command)
		}
	}
}

// The broker forwards only below bench/, and the fuzzer says so if its messages do not arrive.
func TestUnixSocketAndTopicPrefix_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	broker := brokertest.Reference(t, reference.Options{Listen: []string{"mqtt://127.0.0.1:0"}, Policies: map[string]string{"topic-access": "bench"}})
	dir, err := os.MkdirTemp("", "mc") // that of the test may be too long for a socket
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)
	l, err := net.Listen("unix", filepath.Join(dir, "a b@c"))
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			go func() {
				defer c.Close()
				brokertest.Relay(t, broker.URL(), c, c)
			}()
		}
	}()
	url := "unix://" + l.Addr().String()
	for _, args := range [][]string{{"run", url, "v5/3.3.1/dup-first-delivery/qos1"}, {"fuzz", url, "--max-conversations", "5"}} {
		var out bytes.Buffer
		if code := mqttcheck(append(args, "--topic-prefix", "bench", "--timeout", "10s"), nil, &out, &out); code != 0 || strings.Contains(out.String(), "arrive") {
			t.Errorf("%q: exit %d: %s", args, code, &out)
		}
	}
}
