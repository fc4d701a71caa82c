package client

import (
	"fmt"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// A Defect is a deliberate violation of the specification.
type Defect struct {
	Name, Summary string
	// Violates holds the keys of all statements that the defect violates, such as "v5/MQTT-4.4.0-1".
	// Within each version the most specific key comes first. The defect does nothing in a version of
	// which it has no key.
	Violates []string
	// Policies are the values that the defect needs in order to show. Run applies them.
	Policies map[string]string
	// WebSocket is true if the defect shows only over WebSocket.
	WebSocket bool
	// Deep is true if the defect shows only with --depth deep.
	Deep bool
}

// Defects returns all defects.
func Defects() []Defect {
	list := make([]Defect, len(defects))
	for i, d := range defects {
		list[i] = Defect{d.name, d.summary, d.keys(), d.policies(), d.webSocket, d.deep}
	}
	return list
}

var defects = slices.Concat(
	connectDefects, formatDefects, subscribeDefects, validationDefects, streamDefects, closeDefects,
	receiverDefects, senderDefects, retransmissionDefects, sessionDefects, limitDefects, keepAliveDefects,
	contentDefects, intoleranceDefects, enduranceDefects,
)

// defect is a row of the tables in the files defects_*.go.
type defect struct {
	name, summary string
	v5, v311      string // the IDs of the violated statements, separated by spaces
	needs         string // NAME=VALUE of each policy, separated by spaces
	webSocket     bool
	deep          bool
	apply         injection
}

// An injection installs a defect. It is called once for each run, so its variables last for a run.
type injection func(*faults)

func findDefect(name string) (defect, error) {
	var names []string
	for _, d := range defects {
		if d.name == name {
			return d, nil
		}
		names = append(names, d.name)
	}
	return defect{}, fmt.Errorf("unknown defect %q; the nearest is %q", name, nearest(name, names))
}

func (d defect) isAmong(names []string) bool { return slices.Contains(names, d.name) }

func (d defect) appliesTo(v packet.Version) bool {
	return v == packet.V5 && d.v5 != "" || v == packet.V311 && d.v311 != ""
}

func (d defect) keys() (keys []string) {
	add := func(version, ids string) {
		for id := range strings.FieldsSeq(ids) {
			if key := version + "/" + id; !slices.Contains(keys, key) {
				keys = append(keys, key)
			}
		}
	}
	add("v5", d.v5)
	add("v311", d.v311)
	return keys
}

func (d defect) policies() map[string]string {
	if d.needs == "" {
		return nil
	}
	values := map[string]string{}
	for need := range strings.FieldsSeq(d.needs) {
		name, value, _ := strings.Cut(need, "=")
		values[name] = value
	}
	return values
}
