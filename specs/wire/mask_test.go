package wire

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
)

// login is a user name, a password and Authentication Data.
type login struct{ user, password, proof string }

// logins differ in every length. A trace must not tell them apart.
var logins = []login{
	{"alice", "SECRET", "proof"},
	{"bob", "MQTT", "p"},
	{"mqtt", "mqtt", "mqtt"},
	{"ünïcode-user", strings.Repeat("long-s3cret/", 30), strings.Repeat("x1", 200)},
}

func (l login) privacy() Privacy { return Privacy{Secrets: []string{l.user, l.password, l.proof}} }

func (l login) connect() Connect {
	return Connect{ClientID: "c", CleanStart: true, Username: &l.user, Password: []byte(l.password),
		Properties: Properties{{ID: AuthenticationData, Bin: []byte(l.proof)}, {ID: ReceiveMaximum, Int: 7}}}
}

// shownOf returns all that a trace shows, but for times.
func shownOf(trace *Trace) string {
	var b strings.Builder
	for _, e := range trace.Events() {
		fmt.Fprintf(&b, "%s %s %s %q size=%d\n", e.Client, e.Dir, e.Text, e.Bytes, e.Size)
	}
	return b.String()
}

// sameForAllLogins fails unless what is shown is independent of the login, and has want.
func sameForAllLogins(t *testing.T, want string, show func(login) string) {
	t.Helper()
	first := show(logins[0])
	if !strings.Contains(first, want) {
		t.Errorf("%q is missing in\n%s", want, first)
	}
	for _, l := range logins[1:] {
		if other := show(l); other != first {
			t.Errorf("with %.20q:\n%swith %.20q:\n%s", logins[0], first, l, other)
		}
	}
}

func TestCredentialsAreShownAsIfTheyWereTheMask(t *testing.T) {
	for _, v := range []Version{V311, V5} {
		for _, l := range logins {
			raw := l.connect().Append(nil, v)
			before := bytes.Clone(raw)
			want := login{mask, mask, mask}.connect().Append(nil, v)
			if got := masked(raw, v, nil); !bytes.Equal(got, want) || !bytes.Equal(raw, before) {
				t.Errorf("%.20q is shown as %q, want %q", l, got, want)
			}
		}
	}
}

func TestMalformedPacketsShowNeitherCredentialsNorTheirLength(t *testing.T) {
	flags := func(f byte) func(login, Version) []byte {
		return func(l login, v Version) []byte {
			p := l.connect()
			p.FlagsOverride = &f
			return p.Append(nil, v)
		}
	}
	changed := func(change func(whole []byte, l login) []byte) func(login, Version) []byte {
		return func(l login, v Version) []byte { return change(l.connect().Append(nil, v), l) }
	}
	passwordLength := func(by int) func(login, Version) []byte {
		return changed(func(b []byte, l login) []byte {
			b[len(b)-len(l.password)-1] += byte(by)
			return b
		})
	}
	auth := func(l login) []byte {
		return Auth{Code: 0x18, Properties: Properties{{ID: AuthenticationData, Bin: []byte(l.proof)}}}.Append(nil, V5)
	}
	for name, raw := range map[string]func(login, Version) []byte{
		"no flags":               flags(0x02),
		"no Password Flag":       flags(0x82),
		"no User Name Flag":      flags(0x42),
		"Will QoS without will":  flags(0x1a),
		"read as a will":         flags(0x06),
		"password too long":      passwordLength(1),
		"password too short":     passwordLength(-1),
		"cut in the password":    changed(func(b []byte, l login) []byte { return Shorten(b, len(Body(b))-len(l.password)+2) }),
		"cut before it":          changed(func(b []byte, l login) []byte { return Shorten(b, len(Body(b))-len(l.password)) }),
		"cut in its length":      changed(func(b []byte, l login) []byte { return Shorten(b, len(Body(b))-len(l.password)-1) }),
		"unfinished":             changed(func(b []byte, _ login) []byte { return b[:len(b)-1] }),
		"unfinished at the name": changed(func(b []byte, _ login) []byte { return b[:len(b)-len(Body(b))+4] }),
		"length too large":       changed(func(b []byte, _ login) []byte { return withRemainingLength(b, len(b)+50) }),
		"overlong length":        changed(func(b []byte, _ login) []byte { return Overlong(b) }),
		"surplus bytes":          changed(func(b []byte, _ login) []byte { return Extend(b, 1, 2, 3) }),
		"among other packets":    changed(func(b []byte, _ login) []byte { return slices.Concat([]byte{0xc0, 0}, b, b, []byte{0xc0, 0}) }),
		"of another type":        changed(func(b []byte, _ login) []byte { return append([]byte{0}, b[1:]...) }),
		"cut, no flags": func(l login, v Version) []byte {
			b := flags(0x02)(l, v)
			return Shorten(b, len(Body(b))-1)
		},
		"AUTH":     func(l login, _ Version) []byte { return auth(l) },
		"cut AUTH": func(l login, _ Version) []byte { return Shorten(auth(l), len(Body(auth(l)))-len(l.proof)) },
	} {
		for _, v := range []Version{V311, V5} {
			if strings.HasSuffix(name, "AUTH") && v != V5 {
				continue
			}
			t.Run(fmt.Sprint(name, ", level ", v), func(t *testing.T) {
				sameForAllLogins(t, "send", func(l login) string {
					c := &Conn{version: v, trace: NewPrivateTrace(l.privacy())}
					c.traceSent(nil, raw(l, v))
					return shownOf(c.trace)
				})
			})
		}
	}
}

func TestAWrongLengthStaysWrong(t *testing.T) {
	whole := logins[0].connect().Append(nil, V5)
	for _, raw := range [][]byte{Shorten(whole, len(Body(whole))-1), Extend(whole, 0)} {
		if r := receive(masked(raw, V5, nil), V5); r.Err == nil {
			t.Errorf("%q is shown as the well-formed %q", raw, r.Raw)
		}
	}
	if r := receive(masked(Overlong(whole), V5, nil), V5); !r.padded || r.Err != nil {
		t.Errorf("an overlong length is shown as %q", r.Raw)
	}
}

func TestCredentialsAreMaskedAcrossWritesAndFrames(t *testing.T) {
	for name, send := range map[string]func(c *Conn, raw []byte){
		"a write for each byte": func(c *Conn, raw []byte) {
			for b := range slices.Chunk(raw, 1) {
				_ = c.SendBytes(b)
			}
		},
		"two writes": func(c *Conn, raw []byte) {
			_ = c.SendBytes(raw[:len(raw)-2])
			_ = c.SendBytes(raw[len(raw)-2:])
		},
		"a frame for each byte": func(c *Conn, raw []byte) {
			var frames []WSFrame
			for b := range slices.Chunk(raw, 1) {
				frames = append(frames, WSFrame{Op: OpBinary, Payload: b})
			}
			_ = c.SendFrames(frames...)
		},
		"frames in two writes": func(c *Conn, raw []byte) {
			_ = c.SendFrames(WSFrame{Op: OpBinary, More: true, Payload: raw[:len(raw)-2]})
			_ = c.SendFrames(WSFrame{Op: OpContinuation, Payload: raw[len(raw)-2:]})
		},
	} {
		t.Run(name, func(t *testing.T) {
			sameForAllLogins(t, "User Name ***, Password ***", func(l login) string {
				trace := NewPrivateTrace(l.privacy())
				send(fakeWS(t, Options{Version: V5, Trace: trace}, func(_ *net.TCPConn, in *bufio.Reader) { _, _ = in.WriteTo(io.Discard) }), l.connect().Append(nil, V5))
				return shownOf(trace)
			})
		})
	}
}
