package target

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"
)

// ownHeaders are those that the WebSocket handshake depends on, in lower case.
var ownHeaders = []string{
	"upgrade", "connection", "content-length", "transfer-encoding",
	"sec-websocket-key", "sec-websocket-version", "sec-websocket-protocol", "sec-websocket-extensions",
}

// Headers validates the values of --ws-header for a run on the listeners, if any are named, and
// returns each as "Name: value". A value may be a credential, so no error shows one.
func Headers(given []string, listeners ...Address) ([]string, error) {
	if len(given) > 0 && len(listeners) > 0 && !slices.ContainsFunc(listeners, Address.WebSocket) {
		return nil, errors.New("--ws-header is for ws:// and wss://: write such an address, or leave it out")
	}
	var headers []string
	for _, header := range given {
		name, value, colon := strings.Cut(header, ":")
		name, value = strings.TrimSpace(name), strings.TrimSpace(value)
		switch {
		case !colon || name == "" || strings.ContainsFunc(name, notInToken):
			return nil, errors.New("--ws-header does not begin with a name and a colon: write 'Name: value'")
		case slices.Contains(ownHeaders, strings.ToLower(name)):
			return nil, fmt.Errorf("--ws-header %s would change the WebSocket handshake itself: leave it out", name)
		case strings.ContainsFunc(value, func(r rune) bool { return r != '\t' && unicode.IsControl(r) }):
			return nil, fmt.Errorf("--ws-header %s has a line break or control character: repeat the flag for each header", name)
		}
		headers = append(headers, name+": "+value)
	}
	return headers, nil
}

// notInToken tells whether a character cannot be in the name of a header (RFC 9110, 5.6.2).
func notInToken(r rune) bool {
	return r <= ' ' || r > '~' || strings.ContainsRune(`"(),/:;<=>?@[\]{}`, r)
}
