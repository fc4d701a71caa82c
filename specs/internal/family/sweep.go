package family

import (
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/grammar"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// sweeps try every value of a field, or every class of value.
func sweeps() []*Family {
	return []*Family{
		invalidSweep("sweep/invalid-strings", "The server rejects an invalid string", invalidStrings()),
		invalidSweep("sweep/invalid-fields", "The server rejects an invalid field", invalidFields(), "v311/MQTT-2.3.1-6", "v5/MQTT-2.2.1-5"),
		invalidSweep("sweep/invalid-properties", "The server rejects invalid properties", invalidProperties()),
		{
			ID: "sweep/unusual-input", Name: "The server handles valid input", Long: true,
			Statements: []string{"v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1", "v5/MQTT-3.2.2-20"}, Needs: []probe.Feature{probe.QoS1},
			generator: table(echoOne, unusualInput()),
		}, {
			ID: "sweep/bounds", Name: "A Session works in continued use",
			Statements: []string{"v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"}, Needs: []probe.Feature{probe.QoS1, probe.Sessions},
			generator: table(habit{}.live, lastingBounds()),
		}, {
			ID: "sweep/peers", Name: "Clients are served although other clients are frozen or absent",
			Statements: []string{"v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"},
			generator:  table(echoOne, append(frozenPeers(), allQuick(absentPeers())...)),
		}, {
			ID: "sweep/matching", Name: "A Topic Filter matches the right Topic Names",
			Statements: []string{"v311/MQTT-3.3.2-3", "v5/MQTT-3.3.2-3"},
			generator:  table(echoOne, matching()),
		}, {
			ID: "sweep/websocket", Name: "Packets over WebSocket need not be aligned with frames",
			Statements: []string{"v311/MQTT-6.0.0-2", "v5/MQTT-6.0.0-2"}, Needs: []probe.Feature{probe.QoS1}, WebSocket: true,
			generator: table(echoOne, frameBoundaries()),
		},
	}
}

// echoOne is the control of the sweeps of valid input.
func echoOne(p *play) { p.connect("client").echo(p.message("a", 1)) }

// A row is a scenario of a table.
type row struct {
	token
	// group is shared by rows that differ only in a value. probe.DepthQuick has the first of each.
	group string
	// quick tells that a quick run has the row even if it is not the first of its group.
	quick bool
	deep  bool
	// subject is the statement that the row is about, if the judge cannot tell.
	subject keys
	run     func(*play)
}

// newRow returns a row whose id is the group and a value.
func newRow(group, value, words string, run func(*play)) row {
	return row{token: token{id: strings.TrimSuffix(group+"."+value, "."), words: words}, group: group, run: run}
}

// only returns the row for one version; zero stands for both.
func (r row) only(v wire.Version) row {
	if v != 0 {
		r.token.only = v
	}
	return r
}

func (r row) with(needs ...probe.Feature) row {
	r.needs = slices.Concat(r.needs, needs)
	return r
}

func (r row) about(subject keys) row {
	r.subject = subject
	return r
}

func (r row) deepIf(deep bool) row {
	r.deep = deep
	return r
}

// allQuick puts rows into a quick run. It is for rows that differ in what the clients do, and so reach different
// code of a broker.
func allQuick(rows []row) []row {
	for i := range rows {
		rows[i].quick = true
	}
	return rows
}

// keys are a statement in each version that has it, without the prefix of the version.
type keys struct{ v311, v5 string }

func keysOf(s grammar.Statement) keys { return keys{s.V311, s.V5} }

func both(id string) keys { return keys{id, id} }

func (k keys) in(v wire.Version) string {
	id := k.v311
	if v == wire.V5 {
		id = k.v5
	}
	if id == "" {
		return ""
	}
	return probe.Prefix(v) + "/" + id
}

// version returns the only version that has the statement, or zero.
func (k keys) version() wire.Version {
	switch {
	case k.v311 == "" && k.v5 != "":
		return wire.V5
	case k.v5 == "" && k.v311 != "":
		return wire.V311
	}
	return 0
}

// table generates a scenario for each row. The control, if there is one, is the plain scenario:
// the rows are played only if it passes.
func table(control func(*play), rows []row) generator {
	g := generator{lead: ": ", joint: ", "}
	for _, r := range rows {
		g.tokens = append(g.tokens, r.token)
	}
	g.valid = func(s scenario) bool { return len(s) == 1 || len(s) == 0 && control != nil }
	g.generate = func(usable []int, depth probe.Depth) (list []scenario) {
		if control != nil {
			list = append(list, scenario{})
		}
		seen := map[string]bool{}
		for _, t := range usable {
			if r := rows[t]; depth == probe.DepthDeep || !r.deep && (depth != probe.DepthQuick || !seen[r.group]) {
				list, seen[r.group] = append(list, scenario{t}), true
			}
		}
		return list
	}
	g.moreForQuick = func(usable []int) (list []scenario) {
		seen := map[string]bool{}
		for _, t := range usable {
			r := rows[t]
			if r.deep {
				continue
			}
			if r.quick && seen[r.group] {
				list = append(list, scenario{t})
			}
			seen[r.group] = true
		}
		return list
	}
	g.run = func(p *play, s scenario) {
		if len(s) == 0 {
			control(p)
			return
		}
		p.stage.Concerns(rows[s[0]].subject.in(p.v))
		rows[s[0]].run(p)
	}
	return g
}

// slug makes a level of an id from a name.
func slug(name string) string { return strings.ToLower(strings.ReplaceAll(name, " ", "-")) }
