package reduce

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/fields"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// ordered returns a script as the job plays it.
func (j *job) ordered(s script.Script) script.Script {
	s = j.withReconnectPauses(s)
	if j.needsRace {
		return s
	}
	return withBarriers(s)
}

// firstShowing returns what the first form of a script that shows the fault has shown. It prefers each form with
// barriers to all without. If only a form without them shows the fault, the job goes on without barriers.
func firstShowing[T any](j *job, forms []script.Script, try func(script.Script) (T, bool)) (first T, shows bool) {
	var fenced, racing []script.Script
	for _, s := range forms {
		s = j.withReconnectPauses(s)
		ordered := withBarriers(s)
		fenced = append(fenced, ordered)
		if !sameScript(s, ordered) {
			racing = append(racing, s)
		}
	}
	all := slices.Concat(fenced, racing)
	seen, results := make([]T, len(all)), make([]func() bool, len(all))
	for i, s := range all {
		results[i] = func() (shows bool) {
			seen[i], shows = try(s)
			return shows
		}
		if !j.alone { // the waits overlap
			results[i] = j.meanwhile(results[i])
		}
	}
	for i, shows := range results {
		if shows() {
			j.needsRace = i >= len(fenced)
			return seen[i], true
		}
	}
	return seen[0], false
}

// withBarriers adds a fence after each packet that gets no answer, if the broker could otherwise
// see the next action first.
func withBarriers(s script.Script) (fenced script.Script) {
	versions := map[int]wire.Version{}
	for at, st := range s {
		if st.Op == script.Open {
			versions[st.Client] = st.Version
		}
		fenced = append(fenced, st)
		if isUnanswered(st, versions[st.Client]) && mayBeOvertaken(st, s[at+1:]) {
			fenced = append(fenced, script.Step{Client: st.Client, Name: st.Name, Op: script.Fence})
		}
	}
	return fenced
}

func withoutBarriers(s script.Script) script.Script {
	return slices.DeleteFunc(slices.Clone(s), func(st script.Step) bool { return st.Op == script.Fence })
}

// isUnanswered tells whether a step sends an acknowledgement or a message at QoS 0.
func isUnanswered(st script.Step, v wire.Version) bool {
	kind, list, named := fields.Decode(st.Bytes, v)
	acknowledges := kind == wire.PUBACK || kind == wire.PUBREC || kind == wire.PUBCOMP
	return st.Op == script.Answer || named && (acknowledges || kind == wire.PUBLISH && (!list.Has("qos") || list.Get("qos") == "0"))
}

// mayBeOvertaken tells whether another client acts, or the connection is reset, before anything shows that the broker
// has read the packet of a step.
func mayBeOvertaken(sent script.Step, rest script.Script) bool {
	isMessage := wire.Type(sent.Bytes[0]>>4) == wire.PUBLISH
	for _, st := range rest {
		own := st.Client == sent.Client
		switch st.Op {
		case script.Open, script.Hold:
		case script.Pause:
			return false
		case script.Send, script.Answer, script.Finish, script.Reset:
			return !own || st.Op == script.Reset
		default:
			if own || isMessage && st.Want != nil && st.Want.Type == wire.PUBLISH {
				return false
			}
		}
	}
	return false
}
