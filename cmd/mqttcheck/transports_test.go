package main

import (
	"crypto/tls"
	"crypto/x509"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reference/core"
)

// transports starts the reference broker with listeners of all kinds, and what
// may be mistaken for one, each until the end of the test. It returns their
// addresses without a scheme, and files, by the name of the variable that
// scripts know them by.
func transports(t testing.TB) map[string]string {
	t.Helper()
	a := brokertest.NewAuthority(t)
	cert, key := a.Issue(t, "broker", time.Hour, "broker.test")
	stale, staleKey := a.Issue(t, "stale", -time.Hour, "127.0.0.1")
	a.Issue(t, "client", time.Hour)
	stranger, strangerKey := brokertest.Authority{Dir: a.Dir}.Issue(t, "stranger", time.Hour) // signed by itself
	site := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/" {
			http.NotFound(w, r)
		}
	}))
	t.Cleanup(site.Close)

	all := map[string]string{
		"CA": a.File("ca.pem"), "CERT": cert, "KEY": key, "DIR": a.Dir,
		"CLIENT": a.File("client.pem"), "CLIENT_KEY": a.File("client.key"), "OTHER_CA": brokertest.NewAuthority(t).File("ca.pem"),
		"STRANGER": stranger, "STRANGER_KEY": strangerKey,
		"SITE": strings.TrimPrefix(site.URL, "http://"),
	}
	for name, o := range map[string]reference.Options{
		"PLAIN":   {Listen: []string{"mqtt://127.0.0.1:0"}},
		"GUARDED": {Listen: []string{"mqtt://127.0.0.1:0"}, Users: []core.User{{Name: "ann", Password: "\xff\xfe"}}},
		"WEB":     {Listen: []string{"ws://127.0.0.1:0"}},
		"SECURE":  {Listen: []string{"mqtts://127.0.0.1:0"}, Certificates: load(t, cert, key)},
		"STALE":   {Listen: []string{"mqtts://127.0.0.1:0"}, Certificates: load(t, stale, staleKey)},
		"WSECURE": {Listen: []string{"wss://127.0.0.1:0"}, Certificates: load(t, cert, key)},
		"MUTUAL":  {Listen: []string{"mqtts://127.0.0.1:0"}, Certificates: load(t, cert, key), ClientCAs: pool(t, all["CA"])},
		"WMUTUAL": {Listen: []string{"wss://127.0.0.1:0"}, Certificates: load(t, cert, key), ClientCAs: pool(t, all["CA"])},
	} {
		b, err := reference.Start(o)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = b.Close() })
		_, address, _ := strings.Cut(b.URL(), "://")
		all[name], _, _ = strings.Cut(address, "/")
	}
	return all
}

func load(t testing.TB, cert, key string) []tls.Certificate {
	t.Helper()
	pair, err := tls.LoadX509KeyPair(cert, key)
	if err != nil {
		t.Fatal(err)
	}
	return []tls.Certificate{pair}
}

func pool(t testing.TB, file string) *x509.CertPool {
	t.Helper()
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	p := x509.NewCertPool()
	p.AppendCertsFromPEM(b)
	return p
}

// A broker behind TLS that is not MQTT is told from one.
func TestStrangersBehindTLS(t *testing.T) {
	a := brokertest.NewAuthority(t)
	cert, key := a.Issue(t, "broker", time.Hour, "127.0.0.1")
	config := &tls.Config{Certificates: load(t, cert, key)}
	behind := func(serve func(net.Conn)) string {
		return "mqtts" + strings.TrimPrefix(brokertest.Listen(t, func(c net.Conn) { serve(tls.Server(c, config)) }), "mqtt")
	}
	for name, tt := range map[string]struct{ url, want string }{
		"close":  {behind(func(c net.Conn) { _, _ = c.Read(make([]byte, 1)); _ = c.Close() }), "is not an MQTT broker: it closes the connection"},
		"HTTP":   {behind(brokertest.Answering("HTTP/1.1 400 Bad Request\r\n\r\n")), "it speaks HTTP: for MQTT over WebSocket write wss://127.0.0.1:"},
		"refuse": {behind(brokertest.Answering("\x20\x02\x00\x05")), "refuses a client without credentials"},
	} {
		code, _, talk := judge(t, tt.url, "--cafile", a.File("ca.pem"), "-V", "3.1.1")
		if code != exitBroker || !strings.Contains(talk, tt.want) || strings.Count(talk, "\n") != 1 {
			t.Errorf("%s: exit %d, %q, want %q", name, code, talk, tt.want)
		}
	}
}
