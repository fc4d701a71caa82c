package peer

import "github.com/mqttcheck/mqttcheck/specs/wire"

// The codes with which a server rejects a client that has done nothing wrong.
const (
	unavailable311 = 0x03

	unavailable          = 0x88
	busy                 = 0x89
	shuttingDown         = 0x8b
	messageRateTooHigh   = 0x96
	quotaExceeded        = 0x97
	administrativeAction = 0x98
	useAnotherServer     = 0x9c
	moved                = 0x9d
	connectionRate       = 0x9f
)

// Full tells whether the code of a CONNACK says that there are too many clients, or that they come too fast.
func Full(v wire.Version, code byte) bool {
	if v != wire.V5 {
		return code == unavailable311
	}
	return code == unavailable || code == busy || code == quotaExceeded || code == connectionRate
}

// AtLimit tells whether a Reason Code says that an accepted client has met a limit of the server.
func AtLimit(code byte) bool {
	return code == busy || code == messageRateTooHigh || code == quotaExceeded || code == connectionRate
}

// Sheds tells whether the Reason Code of a DISCONNECT names a limit or an operator's decision.
func Sheds(code byte) bool {
	return AtLimit(code) || code == shuttingDown || code == administrativeAction || code == useAnotherServer || code == moved
}
