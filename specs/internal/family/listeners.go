package family

import (
	"fmt"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// mostListeners is how many of the broker's further listeners the scenarios use.
const mostListeners = 8

// A placement moves some connections of a scenario to a further listener.
type placement struct {
	role
	listener int // index into probe.Target.Also
}

// A role selects connections: by whether they belong to the scenario's first client, and by whether
// their client has been connected before.
type role struct {
	id, words string
	has       func(firstClient, reconnects bool) bool
}

var roles = []role{
	{"all", "all clients use", func(_, _ bool) bool { return true }},
	{"first", "the first client uses", func(firstClient, _ bool) bool { return firstClient }},
	{"others", "all clients but the first use", func(firstClient, _ bool) bool { return !firstClient }},
	{"from", "until they reconnect, clients use", func(_, reconnects bool) bool { return !reconnects }},
	{"to", "clients reconnect to", func(_, reconnects bool) bool { return reconnects }},
}

// urlFor returns the listener for a new connection of the client with a name.
func (p *play) urlFor(name string, reconnects bool) string {
	firstClient := len(p.clients) == 0 || p.clients[0].name == name
	if p.placement == nil || !p.placement.has(firstClient, reconnects) {
		return p.target.URL
	}
	return p.target.Also[p.placement.listener]
}

// addListeners lets each scenario of the family end with a token for a placement. Reduction removes that
// token like any other, so a failure names a listener only if it needs that listener.
func (f *Family) addListeners() {
	base := f.generator
	for listener := range mostListeners {
		for _, r := range roles {
			f.tokens = append(f.tokens, token{
				id:        fmt.Sprintf("also-%d.%s", listener+1, r.id),
				words:     fmt.Sprintf("%s further listener %d", r.words, listener+1),
				placement: &placement{r, listener},
			})
		}
	}
	places := func(t int) bool { return f.tokens[t].placement != nil }
	split := func(s scenario) (scenario, *placement) {
		if last := len(s) - 1; last >= 0 && places(s[last]) {
			return s[:last], f.tokens[s[last]].placement
		}
		return s, nil
	}
	f.valid = func(s scenario) bool {
		s, _ = split(s)
		return !slices.ContainsFunc(s, places) && base.valid(s)
	}
	f.run = func(p *play, s scenario) {
		if s, p.placement = split(s); p.placement != nil && p.placement.listener >= len(p.target.Also) {
			p.stop(skipped, "the scenario needs further listener %d, which was not given", p.placement.listener+1)
		}
		base.run(p, s)
	}
}

// onListeners returns the scenarios for the further listeners of a broker. Each listener gets the plain
// scenario in each role. A listener with another transport runs other code of the broker, so it also gets
// each token once, and at probe.DepthDeep all scenarios of a default run.
func (f *Family) onListeners(t probe.Target, usable []int) (list []scenario) {
	for i, token := range f.tokens {
		at := token.placement
		if at == nil || at.listener >= len(t.Also) || t.Depth == probe.DepthQuick {
			continue
		}
		if f.valid(scenario{i}) {
			list = append(list, scenario{i})
		}
		if at.id != roles[0].id || scheme(t.Also[at.listener]) == scheme(t.URL) {
			continue
		}
		repeated := eachOnce(f.generate(usable, probe.DepthQuick))
		if t.Depth == probe.DepthDeep {
			repeated = f.generate(usable, probe.DepthDefault)
		}
		for _, s := range repeated {
			if placed := append(slices.Clip(s), i); len(s) > 0 && !placed.long() {
				list = append(list, placed)
			}
		}
	}
	return list
}

func scheme(url string) string {
	name, _, _ := strings.Cut(url, ":")
	return name
}
