package replay

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/peer"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/transcript"
	"github.com/mqttcheck/mqttcheck/internal/verdict/assess"
	"github.com/mqttcheck/mqttcheck/internal/verdict/profile"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/judge"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Transcript returns what has happened so far, in the terms of the protocol.
func (p *Played) Transcript() *transcript.Transcript {
	return transcript.Read(p.Trace.History(), func(string) string { return "" })
}

// Violations returns what the packet rules and the judge find in a play that has ended. patience is how
// long the broker may take for a packet that it owes.
func (p *Played) Violations(patience time.Duration) (list []record.Outcome) {
	history := p.Trace.History()
	found := assess.History{Judged: judge.Judge(history, p.profile(patience))}
	for i, c := range p.Log.Conns {
		for _, v := range c.Violations {
			found.Malformed = append(found.Malformed, v)
			list = append(list, assess.Malformed(p.connName(i), v))
		}
	}
	return append(list, assess.Scenario(found)...)
}

// connName returns the name that the trace has for a connection of the log. A connection that was
// refused is only in the log.
func (p *Played) connName(index int) string {
	refused := 0
	for _, e := range p.Log.Events {
		if e.Kind == play.Refused && e.Conn < index {
			refused++
		}
	}
	return p.Trace.History().Conns[index-refused].Name
}

// Line returns the line of the script that was running when an event of the trace happened. The play has ended.
func (p *Played) Line(event wire.EventID) int {
	steps := p.Trace.History().Steps
	if p.places == nil {
		p.places = make(map[wire.EventID]int, len(steps))
		for at, s := range slices.Backward(steps) {
			p.places[s.Event] = at
		}
	}
	at, found := p.places[event]
	if !found {
		at = len(steps)
	}
	begun, _ := slices.BinarySearch(p.Log.Began, at+1)
	return p.Script[max(0, begun-1)].Line
}

// Foreseen returns what the judge would find in a play that is lingering, if no packet arrived for some more time.
func (p *Played) Foreseen(patience, more time.Duration) []judge.Violation {
	h := p.Trace.History()
	at := time.Since(p.began) + more
	h.Steps = slices.Clone(h.Steps)
	for i := range h.Conns {
		h.Steps = append(h.Steps, wire.Step{Kind: wire.StepWaited, Conn: i, At: at, Awaited: peer.ServerTypes})
	}
	return judge.Judge(h, p.profile(patience))
}

func (p *Played) profile(patience time.Duration) judge.Profile {
	t := p.target
	use := profile.Use{
		Listeners: []string{t.URL}, ValidFrames: !p.Script.Framed(), ClientPrefix: p.Run,
		Patience: patience, Settle: p.settle, Second: cmp.Or(t.Second, time.Second),
	}
	measured := profile.Measured{QueueLimit: t.QueueLimit, ResumeDelay: t.ResumeDelay, Retains: true}
	read := p.Transcript()
	for _, c := range read.Conns {
		measured.Retains = measured.Retains && t.Features[probe.Retain.Key(c.Version)].State == probe.Works
		if c.Connect != nil && strings.Contains(c.Connect.ClientID, p.Run) {
			use.ClientPrefix = p.throughRun(c.Connect.ClientID)
		}
	}
	use.TopicPrefixes = p.OwnTopics(read)
	return profile.ForJudge(measured, use)
}

// OwnTopics returns the prefixes of the topics that no other client uses. The judge reads only those.
func (p *Played) OwnTopics(read *transcript.Transcript) (prefixes []string) {
	add := func(name string) {
		if prefix := p.throughRun(name); prefix != "" && !slices.Contains(prefixes, prefix) {
			prefixes = append(prefixes, prefix)
		}
	}
	for _, m := range read.Messages {
		add(m.Topic.Name)
	}
	for _, d := range read.Deliveries {
		add(d.Topic.Name)
	}
	if p.plainTopics {
		own, _ := p.PlainTopics(read)
		prefixes = append(prefixes, own...)
	}
	return prefixes
}

// throughRun returns a name up to the end of the play's random letters, or "" if it does not have them.
func (p *Played) throughRun(name string) string {
	if i := strings.Index(name, p.Run); i >= 0 {
		return name[:i+len(p.Run)]
	}
	return ""
}
