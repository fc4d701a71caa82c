package auth

import "github.com/mqttcheck/mqttcheck/specs/wire"

// toolName is in every report, so as a user name it is masked in CONNECT only. The
// reference broker calls itself and its user so.
const toolName = "mqttcheck"

// Secrets is the one list of what no output may show of the addresses of brokers and of the
// logins for them. A plain login is a Method without a name. Some entries may be empty.
func Secrets(addresses []wire.Address, logins Methods) (users, proofs []string) {
	for _, a := range addresses {
		proofs = append(proofs, a.Tokens()...)
	}
	for _, m := range logins {
		if m.Username != toolName {
			users = append(users, m.Username)
		}
		proofs = append(proofs, m.Password)
		for _, step := range m.Steps {
			proofs = append(proofs, string(step))
		}
	}
	return users, proofs
}
