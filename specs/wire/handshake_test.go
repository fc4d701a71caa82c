package wire

import (
	"bufio"
	"bytes"
	"net/http"
	"net/url"
	"testing"
)

func TestHostHasNoDefaultPort(t *testing.T) {
	for _, tc := range []struct{ url, header, want string }{
		{"ws://h:80/m", "A: 1", "h"}, {"wss://[::1]:443/m", "A: 1", "[::1]"},
		{"ws://h:443/m", "A: 1", "h:443"}, {"wss://h:80/m", "A: 1", "h:80"}, {"ws://h:8080/m", "host: other", "other"},
	} {
		u, _ := url.Parse(tc.url)
		request := handshake(u, "key", Address{Headers: []string{tc.header}})
		if r, err := http.ReadRequest(bufio.NewReader(bytes.NewReader(request))); err != nil || r.Host != tc.want {
			t.Errorf("%s: want Host %s: %v\n%s", tc.url, tc.want, err, request)
		}
	}
}
