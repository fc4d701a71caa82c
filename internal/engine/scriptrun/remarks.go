package scriptrun

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/transcript"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// remarks are the things that a play could not judge. Each text appears once, with its first line.
type remarks []reports.Remark

// mostRemarks bounds those of one script.
const mostRemarks = 40

func (r *remarks) add(line int, format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	if len(*r) < mostRemarks && !slices.ContainsFunc(*r, func(other reports.Remark) bool { return other.Text == text }) {
		*r = append(*r, reports.Remark{Line: line, Text: text})
	}
}

// addRemarks adds to the result what a round could not judge, in the order of the lines. p is the play that counts.
func (t *test) addRemarks(p *played, plays []*played) {
	r := remarks(t.result.NotJudged)
	for _, l := range t.lacks {
		r.add(l.line, "%s", l.why)
	}
	for _, each := range plays {
		for _, g := range t.gaps(each) {
			r.add(g.line, "%s", g.why)
		}
	}
	r.ofSteps(p)
	r.ofClients(p)
	r.ofMessages(p)
	slices.SortStableFunc(r, func(a, b reports.Remark) int { return cmp.Compare(a.Line, b.Line) })
	t.result.NotJudged = r
}

// ofSteps notes the steps that were not played.
func (r *remarks) ofSteps(p *played) {
	sent := p.sentSteps()
	begun := len(p.Log.Began)
	for i, st := range p.Script[:begun] {
		if st.Op == script.Send && !sent[i] {
			r.add(st.Line, "%s had no connection any more, so this packet was not sent", st.ClientName())
		}
	}
	if begun > 0 && begun < len(p.Script) {
		r.add(p.Script[begun].Line, "the steps from here on were not played, because line %d failed", p.Script[begun-1].Line)
	}
	if p.Trace.History().Truncated {
		r.add(p.Line(0), "the exchange is too long to be judged as a whole: only its beginning and the assertions count")
	}
}

// ofClients notes the clients to which the broker owes nothing, or whose state is not known.
func (r *remarks) ofClients(p *played) {
	for _, c := range p.read.Conns {
		switch {
		case c.Doubt < transcript.Never:
			r.add(p.lineAt(c.Doubt), "%s violates the specification here, or sends what brokers may read differently. "+
				"From here on the broker owes it nothing, and only an assertion such as must close tests the reaction", c.Name)
		case c.Answered < transcript.Never && c.Accepted == transcript.Never:
			r.add(p.lineAt(c.Asked), "the broker refused %s with code 0x%02x, so it owes that client nothing", c.Name, c.Connack.Code)
		case c.Resumed() && c.Before == nil:
			r.add(p.lineAt(c.Asked), "%s resumed a Session from before the script, so its messages are not judged: "+
				"put {run} into its Client Identifier", c.Name)
		}
		for _, q := range c.Requests {
			suback, _ := q.Answer.(wire.Suback)
			if slices.ContainsFunc(suback.Codes, func(code byte) bool { return code >= 0x80 }) {
				r.add(p.lineAt(q.At), "the broker refused a subscription of %s, so it owes no message for it", c.Name)
			}
		}
	}
}

// ofMessages notes the messages whose delivery the judge cannot demand.
func (r *remarks) ofMessages(p *played) {
	const atQoS0 = "a message at QoS 0 may be lost, so only a must demands its delivery"
	for _, m := range p.read.Messages {
		if m.Packet.QoS == 0 && len(m.Topic.Audience) > 0 {
			r.add(p.lineAt(m.At), atQoS0)
		}
	}
	for _, s := range p.read.Subscriptions {
		matches := func(m *transcript.Message) bool { return slices.Contains(m.Topic.Filters(s.Conn.Session), s.Of) }
		if s.QoS == 0 && slices.ContainsFunc(p.read.Messages, matches) {
			r.add(p.lineAt(s.Asked), atQoS0)
		}
	}
	_, shared := p.PlainTopics(p.read)
	for _, topic := range shared {
		if topic.Foreign {
			r.add(p.lineAt(topic.At), "a message arrived that the script did not publish, so its topic is not judged: "+
				"put {run} into the script's topics")
		} else {
			r.add(p.lineAt(topic.At), "other clients may be members of the Shared Subscription, so this topic is not judged: "+
				"put {run} into the topic or the ShareName")
		}
	}
}
