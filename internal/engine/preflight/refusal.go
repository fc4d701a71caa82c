package preflight

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/base/target"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// reasonString returns the Reason String of a refusal, to follow its code in a message.
func reasonString(t probe.Target, ack wire.Connack) string {
	p, ok := ack.Properties.First(wire.ReasonString)
	if !ok || ack.Code == 0 {
		return ""
	}
	// A secret is recognised only before the text is cut and quoted.
	return fmt.Sprintf(" and the Reason String %.200q", Redact(t, p.Str))
}

// loginError explains a CONNACK that refuses the credentials.
func loginError(t probe.Target, h reply) error {
	where := target.Mask(t.URL)
	if t.Username == "" && len(t.Password) == 0 {
		return fmt.Errorf("%s refuses a client without credentials: %s; give a user name and password with -u and -P%s",
			where, h.seen, idPrefixAdvice(h.connack.Code))
	}
	advice := cmp.Or(typingFault("user name", t.Username), typingFault("password", string(t.Password)))
	if advice == "" {
		advice = "check -u and -P" + idPrefixAdvice(h.connack.Code)
	}
	return fmt.Errorf("%s refuses the credentials: %s; %s", where, h.seen, advice)
}

// idPrefixAdvice continues the advice for "Not authorized", whose cause may also be the Client Identifier.
func idPrefixAdvice(code byte) string {
	const notAuthorized311, notAuthorized5 = 5, 0x87
	if code != notAuthorized311 && code != notAuthorized5 {
		return ""
	}
	return ", and --id-prefix if its access rules are about Client Identifiers"
}

// unexpanded matches a reference to an environment variable, as shells write it.
var unexpanded = regexp.MustCompile(`^(\$\{\w+\}|\$[A-Z_]+|%[A-Z_]+%)$`)

// typingFault describes what is probably wrong with a refused user name or password, without showing it.
func typingFault(what, value string) string {
	switch {
	case strings.TrimSpace(value) != value:
		return "the " + what + " begins or ends with white space, which is sent too: remove it if it is a mistake"
	case unexpanded.MatchString(value):
		return "the " + what + " looks like a variable that was not expanded: in a target file, write {env: NAME}"
	}
	return ""
}

// idAdvice is added to a refusal of the Client Identifier.
func idAdvice(t probe.Target, code byte) string {
	const rejected311, notValid5 = 2, 0x85
	switch {
	case code != rejected311 && code != notValid5:
		return ""
	case t.IDPrefix != "":
		return "; it rejects the Client Identifier: check --id-prefix, or give a shorter one"
	}
	return "; it rejects the Client Identifier: if that has to begin in a certain way, give --id-prefix"
}
