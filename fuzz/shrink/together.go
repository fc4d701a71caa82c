package shrink

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// edits returns those of a script, the ones that leave out a step first. Making names and payloads
// shorter is not worth the seconds of a play.
func edits(s script.Script) (list []edit) {
	var simpler []edit
	versions := map[int]wire.Version{}
	for at, st := range s {
		list = append(list, leavingOut("", at))
		if versions[st.Client] = spoken(st, versions[st.Client]); st.Op != script.Send {
			continue
		}
		for _, b := range simplify(st.Bytes, versions[st.Client]) {
			if parts(b, versions[st.Client]) < parts(st.Bytes, versions[st.Client]) {
				simpler = append(simpler, edit{changes: map[int]change{at: func(st script.Step) []script.Step {
					st.Bytes = b
					return []script.Step{st}
				}}})
			}
		}
	}
	return append(list, simpler...)
}

// parts counts the properties, the will and the filters of a packet.
func parts(b []byte, v wire.Version) int {
	if !wellFormed(b, v) {
		return len(b)
	}
	p, _ := wire.Parse(b[0], wire.Body(b), v)
	n := len(wire.PropertiesOf(p))
	switch p := p.(type) {
	case wire.Connect:
		if n = len(p.Properties); p.Will != nil {
			n += 1 + len(p.Will.Properties)
		}
	case wire.Subscribe:
		n += len(p.Subscriptions)
	}
	return n
}

// together shrinks a script that takes seconds to play, in rounds of two plays' time: first each edit
// alone, then ever more of those that kept the finding. It stops while there is time for one more play,
// and tells whether no edit is left.
func (k *shrinker) together(ctx context.Context, most int) (whole bool) {
	deadline, _ := ctx.Deadline()
	for k.best.Duration() >= time.Second {
		var alone []script.Script
		all := slices.DeleteFunc(edits(k.best), func(e edit) bool {
			s := edited(k.best, e)
			return len(s) == 0 || k.tried[s.String()] || k.fits != nil && !k.fits(s)
		})
		if len(all) == 0 || k.over() || time.Until(deadline) < 3*k.best.Duration() {
			return len(all) == 0
		}
		for _, e := range all[:min(len(all), most)] {
			alone = append(alone, edited(k.best, e))
		}
		var kept []edit
		var more []script.Script
		for i, shown := range k.playAll(alone) {
			if shown && !slices.ContainsFunc(kept, all[i].overlaps) {
				kept = append(kept, all[i])
				more = append(more, edited(k.best, kept...))
			}
		}
		if len(more) == 0 {
			continue
		}
		k.best = more[0]
		for i, shown := range k.playAll(more[1:]) {
			if shown {
				k.best = more[1+i]
			}
		}
	}
	return false
}

// playAll plays candidates side by side, and tells which show the finding.
func (k *shrinker) playAll(candidates []script.Script) []bool {
	shown := make([]bool, len(candidates))
	var all sync.WaitGroup
	for i, s := range candidates {
		k.tried[s.String()], k.left = true, k.left-1
		all.Go(func() { shown[i] = len(s) > 0 && k.shows(s) })
	}
	all.Wait()
	return shown
}
