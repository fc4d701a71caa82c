package target_test

import (
	"bytes"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"strings"
	"testing"

	"github.com/youmark/pkcs8"

	"github.com/mqttcheck/mqttcheck/internal/base/target"
)

// outcome is a result or an error as one text.
func outcome(result any, err error) string {
	if err != nil {
		return "error: " + err.Error()
	}
	return fmt.Sprintf("%q", result)
}

func TestPrefixes(t *testing.T) {
	for given, want := range map[[2]string]string{
		{"", ""}:                       `["" ""]`,
		{"bench", "b-"}:                `["bench/" "b-"]`,
		{"/a//é b/", "a/+#"}:           `["/a//é b/" "a/+#"]`,
		{"bench/#", ""}:                `has a wildcard: write only the levels that all topics begin with, such as "bench/"`,
		{"+/a", ""}:                    "has a wildcard",
		{"$share/g", ""}:               "begins with $",
		{"a\n", ""}:                    `--topic-prefix "a\n" is not a valid MQTT string`,
		{"", "\xff"}:                   `--id-prefix "\xff" is not a valid MQTT string`,
		{strings.Repeat("a", 257), ""}: "has 257 bytes",
	} {
		topic, id, err := target.Prefixes(given[0], given[1])
		if got := outcome([]string{topic, id}, err); !strings.Contains(got, want) {
			t.Errorf("%q: %s, want %s", given, got, want)
		}
		if _, _, again := target.Prefixes(topic, id); again != nil {
			t.Errorf("%q: what is returned is refused: %v", given, again)
		}
	}
}

func TestHeaders(t *testing.T) {
	for given, want := range map[string]string{
		"X-Key:secret: 1 ":          `["X-Key: secret: 1"]`,
		"Bearer secret":             "write 'Name: value'",
		"Bearer secret:x":           "write 'Name: value'",
		"A: secret\r\nB: 1":         "--ws-header A has a line break",
		"sec-websocket-key: secret": "would change the WebSocket handshake",
	} {
		headers, err := target.Headers([]string{given}, address(t, "ws://h"))
		if got := outcome(headers, err); !strings.Contains(got, want) || err != nil && strings.Contains(got, "secret") {
			t.Errorf("%q: %s, want %s", given, got, want)
		}
	}
	if _, err := target.Headers([]string{"A: 1"}, address(t, "mqtt://h")); err == nil {
		t.Error("a header is accepted without a WebSocket listener")
	}
}

func TestPasswordFile(t *testing.T) {
	user := "ann"
	for content, want := range map[string]string{
		" a b ": `" a b "`, "ab\n": `"ab"`, "\ufeffab\r\n \r\n": `"ab"`, "\x00\xff\n": `"\x00\xff"`,
		"\xff\xfea\x00b\x00\r\x00\n\x00": `"ab"`, "\xfe\xff\x00a\x00b": `"ab"`,
		"\n": "is empty", "a\nb\n": "has several lines",
	} {
		a, _, err := target.Locate([]string{"mqtt://h"}, target.Flags{Username: &user, PasswordFile: put(t, t.TempDir(), "p", []byte(content))}, "")
		if got := outcome(a.Password, err); !strings.Contains(got, want) {
			t.Errorf("%q: %s, want %s", content, got, want)
		}
	}
}

func TestUnixAddresses(t *testing.T) {
	for text, want := range map[string]string{
		"unix:///run/m.sock":                  `"unix:///run/m.sock"`,
		"UNIX://ann:secret@/run/a%20b@c":      `"unix://***@/run/a%20b%40c"`,
		"unix://":                             "write unix:///PATH",
		"unix://h:1883":                       "write unix:///PATH",
		"unix:///" + strings.Repeat("a", 107): "at most 107 bytes",
	} {
		a, err := target.Parse(text)
		if got := outcome(a.String(), err); !strings.Contains(got, want) || err == nil && !a.Local() {
			t.Errorf("%s: %s, want %s", text, got, want)
		}
	}
}

func TestEncryptedKeys(t *testing.T) {
	dir := t.TempDir()
	cert, key := pair(t, dir, "a")
	block, _ := pem.Decode([]byte(text(t, key)))
	private, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	if err != nil {
		t.Fatal(err)
	}
	modern, err := pkcs8.MarshalPrivateKey(private, []byte("right"), nil)
	if err != nil {
		t.Fatal(err)
	}
	//lint:ignore SA1019 it is the format under test
	legacy, err := x509.EncryptPEMBlock(rand.Reader, "PRIVATE KEY", block.Bytes, []byte("right"), x509.PEMCipherAES256)
	if err != nil {
		t.Fatal(err)
	}
	for _, locked := range []*pem.Block{{Type: "ENCRYPTED PRIVATE KEY", Bytes: modern}, legacy} {
		flags := target.TLSFlags{Cert: cert, Key: put(t, dir, "locked", pem.EncodeToMemory(locked)), Passphrase: "guessed"}
		if _, _, err := flags.ReadPair(); err == nil || !strings.Contains(err.Error(), "cannot be decrypted") || strings.Contains(err.Error(), "guessed") {
			t.Errorf("%s with the wrong passphrase: %v", locked.Type, err)
		}
		flags.PassphraseFile = put(t, dir, "passphrase", []byte("right\r\n"))
		if _, plain, err := flags.ReadPair(); err != nil || !bytes.Equal(plain, pem.EncodeToMemory(block)) {
			t.Errorf("%s is not decrypted: %v", locked.Type, err)
		}
		locked.Bytes = locked.Bytes[:len(locked.Bytes)-1]
		put(t, dir, "locked", pem.EncodeToMemory(locked))
		if _, _, err := flags.ReadPair(); err == nil || !strings.Contains(err.Error(), "damaged") {
			t.Errorf("%s, cut short: %v", locked.Type, err)
		}
	}
}
