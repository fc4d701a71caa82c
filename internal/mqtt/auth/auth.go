// Package auth works out the client's data in an enhanced authentication of MQTT 5.0
// [section 4.12], for the suite and the fuzzer.
package auth

import (
	"crypto/hmac"
	"crypto/sha256"
	"errors"
	"fmt"
	"regexp"
	"sync"

	"github.com/xdg-go/scram"
)

// Method is an Authentication Method with what a client needs for it: a login for SCRAM, a
// password for mqttcheck-hmac, and for any other the data that are sent, in their order.
type Method struct {
	Name, Username, Password string
	Steps                    [][]byte
}

// Why an exchange cannot begin.
var (
	ErrLogin   = errors.New("the user name or password is not valid for the method")
	ErrUnknown = errors.New("the client's data for the method are not known")
)

// A broker must not keep the tester busy for long.
var (
	iterations = regexp.MustCompile(`,i=0*([0-9]+)`)
	maxDigits  = len("999999")
)

var scrams = map[string]scram.HashGeneratorFcn{"SCRAM-SHA-1": scram.SHA1, "SCRAM-SHA-256": scram.SHA256, "SCRAM-SHA-512": scram.SHA512}

// Begin returns the function from the server's data, first nil, to the client's in a new exchange.
func (m Method) Begin() (next func(data []byte) ([]byte, error), err error) {
	hash, isScram := scrams[m.Name]
	switch {
	case m.Steps != nil:
		return steps(m.Steps), nil
	case isScram:
		return m.scram(hash)
	case m.Name == "mqttcheck-hmac":
		return m.hmac, nil
	}
	return nil, ErrUnknown
}

// Mutual tells whether the server's last data are a proof that the client verifies. The function of
// Begin answers a valid proof with empty data.
func (m Method) Mutual() bool { return m.Steps == nil && scrams[m.Name] != nil }

// scramClients holds one for each method, user and password: it remembers the keys that
// it has derived, at thousands of rounds each.
var scramClients sync.Map

func (m Method) scram(hash scram.HashGeneratorFcn) (func([]byte) ([]byte, error), error) {
	client, err := hash.NewClient(m.Username, m.Password, "")
	if err != nil {
		return nil, ErrLogin
	}
	first, _ := scramClients.LoadOrStore([3]string{m.Name, m.Username, m.Password}, client)
	conversation := first.(*scram.Client).NewConversation()
	return func(data []byte) ([]byte, error) {
		if n := iterations.FindSubmatch(data); n != nil && len(n[1]) > maxDigits {
			return nil, fmt.Errorf("the broker asks for %s rounds of %s", n[1], m.Name)
		}
		answer, err := conversation.Step(string(data))
		if err != nil {
			return nil, fmt.Errorf("the broker's data are not valid for %s: %w", m.Name, err)
		}
		return []byte(answer), nil
	}, nil
}

func steps(list [][]byte) func([]byte) ([]byte, error) {
	return func([]byte) ([]byte, error) {
		if len(list) == 0 {
			return nil, nil
		}
		first := list[0]
		list = list[1:]
		return first, nil
	}
}

// hmac is the client of mqttcheck-hmac: the server begins.
func (m Method) hmac(challenge []byte) ([]byte, error) {
	if challenge == nil {
		return nil, nil
	}
	mac := hmac.New(sha256.New, []byte(m.Password))
	mac.Write(challenge)
	return mac.Sum(nil), nil
}

// Methods are those of a broker. They are a play.Authenticator.
type Methods []Method

// Names returns their names.
func (list Methods) Names() (names []string) {
	for _, m := range list {
		names = append(names, m.Name)
	}
	return names
}

// Begin begins an exchange under the method with a name. It returns nil if that cannot be done.
func (list Methods) Begin(name string) func([]byte) ([]byte, error) {
	for _, m := range list {
		if m.Name == name {
			next, _ := m.Begin()
			return next
		}
	}
	return nil
}
