package probe

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/retainrate"
	"github.com/mqttcheck/mqttcheck/internal/base/sockerr"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

const (
	// cleanBudget bounds the clean-up of one spec. An interrupted spec has eight seconds
	// for all of End.
	cleanBudget = 7 * time.Second
	// cleaners is how many Sessions are ended at a time: each takes two round trips.
	cleaners = 8
	// firstBackoff is the first pause before a broker that is full is asked again.
	firstBackoff = 20 * time.Millisecond
	// retainedPace is the further time for each retained message: a cleaner shares the run's limit with a few others.
	retainedPace = 4 * time.Second / retainrate.PerSecond
	// clearBatch is how many retained messages are cleared in one write.
	clearBatch = 50
)

// leftover is something that a spec may have stored on the broker and whose removal the
// broker has not confirmed, as it travels in the report entry "leftovers".
type leftover struct {
	Kind string `json:"kind"` // "session" or "retained"
	Name string `json:"name"` // the Client Identifier or Topic Name
}

// cleaner removes what a spec has stored. The body of the spec has come to rest: nobody
// else touches what it noted.
type cleaner struct {
	b      *Broker
	s      *spec
	until  time.Time
	waited time.Duration // for permits, before it began
	// shortage is the time that it has waited for a port or a file descriptor.
	shortage *atomic.Int64
}

// cleanerName is the name of the connections of a cleaner.
const cleanerName = "cleaner"

// deadline is when the clean-up gives up. Waiting for permits or ports puts it off.
func (k cleaner) deadline() time.Time {
	return k.until.Add(k.b.Permits.Waited() - k.waited + time.Duration(k.shortage.Load()))
}

// clean ends the Sessions and clears the retained messages that the spec made, and
// returns what is left at the deadline. The Sessions come first: ending one may publish
// a retained will.
func (s *spec) clean(b *Broker, deadline time.Time) []leftover {
	gaps := b.ReconnectGap * time.Duration(1+len(s.sessions)/cleaners)
	pacing := time.Duration(len(s.retained)) * retainedPace
	k := cleaner{b: b, s: s, until: deadline.Add(gaps + pacing), waited: b.Permits.Waited(), shortage: new(atomic.Int64)}
	left := append(k.endSessions(), k.clearRetained()...)
	slices.SortFunc(left, func(x, y leftover) int { return cmp.Or(cmp.Compare(x.Kind, y.Kind), cmp.Compare(x.Name, y.Name)) })
	return slices.Compact(left)
}

// distrustAfter has the clean-up also end the Sessions that should have ended with their connections, if one of
// the outcomes is a failure. The fault may be that the broker keeps such Sessions.
func (s *spec) distrustAfter(outcomes []record.Outcome) {
	if !slices.ContainsFunc(outcomes, func(o record.Outcome) bool { return o.Verdict == record.Fail }) {
		return
	}
	for _, c := range s.clients {
		if strings.HasPrefix(c.connect.ClientID, c.b.clientIDs()) && c.served() {
			c.noteSession(c.connect.ClientID)
		}
	}
}

// neverSends tells whether the broker has so far sent no packet of a type that it owed.
func (k cleaner) neverSends(t wire.Type) bool {
	name := t.String()
	return !k.s.seen[name] && (k.b.Unseen[name] || k.s.expired[name] > 0)
}

// due returns until when a packet of a type is waited for. That is longer than in a check,
// which runs again if the broker was only slow.
func (k cleaner) due(t wire.Type) time.Time {
	wait := 2 * k.b.Timeout
	if k.neverSends(t) {
		wait = min(wait, unseenTimeout)
	}
	return time.Now().Add(min(wait, time.Until(k.deadline())))
}

// endSessions discards each Session by a CONNECT with Clean Start. One whose clients were
// all refused is discarded too, in case the broker is faulty, but is no leftover.
func (k cleaner) endSessions() (left []leftover) {
	var mu sync.Mutex
	var wg sync.WaitGroup
	slots := make(chan struct{}, cleaners)
	for at, clients := range k.s.sessions {
		slots <- struct{}{}
		wg.Go(func() {
			defer func() { <-slots }()
			owner := lastServed(clients)
			c := k.connect(at, owner)
			if c != nil {
				k.leave(c)
			}
			if owner != nil && (c == nil || c.welcome().SessionPresent()) {
				mu.Lock()
				defer mu.Unlock()
				left = append(left, leftover{"session", at.id})
			}
		})
	}
	wg.Wait()
	return left
}

// lastServed returns the last of the clients that the broker accepted, or nil.
func lastServed(clients []*Client) *Client {
	for _, c := range slices.Backward(clients) {
		if c.served() {
			return c
		}
	}
	return nil
}

// connect returns a connection with a clean Session that the broker has accepted, or
// nil. It has the credentials of the owner, the client that stored something, if there
// is one. A broker that accepted the owner and refuses now is taken to be full: it may
// not have noticed yet that the connections of the spec have ended.
func (k cleaner) connect(at stored, owner *Client) *Client {
	p := wire.Connect{CleanStart: true, KeepAlive: k.b.OrdinaryKeepAlive(at.version), ClientID: at.id}
	switch users := k.b.Users; {
	case owner != nil:
		p.Username, p.Password = owner.connect.Username, owner.connect.Password
	case users != nil && users.Username != "" && at.url == k.b.Variants["users"]:
		Credentials(users.Username, users.Password)(k.b, &p)
	case k.b.Username != "":
		p.Username, p.Password = &k.b.Username, k.b.Password
	}
	if owner != nil && k.b.Rules.Safe { // the guard allows the login of the owner's broker
		k.b = owner.b
	}
	k.b.pacer.wait(at.id, k.b.ReconnectPause)
	due := k.due(wire.CONNACK)
	for pause := firstBackoff; ; pause *= 2 {
		var c *Client
		left := time.Until(due)
		waited, err := sockerr.Outlast(context.Background(), func() (err error) {
			ctx, done, _ := k.b.Permits.Await(context.Background())
			defer done()
			due = time.Now().Add(left)
			c, err = k.attempt(ctx, at, p, due)
			return err
		})
		k.shortage.Add(int64(waited))
		if !errors.Is(err, errRefused) || owner == nil || time.Until(due) < max(pause, k.b.ReconnectPause) {
			return c
		}
		time.Sleep(pause)
		k.b.pacer.wait(at.id, k.b.ReconnectPause)
	}
}

var (
	errRefused    = errors.New("the broker refuses the CONNECT")
	errUnanswered = errors.New("the broker does not answer the CONNECT")
)

func (k cleaner) attempt(ctx context.Context, at stored, p wire.Connect, due time.Time) (*Client, error) {
	ctx, cancel := context.WithDeadline(ctx, due)
	defer cancel()
	c, err := k.b.speaking(at.version).dialContext(ctx, at.url, cleanerName, k.s.exposure.cleanUp)
	if err != nil {
		return nil, err
	}
	k.b.pacer.sending(c, p.ClientID)
	k.send(c, p)
	r, status := c.conn.Take(due, func(r wire.Received) bool { return r.Type == wire.CONNACK })
	if status == wire.Got && success(r) {
		return c, nil
	}
	_ = c.conn.Close()
	if status == wire.TimedOut {
		return nil, errUnanswered
	}
	return nil, errRefused
}

// success tells whether a CONNACK has the code 0, whatever else is wrong with it.
func success(connack wire.Received) bool {
	body := wire.Body(connack.Raw)
	return len(body) > 1 && body[1] == 0
}

// send writes packets; a broker that does not read holds it up until the deadline at most.
func (k cleaner) send(c *Client, packets ...wire.Packet) {
	if k.s.fatal(c, wire.Bytes(c.b.Version, packets...)) != "" {
		_ = c.conn.Close()
		return
	}
	stop := time.AfterFunc(time.Until(k.deadline()), func() { _ = c.conn.Close() })
	defer stop.Stop()
	_ = c.conn.Send(packets...)
}

// leave disconnects and waits until the broker has closed, so that the next spec does not find it full.
func (k cleaner) leave(c *Client) {
	k.send(c, wire.Disconnect{})
	c.hangUp(closeWait)
}

// clearRetained publishes an empty retained message on each topic. Where the broker
// refuses that, the topic is a leftover only if it has acknowledged the message of the
// spec: otherwise it has refused that too.
func (k cleaner) clearRetained() (left []leftover) {
	byBroker := map[stored][]string{}
	for at := range k.s.retained {
		key := stored{url: at.url, version: at.version}
		byBroker[key] = append(byBroker[key], at.topic)
	}
	for at, topics := range byBroker {
		sent := func(topic string) []retention {
			return k.s.retained[place{url: at.url, topic: topic, version: at.version}]
		}
		var publishers []*Client
		for _, topic := range topics {
			for _, r := range sent(topic) {
				publishers = append(publishers, r.by)
			}
		}
		slices.Sort(topics)
		at.id = k.b.ClientID()
		cleared := k.clear(at, lastServed(publishers), topics)
		for _, topic := range topics {
			removal, answered := cleared[topic]
			if removal == accepted {
				continue
			}
			if original := fateOf(sent(topic)); original == accepted || original == unknown && !answered {
				left = append(left, leftover{"retained", topic})
			}
		}
	}
	return left
}

// clear clears topics at one broker. It returns for each whether the broker accepted or
// refused that, and nothing for those without an answer.
func (k cleaner) clear(at stored, owner *Client, topics []string) map[string]fate {
	cleared := map[string]fate{}
	for batch := clearBatch; len(topics) > 0; {
		c := k.connect(at, owner)
		if c == nil {
			break
		}
		for open := true; open && len(topics) > 0; {
			n := min(len(topics), batch, max(1, int(c.Limit(wire.ReceiveMaximum, 65535)/2)))
			answers, status := k.publishEmpty(c, topics[:n])
			maps.Copy(cleared, answers)
			switch open = status != wire.Ended; {
			case open:
				topics = topics[n:]
			case n > 1: // a topic that no client may publish to ends the connection: which?
				batch = 1
				topics = slices.DeleteFunc(slices.Clone(topics), func(t string) bool { return answers[t] == accepted })
			case time.Now().Before(k.deadline()):
				cleared[topics[0]], topics = refused, topics[1:]
			}
		}
		k.leave(c)
	}
	return cleared
}

// publishEmpty clears topics in one write and waits for the answers: at QoS 1 where the
// server supports that, since it may drop what comes at QoS 0, and else for a PINGRESP.
func (k cleaner) publishEmpty(c *Client, topics []string) (map[string]fate, wire.Status) {
	_, lacks := k.b.Lacks[Prefix(c.b.Version)+":qos1"]
	qos0 := lacks && (c.url == k.b.URL || c.node > 0) || c.MaximumQoS() == 0
	var packets []wire.Packet
	open := map[uint16]string{}
	for _, topic := range topics {
		p := wire.Publish{Topic: topic, Retain: true}
		if !qos0 {
			p.QoS, p.ID = 1, c.NextID()
			open[p.ID] = topic
		}
		packets = append(packets, p)
	}
	answers := map[string]fate{}
	if qos0 {
		k.send(c, append(packets, wire.Pingreq{})...)
		_, status := c.conn.Take(k.due(wire.PINGRESP), func(r wire.Received) bool { return r.Type == wire.PINGRESP })
		if status == wire.Got {
			for _, topic := range topics {
				answers[topic] = accepted
			}
		}
		return answers, status
	}
	if k.neverSends(wire.PUBACK) {
		packets = append(packets, wire.Pingreq{}) // its answer ends the wait, and confirms nothing
	}
	k.send(c, packets...)
	for range topics {
		r, status := c.conn.Take(k.due(wire.PUBACK), func(r wire.Received) bool { return r.Type == wire.PUBACK || r.Type == wire.PINGRESP })
		if status != wire.Got || r.Type == wire.PINGRESP {
			return answers, status
		}
		if ack, ok := r.Packet.(wire.Ack); ok && open[ack.ID] != "" {
			answers[open[ack.ID]] = accepted
			if ack.Code >= 0x80 {
				answers[open[ack.ID]] = refused
			}
		}
	}
	return answers, wire.Got
}
