package judge

import "github.com/mqttcheck/mqttcheck/specs/wire"

// A restart may excuse a loss. An orderly restart never excuses the return of state that had ended, or a timer that
// does not run out afterwards. A server's clock may stand still while it is down [section 3.1.2.11.2], so a timer
// counts only from the first CONNACK after the restart.

var presentExpired = rule{"session-present-expired", "", "MQTT-4.1.0-2"}

// sweepSlack is how many seconds late a server may discard a Session that has expired.
const sweepSlack = 20

// runningSince returns the later of a place and the moment from which the server's clock has surely run until
// another place.
func (j *judge) runningSince(from, to place) place {
	if to < j.Restarted || from > j.Restarted {
		return from
	}
	back := to
	for _, c := range j.Conns {
		if c.Answered > j.Restarted {
			back = min(back, c.Answered)
		}
	}
	return back
}

// mayHaveLost tells whether a restart between two places excuses the loss of state.
func (j *judge) mayHaveLost(from, to place) bool {
	return from < j.Restarted && j.Restarted < to && !j.Durable
}

// expiredAfterRestart tells whether the Session of a connection from before a restart has long expired at a place.
func (j *judge) expiredAfterRestart(old *conn, at place) bool {
	_, most := old.Lifetime()
	_, overridden := old.Connack.Properties.First(wire.SessionExpiryInterval)
	acrossRestart := old.Accepted < j.Restarted && j.Restarted < at
	return acrossRestart && !overridden && j.seconds(j.runningSince(old.Accepted, at), at) > float64(most)+sweepSlack
}
