package reduce

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/fields"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// The names of a run, after convert. They have the numbers of a batch, which differ from run to run.
var (
	numberedTopic = regexp.MustCompile(regexp.QuoteMeta(runStandIn) + `/(\d+-\d+|profile/\d+t)`)
	numberedID    = regexp.MustCompile(regexp.QuoteMeta(runStandIn) + `(x\d+x(\d+s)?|p)\d+$`)
)

// variants returns the forms of a converted history that may show its fault, the most readable first.
func (j *job) variants(s script.Script) []script.Script {
	j.roots = topicRoots{}
	forms := []script.Script{renamed(s, j.broker.Target, j.roots), s, withResets(s)}
	return slices.DeleteFunc(forms, func(s script.Script) bool { return s == nil })
}

func sameScript(a, b script.Script) bool { return slices.EqualFunc(a, b, script.Step.Equal) }

// topicRoots has the short name for the beginning of each topic of a run.
type topicRoots map[string]string

func (roots topicRoots) rename(text string) string {
	return numberedTopic.ReplaceAllStringFunc(text, func(root string) string {
		if roots[root] == "" {
			roots[root] = fields.Run + "/t" + strconv.Itoa(len(roots)+1)
		}
		return roots[root]
	})
}

// inNamesOf returns a text of the check with the topics as a script has them.
func (j *job) inNamesOf(s script.Script, text string) string {
	keepsNames := slices.ContainsFunc(s, func(st script.Step) bool { return numberedTopic.Match(st.Bytes) })
	if keepsNames {
		return text
	}
	return j.roots.rename(strings.ReplaceAll(text, j.o.Target.RunID, runStandIn))
}

// renamed returns the script with short names that are the same in every run, and with the default Keep Alive.
// It returns nil if raw bytes have one of the names.
func renamed(s script.Script, t probe.Target, roots topicRoots) script.Script {
	owners := map[string]string{}
	rename := func(client string) func(fields.Field) string {
		return func(f fields.Field) string {
			if f.Name == "client-id" && numberedID.MatchString(f.Value) {
				if owners[f.Value] == "" {
					owners[f.Value] = numberedID.ReplaceAllLiteralString(f.Value, fields.Run+client)
				}
				return owners[f.Value]
			}
			return roots.rename(f.Value)
		}
	}
	s = slices.Clone(s)
	versions := map[int]wire.Version{}
	for i, st := range s {
		if st.Op == script.Open {
			versions[st.Client] = st.Version
		}
		if st.Want != nil {
			want := st.Want.Mapped(rename(st.Name))
			s[i].Want = &want
		}
		v := versions[st.Client]
		kind, list, named := fields.Decode(st.Bytes, v)
		if !named {
			if bytes.Contains(st.Bytes, []byte(fields.Run)) {
				return nil
			}
			continue
		}
		if ordinary := int(t.OrdinaryKeepAlive(v)); ordinary > fields.DefaultKeepAlive && list.Get("keep-alive") == strconv.Itoa(ordinary) {
			list = list.Without("keep-alive")
		}
		s[i].Bytes, _ = fields.Build(kind, v, list.Mapped(rename(st.Name))) // Decode has built the same fields
	}
	return s
}

// withResets returns the script with RST in place of each FIN, or nil if it has none. A history does not tell them apart.
func withResets(s script.Script) script.Script {
	return changed(s, func(st *script.Step) {
		if st.Op == script.Finish {
			st.Op = script.Reset
		}
	})
}

// forAnyMessage returns the script with waits and acknowledgements that do not name their message, or nil if none does.
// It does not depend on an order that the specification leaves to the broker.
func forAnyMessage(s script.Script) script.Script {
	return changed(s, func(st *script.Step) {
		switch {
		case st.Op == script.Answer:
			st.Want = nil
		case st.Op == script.Expect && st.Want.Type == wire.PUBLISH:
			st.Want = &fields.Pattern{Type: wire.PUBLISH}
		}
	})
}

func changed(s script.Script, change func(*script.Step)) script.Script {
	other := slices.Clone(s)
	for i := range other {
		change(&other[i])
	}
	if sameScript(s, other) {
		return nil
	}
	return other
}

// normalised returns a script that does not tell in which order two connections happened to be read, without
// the waits for messages that order nothing, and with adjacent pauses as one.
func normalised(s script.Script) (normal script.Script) {
	var waits script.Script // since the last action
	flush := func(next *script.Step) {
		waits = slices.DeleteFunc(waits, func(w script.Step) bool {
			if next == nil { // it would take a packet that the assertion is about
				return w.Want.Type == wire.PUBLISH
			}
			sameMessage := w.Want.Type == wire.PUBREL || next.Want != nil && w.Want.String() == next.Want.String()
			return next.Op == script.Answer && next.Client == w.Client && sameMessage
		})
		delivers := func(w script.Step) int { return slices.Index([]wire.Type{wire.PUBLISH}, w.Want.Type) }
		slices.SortStableFunc(waits, func(a, b script.Step) int { return cmp.Or(delivers(a)-delivers(b), a.Client-b.Client) })
		normal, waits = append(normal, waits...), nil
	}
	for _, st := range s {
		if st.Op == script.Expect {
			waits = append(waits, st)
			continue
		}
		flush(&st)
		if last := len(normal) - 1; last >= 0 && st.Op == script.Pause && normal[last].Op == script.Pause && normal[last].Pause+st.Pause <= longestPause {
			normal[last].Pause += st.Pause
		} else {
			normal = append(normal, st)
		}
	}
	flush(nil)
	return normal
}

// usesCommonNames tells whether a script has a topic, filter or Client Identifier that other plays may have too.
func usesCommonNames(s script.Script) bool {
	for _, f := range sentFields(s) {
		isName := f.Name == "filter" || f.Name == "client-id" || f.Name == "topic" || f.Name == "will-topic"
		if isName && f.Value != "" && !strings.Contains(f.Value, fields.Run) {
			return true
		}
	}
	return false
}

// signature describes the packets of a reduced script without names, numbers and the protocol version.
func signature(cause string, s script.Script) string {
	const longSession, longPayload = 60, 64
	var lines []string
	versions := map[int]wire.Version{}
	for _, st := range s {
		switch st.Op {
		case script.Open:
			versions[st.Client] = st.Version
		case script.Hold, script.Finish, script.Reset, script.Pause:
			lines = append(lines, strconv.Itoa(int(st.Op)))
		case script.Send, script.Answer:
			kind, list, named := fields.Decode(st.Bytes, versions[st.Client])
			if !named {
				lines = append(lines, string(st.Bytes))
				continue
			}
			list = slices.DeleteFunc(list.Without("v", "id", "keep-alive"), func(f fields.Field) bool {
				n, _ := strconv.Atoi(f.Value)
				isPayload := strings.HasSuffix(f.Name, "payload") && len(f.Value) < longPayload
				isOwnID := f.Name == "client-id" && strings.Contains(f.Value, fields.Run)
				return isPayload || isOwnID || f.Name == "session-expiry-interval" && n >= longSession
			})
			lines = append(lines, kind.String()+list.Mapped(shapeOfName).String())
		}
	}
	slices.Sort(lines)
	sum := sha256.Sum256([]byte(strings.Join(lines, "\n")))
	return fmt.Sprintf("%s-%x", cause, sum[:6])
}

var ordinaryLevels = regexp.MustCompile(`(/[a-z0-9-]{1,12})+(/|$)`)

// shapeOfName returns a topic or filter with one slash for each run of ordinary levels.
func shapeOfName(f fields.Field) string {
	if strings.HasSuffix(f.Name, "topic") || f.Name == "filter" {
		return ordinaryLevels.ReplaceAllString(f.Value, "/")
	}
	return f.Value
}

// sentFields returns the fields of all packets that a script sends.
func sentFields(s script.Script) (all fields.List) {
	versions := map[int]wire.Version{}
	for _, st := range s {
		if st.Op == script.Open {
			versions[st.Client] = st.Version
		}
		_, list, _ := fields.Decode(st.Bytes, versions[st.Client])
		all = append(all, list...)
	}
	return all
}
