package preflight

import (
	"io"
	"net"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/specs/normative"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// notAuthorized refuses each client, in MQTT 5.0 with a Reason String.
func notAuthorized(reason string) func(net.Conn) {
	return func(c net.Conn) {
		const levelAt = 8 // in a short CONNECT
		head := make([]byte, levelAt+1)
		_, _ = io.ReadFull(c, head)
		answer := wire.Bytes(wire.V311, wire.Connack{Code: 5})
		if head[levelAt] == 5 {
			properties := wire.Properties{{ID: wire.ReasonString, Str: reason}}
			answer = wire.Bytes(wire.V5, wire.Connack{Code: 0x87, Properties: properties})
		}
		_, _ = c.Write(answer)
		brokertest.Silence(c)
	}
}

func TestRefusalNamesItsCause(t *testing.T) {
	inVirtualTime(t, func(t testing.TB) {
		for _, c := range []struct{ user, password, reason, want string }{
			{"", "", "no", "refuses a client without credentials: CONNACK with reason code 0x87 Not authorized"},
			{"ann", "hunter2", "account\x1b expired", `and the Reason String "account\x1b expired"; check -u and -P`},
			{"ann", `"hunter2`, strings.Repeat(".", 194) + `"hunter2`, "Reason String"},
			{"ann", "hunter2  ", "no", "the password begins or ends with white space"},
			{"ann ", "hunter2", "no", "the user name begins or ends with white space"},
			{"ann", "${hunter2}", "no", "the password looks like a variable that was not expanded"},
		} {
			url := brokertest.Listen(t, notAuthorized(c.reason))
			to := reaching(t, probe.Target{URL: url, Username: c.user, Password: []byte(c.password), RunID: "abcdef"})
			replies := []reply{greet(t.Context(), to, wire.V311), greet(t.Context(), to, wire.V5)}
			err := Profile{}.judge(to, []string{normative.V311, normative.V5}, replies)
			if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "hunt") {
				t.Errorf("got %v, want %s", err, c.want)
			}
		}
	})
}
