package model

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/transcript"
	"github.com/mqttcheck/mqttcheck/internal/verdict/profile"
)

// Measured are the features and limits of a broker that decide which messages it owes.
type Measured = profile.Measured

// Profile is what is known of a broker, and counts the implementation-defined behaviour that
// it has shown. It is safe for concurrent use.
type Profile struct {
	// Measured must not change once the profile is in use.
	Measured Measured

	mu   sync.Mutex
	seen map[string]map[string]int
	// dropped are the messages that it does not pass on.
	dropped map[dropped]bool
}

// observe notes what overlapping subscriptions have brought. On nil it does nothing.
func (p *Profile) observe(log *play.Log, prefix string) {
	if p == nil {
		return
	}
	for _, c := range read(log).Conns {
		copies := map[*transcript.Content]int{}
		for _, d := range c.Deliveries {
			if d.Repeat || len(d.Messages) != 1 || d.At > c.Session.Doubt || !strings.HasPrefix(d.Topic.Name, prefix+"/") {
				continue
			}
			m := d.Messages[0]
			if subs, _ := transcript.During(d.Topic.Filters(c.Session), m.At, d.At); len(subs) < 2 {
				continue
			}
			switch copies[d.Content]++; {
			case copies[d.Content] == 1:
				p.saw("messages that several subscriptions of a Session match", "seen")
			case copies[d.Content] == 2 && !m.Packet.Retain && d.Packet.QoS != 1:
				p.saw("copies for overlapping subscriptions", "several")
			}
		}
	}
}

// saw notes a value of a freedom.
func (p *Profile) saw(freedom, value string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.seen == nil {
		p.seen = map[string]map[string]int{}
	}
	if p.seen[freedom] == nil {
		p.seen[freedom] = map[string]int{}
	}
	p.seen[freedom][value]++
}

// Lines describes what the broker was seen to do, a line for each freedom.
func (p *Profile) Lines() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	var list []string
	for _, freedom := range slices.Sorted(maps.Keys(p.seen)) {
		var values []string
		for _, v := range slices.Sorted(maps.Keys(p.seen[freedom])) {
			values = append(values, fmt.Sprintf("%s (%d)", v, p.seen[freedom][v]))
		}
		list = append(list, freedom+": "+strings.Join(values, ", "))
	}
	return list
}
