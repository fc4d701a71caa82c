package scriptrun

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/base/words"
	"github.com/mqttcheck/mqttcheck/internal/engine/replay"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/fields"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/transcript"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// A lack is something that the script uses from a line on, and that the broker is permitted not to offer.
type lack struct {
	line    int
	why     string
	verdict record.Verdict // of what the lack may explain
}

// excuse returns the tag of a violation that the lack may explain.
func (l lack) excuse() record.Excuse {
	return record.Excuse{Rule: record.MissingFeature, Verdict: l.verdict, Why: fmt.Sprintf("line %d: %s", l.line, l.why)}
}

// features returns the optional features that a packet uses.
func (p sentPacket) features() (list []probe.Feature) {
	uses := func(f probe.Feature, used bool) {
		if used {
			list = append(list, f)
		}
	}
	has := func(value string, names ...string) bool { return slices.Contains(p.values(names...), value) }
	uses(probe.QoS1, p.Type != wire.SUBSCRIBE && has("1", "qos", "will-qos"))
	uses(probe.QoS2, p.Type != wire.SUBSCRIBE && has("2", "qos", "will-qos"))
	uses(probe.Retain, has("1", "retain", "will-retain"))
	uses(probe.Sessions, has("0", "clean-start"))
	uses(probe.Wills, p.Fields.Has("will-topic"))
	uses(probe.TopicAliases, p.Fields.Has("topic-alias"))
	uses(probe.SubscriptionIDs, p.Fields.Has("subscription-identifier"))
	for _, filter := range p.values("filter") {
		uses(probe.Wildcards, strings.ContainsAny(filter, "+#"))
		uses(probe.Shared, strings.HasPrefix(filter, "$share/"))
	}
	return list
}

// findLacks returns the features that the script uses, and that are absent according to the profile.
func (t *test) findLacks() (list []lack) {
	seen := map[string]bool{}
	for _, p := range t.packets {
		for _, f := range p.features() {
			key := f.Key(p.version)
			if s := t.Target.Features[key]; s.State == probe.Absent && !seen[key] {
				list = append(list, lack{p.line, "the script needs " + f.Title() + ", but " + t.hide(s.Seen), record.Unsupported})
			}
			seen[key] = true
		}
	}
	return list
}

// lackBy returns the first lack that a script has met by a line.
func (t *test) lackBy(line int) (lack, bool) {
	for _, l := range t.lacks {
		if l.line <= line {
			return l, true
		}
	}
	return lack{}, false
}

// holdsAnyway tells whether an assertion can also be made of a broker that lacks a feature: it demands a
// refusal, or forbids a packet that is no refusal.
func holdsAnyway(st script.Step) bool {
	if !isAssertion(st) {
		return false
	}
	code, _ := strconv.Atoi(st.Want.Fields.Get("code"))
	refusal := st.Want.Type == fields.Close || st.Want.Type == wire.DISCONNECT || code >= 0x80
	return refusal == (st.Op == script.Must)
}

// mostTrials bounds the topics whose access is tried.
const mostTrials = 4

// deniedTopics tries the topics on which no message has arrived, if a play misses something. Access rules
// may discard messages silently, and the profile has only tried the topics below the root of the suite.
func (t *test) deniedTopics(ctx context.Context, p *played) (list []lack) {
	_, failed := p.Log.Failed()
	if !failed && !slices.ContainsFunc(p.violations, func(o record.Outcome) bool { return o.Absence }) {
		return nil
	}
	trials := 0
	for _, m := range p.read.Messages {
		topic := m.Topic
		delivered := slices.ContainsFunc(p.read.Deliveries, func(d *transcript.Delivery) bool { return d.Topic == topic })
		if m != topic.Messages[0] || delivered || len(topic.Audience) == 0 || m.Doubtful() || strings.HasPrefix(topic.Name, t.root) {
			continue
		}
		if trials++; trials <= mostTrials && !t.delivers(ctx, m.Conn.Version, topic.Name) {
			why := "the broker delivers no message at all on " + t.shown(p, words.Quote(topic.Name)) + ": check its access rules"
			list = append(list, lack{p.lineAt(m.At), why, record.Inconclusive})
		}
	}
	return list
}

// delivers tells whether the plainest message on a topic reaches a subscriber.
func (t *test) delivers(ctx context.Context, v wire.Version, topic string) bool {
	qos := 0
	if t.Target.Features[probe.QoS1.Key(v)].State == probe.Works {
		qos = 1
	}
	s, err := script.ParseText(fmt.Sprintf(`
		sub > CONNECT v=%[1]s
		sub > SUBSCRIBE filter=%[2]s qos=%[3]d
		sub < SUBACK
		pub > CONNECT v=%[1]s
		pub > PUBLISH topic=%[2]s qos=%[3]d payload=mqttcheck-{run}
		sub < PUBLISH payload=mqttcheck-{run}`, fields.VersionName(v), fields.Quote(topic), qos))
	if err != nil {
		return true
	}
	target := t.Target
	target.TopicPrefix, target.IDPrefix = "", t.idPrefix // the topic has its prefix already
	_, failed := replay.Broker{Target: target}.Play(ctx, s, t.options()).Log.Failed()
	return !failed
}
