// Package target reads what a user writes about a broker: its URL, flags in the
// manner of mosquitto_pub, and which arguments are statements instead. Its
// errors are whole messages of one line that say how to mend the input; they
// never hold a user name, a password or a query.
package target

import (
	"fmt"
	"net"
	"net/url"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"
)

// Address is where a broker listens, over which transport, and with what one
// logs in there.
type Address struct {
	// Scheme is the transport: "mqtt" (TCP), "mqtts" (TLS), "ws" or "wss"
	// (WebSocket, over TLS), or "unix".
	Scheme string
	// Host is a name or an address, IPv6 without brackets; for "unix" the absolute
	// path of the socket.
	Host string
	// Port is the TCP port, from 1 to 65535; 0 for "unix".
	Port int
	// Path is the request target of the WebSocket handshake with its query;
	// "" without WebSocket.
	Path string
	// Username and Password are what CONNECT carries; HasUsername and
	// HasPassword tell the absent ones from the empty ones.
	Username, Password       string
	HasUsername, HasPassword bool
}

// transport is what a scheme stands for.
type transport struct {
	port              int
	secure, webSocket bool
}

// transports is the one place that knows which transports there are.
var transports = map[string]transport{
	"mqtt":  {port: 1883},
	"mqtts": {port: 8883, secure: true},
	"ws":    {port: 80, webSocket: true},
	"wss":   {port: 443, secure: true, webSocket: true},
}

// aliases are names that other programs have for the schemes.
var aliases = map[string]string{"tcp": "mqtt", "ssl": "mqtts", "tls": "mqtts"}

// DefaultPort is the port of mqtt:// where none is given.
const DefaultPort = 1883

// defaultPath is where a broker offers MQTT over WebSocket by custom.
const defaultPath = "/mqtt"

// Parse reads a URL such as mqtt://user:password@localhost:1883.
func Parse(text string) (Address, error) {
	scheme, rest, ok := strings.Cut(text, "://")
	if !ok {
		return Address{}, notAnAddress(text)
	}
	name := strings.ToLower(scheme)
	if other, ok := aliases[name]; ok {
		name = other
	}
	if name == unix {
		return parseUnix(text, rest)
	}
	t, known := transports[name]
	if !known {
		return Address{}, fmt.Errorf("%s: the scheme is mqtt, mqtts, ws, wss or unix, not %q: write mqtt://%s", shown(text), scheme, printable(masked(rest)))
	}
	if err := vetAuthority(text, rest); err != nil {
		return Address{}, err
	}
	u, err := url.Parse(name + "://" + rest)
	if err != nil {
		// url.Error repeats the text, and with it the password.
		return Address{}, fmt.Errorf("%s is not a valid address: write %s://HOST:PORT", shown(text), name)
	}
	a := Address{Scheme: name, Host: u.Hostname(), Port: t.port, Username: u.User.Username(), HasUsername: u.User.Username() != ""}
	a.Password, a.HasPassword = u.User.Password()
	switch {
	case a.Host == "":
		return Address{}, fmt.Errorf("%s has no host: write %s://HOST:PORT", shown(text), name)
	case !utf8.ValidString(a.Host):
		return Address{}, fmt.Errorf("%s: the host is not text: write %s://HOST:PORT", shown(text), name)
	case strings.Contains(a.Host, ":") && strings.ContainsFunc(a.Host, func(r rune) bool { return r >= utf8.RuneSelf }):
		// net/url takes such a zone, but not in the form in which it writes it.
		return Address{}, fmt.Errorf("%s: the zone of an IPv6 address is ASCII: write the number of the interface", shown(text))
	case a.HasPassword && !a.HasUsername:
		return Address{}, fmt.Errorf("%s has a password and no user name: write %s://USER:PASSWORD@%s", shown(text), name, printable(u.Host))
	case u.Fragment != "":
		return Address{}, fmt.Errorf("%s: an address has no part after #", shown(text))
	case !t.webSocket && (u.RawQuery != "" || u.Path != "" && u.Path != "/"):
		return Address{}, fmt.Errorf("%s: an %s address ends after the port", shown(text), name)
	}
	if port := u.Port(); port != "" {
		if a.Port, err = strconv.Atoi(port); err != nil || a.Port < 1 || a.Port > 65535 {
			return Address{}, fmt.Errorf("%s: the port %s is not between 1 and 65535", shown(text), port)
		}
	}
	if t.webSocket {
		u.RawQuery = escaped(u.RawQuery)
		if a.Path = u.RequestURI(); u.Path == "" {
			a.Path = defaultPath + strings.TrimPrefix(a.Path, "/")
		}
	}
	return a, nil
}

// mistypedScheme matches a scheme that is followed by something other than "://". It does not
// match mqtt:1883, which is a host and a port.
var mistypedScheme = regexp.MustCompile(`^(?i)(mqtts?|wss?|tcp|ssl|tls|unix)(?:[:;]?/+(.*)|:(\D.*|.*[.:].*))$`)

// notAnAddress is the error for a text without "://". It suggests only an address that is valid.
func notAnAddress(text string) error {
	scheme, rest := "mqtt", text
	if m := mistypedScheme.FindStringSubmatch(text); m != nil {
		scheme, rest = strings.ToLower(m[1]), m[2]+m[3]
	}
	if scheme == unix {
		rest = "/" + rest
	}
	suggestion := scheme + "://" + rest
	if _, err := Parse(suggestion); err != nil {
		suggestion = "mqtt://HOST:PORT"
	}
	return fmt.Errorf("%q is not an address: write %s", masked(text), shown(suggestion))
}

// escaped returns a query that can stand in the request line of HTTP: net/url
// escapes a path, but leaves a query as it was written.
func escaped(query string) string {
	var b strings.Builder
	for _, c := range []byte(query) {
		if c <= ' ' || c > '~' {
			fmt.Fprintf(&b, "%%%02X", c)
		} else {
			b.WriteByte(c)
		}
	}
	return b.String()
}

// vetAuthority finds what people often write between the scheme and the path
// that net/url refuses without saying how to mend it, or takes for something
// else.
func vetAuthority(text, rest string) error {
	authority := rest
	if i := strings.IndexAny(rest, "/?#"); i >= 0 {
		authority = rest[:i]
		// What stands behind the colon is a password unless it is a port.
		if _, behind, colon := strings.Cut(authority, ":"); colon && !strings.ContainsAny(authority, "@[") &&
			strings.Trim(behind, "0123456789") != "" && strings.Contains(rest[i:], "@") {
			return fmt.Errorf("%s: in a password write / as %%2F, ? as %%3F and # as %%23, or use -u and -P", shown(text))
		}
	}
	at := strings.LastIndexByte(authority, '@')
	host := authority[at+1:]
	if strings.Contains(authority[:max(at, 0)], "@") {
		return fmt.Errorf("%s: in a user name or password write @ as %%40, or use -u and -P", shown(text))
	}
	if !strings.HasPrefix(host, "[") && strings.Count(host, ":") > 1 {
		return fmt.Errorf("%s: an IPv6 address needs brackets: write [%s]", shown(text), bracketable(host))
	}
	return nil
}

// bracketable returns the address that somebody wrote without brackets, or an
// example where its port cannot be told from it.
func bracketable(host string) string {
	if net.ParseIP(host) != nil {
		return host
	}
	return "ADDRESS"
}

// URL returns the address without credentials, with its port.
func (a Address) URL() string {
	if a.Unix() { // an @ would be taken for the end of a password
		return strings.ReplaceAll((&url.URL{Scheme: unix, Path: a.Host}).String(), "@", "%40")
	}
	path, query, _ := strings.Cut(a.Path, "?")
	u := url.URL{Scheme: a.Scheme, Host: a.HostPort(), RawQuery: query}
	if decoded, err := url.PathUnescape(path); err == nil {
		u.Path, u.RawPath = decoded, path
	}
	return u.String()
}

// String returns the URL for people: credentials, and a query that may hold
// some, are masked.
func (a Address) String() string {
	text := a.URL()
	if a.HasUsername || a.HasPassword {
		text = strings.Replace(text, "://", "://"+mask+"@", 1)
	}
	return Mask(text)
}

// Secure tells whether the transport is over TLS.
func (a Address) Secure() bool { return transports[a.Scheme].secure }

// WebSocket tells whether the transport is WebSocket.
func (a Address) WebSocket() bool { return transports[a.Scheme].webSocket }

// In returns the address with another scheme; a WebSocket gets the path that it
// usually has.
func (a Address) In(scheme string) Address {
	if a.Scheme = scheme; a.WebSocket() && a.Path == "" {
		a.Path = defaultPath
	}
	if !a.WebSocket() {
		a.Path = ""
	}
	return a
}

// HostPort returns the address to dial.
func (a Address) HostPort() string {
	if a.Unix() {
		return a.Host
	}
	return net.JoinHostPort(a.Host, strconv.Itoa(a.Port))
}

// Local tells whether the address is on this machine.
func (a Address) Local() bool {
	ip := net.ParseIP(a.Host)
	return a.Unix() || strings.EqualFold(a.Host, "localhost") || ip != nil && ip.IsLoopback()
}
