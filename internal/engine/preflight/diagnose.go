package preflight

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/sockerr"
	"github.com/mqttcheck/mqttcheck/internal/base/target"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// dialError returns the cause of a failed dial without the address, which
// stands before it already, and what to do about it.
func dialError(t probe.Target, err error) string {
	var handshake *wire.HandshakeError
	var secured *wire.TLSError
	var dns *net.DNSError
	var op *net.OpError
	alert, alerts := alerted(err)
	switch {
	case sockerr.Refused(err):
		return "connection refused"
	case sockerr.Exhausted(err):
		return "this machine is out of local ports or file descriptors: raise ulimit -n, or widen the range of local ports"
	case errors.Is(err, context.DeadlineExceeded) || errors.Is(err, os.ErrDeadlineExceeded):
		return "no answer in time"
	case strings.HasPrefix(t.URL, "unix:") && errors.Is(err, fs.ErrNotExist):
		return "there is no such socket"
	case strings.HasPrefix(t.URL, "unix:") && errors.Is(err, fs.ErrPermission):
		return "permission denied: this user needs write access to the socket"
	case errors.As(err, &dns):
		return "there is no host " + dns.Name
	case errors.As(err, &handshake):
		return handshakeError(t, handshake)
	case errors.As(err, &secured):
		return tlsError(t, secured.Err)
	case alerts: // TLS 1.3 refuses a client behind its handshake, so in that of the WebSocket
		return alertError(t, alert)
	case strings.Contains(err.Error(), "malformed HTTP"):
		return "it does not answer the WebSocket handshake by HTTP"
	case errors.As(err, &op) && op.Err != nil:
		return strings.TrimPrefix(op.Err.Error(), "connect: ")
	}
	return err.Error()
}

// handshakeError is about an HTTP server that makes no WebSocket of the
// connection.
func handshakeError(t probe.Target, err *wire.HandshakeError) string {
	text := err.Text
	if a, wrong := target.Parse(t.URL); err.Status == 404 && wrong == nil {
		path, _, _ := strings.Cut(a.Path, "?")
		text += fmt.Sprintf(": is %s the path of MQTT?", path)
	}
	switch {
	case err.Status != 401 && err.Status != 403:
	case len(t.Headers) > 0:
		text += ": check the credentials in --ws-header"
	default:
		text += ": if it wants credentials in a header, give --ws-header 'Name: value'"
	}
	return text
}

// tlsError is about a handshake of TLS that fails.
func tlsError(t probe.Target, err error) string {
	var unknown x509.UnknownAuthorityError
	var name x509.HostnameError
	var invalid x509.CertificateInvalidError
	var record tls.RecordHeaderError
	alert, alerts := alerted(err)
	plain := "for a listener without TLS write " + plainScheme(t.URL) + "://"
	switch {
	case errors.As(err, &unknown):
		return "its certificate is signed by an authority that is not trusted: name the authority with --cafile, or trust any certificate with --insecure"
	case errors.As(err, &name) && len(name.Certificate.DNSNames)+len(name.Certificate.IPAddresses) == 0:
		return "its certificate has no subjectAltName: name its authority with --cafile so that the Common Name counts, or issue it again with one"
	case errors.As(err, &name) && t.TLS.ServerName != "":
		return fmt.Sprintf("its certificate is for %s and not for %s: give that name with --server-name", namesOf(name.Certificate), name.Host)
	case errors.As(err, &name):
		return fmt.Sprintf("its certificate is for %s and not for %s: connect to that name, or give --server-name", namesOf(name.Certificate), name.Host)
	case errors.As(err, &invalid):
		return strings.TrimPrefix(invalid.Error(), "x509: ")
	case errors.As(err, &record):
		return "it does not speak TLS: " + plain
	case alerts:
		return alertError(t, alert)
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), sockerr.Reset(err):
		return "it closes the connection during the TLS handshake: " + plain
	}
	return "the TLS handshake fails: " + strings.TrimPrefix(err.Error(), "tls: ")
}

// plainScheme returns the scheme of a URL without TLS.
func plainScheme(url string) string {
	if strings.HasPrefix(url, "wss:") {
		return "ws"
	}
	return "mqtt"
}

// namesOf returns for whom a certificate is, as text that cannot move a cursor.
func namesOf(c *x509.Certificate) string {
	names := slices.Clone(c.DNSNames)
	for _, ip := range c.IPAddresses {
		names = append(names, ip.String())
	}
	if len(names) > 3 {
		names = append(names[:3], "others")
	}
	for i, n := range names {
		if quoted := fmt.Sprintf("%q", n); quoted != `"`+n+`"` {
			names[i] = quoted
		}
	}
	return strings.Join(names, ", ")
}

// alertError is about a broker that ends TLS with an alert.
func alertError(t probe.Target, alert error) string {
	text := strings.TrimPrefix(alert.Error(), "tls: ")
	switch shown := len(t.TLS.Cert) > 0; {
	case strings.Contains(text, "application protocol") && len(t.TLS.ALPN) > 0:
		return "it accepts no protocol of --alpn (" + text + "): give the one that its listener is set up with, such as mqtt"
	case strings.Contains(text, "application protocol"):
		return "it demands ALPN (" + text + "): give the protocol of its listener with --alpn"
	case shown && strings.Contains(text, "certificate"):
		return "it refuses the client certificate (" + text + "): --cert must be valid and signed by an authority that the broker trusts"
	case !shown && (strings.Contains(text, "certificate required") || strings.Contains(text, "handshake failure")):
		return "it wants a client certificate (" + text + "): give one with --cert and --key"
	}
	return "it refuses TLS: " + text
}

// alerted tells whether a broker has ended a connection with an alert of TLS.
func alerted(err error) (alert error, ok bool) {
	var op *net.OpError
	if errors.As(err, &op) && op.Op == "remote error" {
		return op.Err, true
	}
	return nil, false
}

// speaksHTTP tells whether what did not answer CONNECT is an HTTP server: such a
// one waits for the end of a line.
func speaksHTTP(conn net.Conn) bool {
	_ = conn.SetDeadline(time.Now().Add(time.Second))
	if _, err := io.WriteString(conn, "\r\n\r\n"); err != nil {
		return false
	}
	buf := make([]byte, 5)
	_, err := io.ReadFull(conn, buf)
	return err == nil && string(buf) == "HTTP/"
}

// speaksTLS tells whether there is TLS at an address where it was not expected,
// whosever certificate it has.
func speaksTLS(ctx context.Context, t probe.Target, a target.Address) bool {
	if a.Secure() || a.Unix() {
		return false
	}
	limited, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	t.URL, t.TLS = a.In("mqtts").URL(), wire.TLS{Insecure: true}
	nc, err := wire.Open(limited, t.Address())
	if err == nil {
		_ = nc.Close()
	}
	secured := (*wire.TLSError)(nil)
	if errors.As(err, &secured) {
		_, says := alerted(secured.Err)
		return says
	}
	return err == nil
}

// suggest finds out about what is no broker at the address whether there would
// be one in another scheme.
func suggest(ctx context.Context, t probe.Target, results []reply) {
	a, err := target.Parse(t.URL)
	if err != nil {
		return
	}
	if name := demandedALPN(ctx, t, a, results); name != "" {
		for i := range results {
			results[i] = reply{shape: unreachable, seen: "it serves MQTT only with ALPN: give --alpn " + name}
		}
		return
	}
	for i, h := range results {
		switch {
		case h.shape == unreachable && a.WebSocket():
		case h.shape == closed, h.shape == silent, h.shape == foreign:
		default:
			return
		}
		if h.shape == closed && a.Secure() && len(t.TLS.ALPN) == 0 {
			results[i].seen += "; if its listener demands ALPN, give the protocol with --alpn"
		}
		if h.seen == seenHTTP && !a.WebSocket() && !a.Unix() {
			scheme := "ws"
			if a.Secure() {
				scheme = "wss"
			}
			results[i].seen += ": for MQTT over WebSocket write " + a.In(scheme).URL()
			return
		}
	}
	if t.Rules.Safe { // a TLS handshake is a malformed packet to a plain listener
		return
	}
	ctx, done, err := t.Permits.Await(ctx)
	defer done()
	if err != nil || !speaksTLS(ctx, t, a) {
		return
	}
	scheme := "mqtts"
	if a.WebSocket() {
		scheme = "wss"
	}
	for i := range results {
		results[i] = reply{shape: foreign, seen: "it speaks TLS: write " + target.Mask(a.In(scheme).URL())}
	}
}

// demandedALPN returns a customary protocol of ALPN with which there is a broker at an
// address where there was none without, or "". The second is that of AWS IoT Core.
func demandedALPN(ctx context.Context, t probe.Target, a target.Address, results []reply) string {
	speaksMQTT := func(h reply) bool {
		return slices.Contains([]shape{accepted, unoffered, refused, unavailable}, h.shape)
	}
	var op *net.OpError
	nobody := errors.As(results[0].err, &op) && op.Op == "dial"
	if !a.Secure() || len(t.TLS.ALPN) > 0 || nobody || slices.ContainsFunc(results, speaksMQTT) {
		return ""
	}
	for _, name := range []string{"mqtt", "x-amzn-mqtt-ca"} {
		if t.TLS.ALPN = []string{name}; speaksMQTT(greet(ctx, t, wire.V311)) {
			return name
		}
	}
	return ""
}

// seenHTTP is what is said of an HTTP server.
const seenHTTP = "it speaks HTTP"
