package play

import (
	"strconv"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/fields"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// inbox has the packets of a connection as patterns see them. It indexes them, so that a wait takes no longer
// at the end of a long script than at its beginning.
type inbox struct {
	packets []entry
	// index has the packets with each key, in their order. A wait cuts off those at the front that are taken.
	index map[key][]int
	// first has the first packet with each payload.
	first map[string]int
}

type entry struct {
	fields.Packet
	event wire.EventID
	taken bool // by a wait
}

// key is a packet type, with one field or with none.
type key struct {
	kind wire.Type
	fields.Field
}

// indexed are the fields that have keys, the most selective first.
var indexed = []string{"payload", "id", "topic"}

func (in *inbox) add(r wire.Received) {
	if in.index == nil {
		in.index = map[key][]int{}
		in.first = map[string]int{}
	}
	p, at := fields.Received(r), len(in.packets)
	in.packets = append(in.packets, entry{Packet: p, event: r.Event})
	in.index[key{kind: p.Type}] = append(in.index[key{kind: p.Type}], at)
	for _, name := range indexed {
		if k := (key{p.Type, fields.Field{Name: name, Value: p.Fields.Get(name)}}); p.Fields.Has(name) {
			in.index[k] = append(in.index[k], at)
		}
	}
	if _, seen := in.first[p.Payload()]; !seen {
		in.first[p.Payload()] = at
	}
}

// candidates returns packets among which are all that match a pattern and are not taken.
func (in *inbox) candidates(want fields.Pattern) []int {
	k := key{kind: want.Type}
	for _, name := range indexed {
		if want.Fields.Has(name) {
			k.Field = fields.Field{Name: name, Value: want.Fields.Get(name)}
			break
		}
	}
	for len(in.index[k]) > 0 && in.packets[in.index[k][0]].taken {
		in.index[k] = in.index[k][1:]
	}
	return in.index[k]
}

// take takes the first packets that match, if there are enough that are not taken.
func (in *inbox) take(want fields.Pattern) (last wire.EventID, met bool) {
	after, arrived := in.first[want.After]
	if want.After == "" {
		after = -1
	} else if !arrived {
		return 0, false
	}
	var found []int
	for _, i := range in.candidates(want) {
		if i > after && !in.packets[i].taken && want.Matches(in.packets[i].Packet) {
			found = append(found, i)
		}
		if len(found) == want.Count() {
			for _, i := range found {
				in.packets[i].taken = true
			}
			return in.packets[i].event, true
		}
	}
	return 0, false
}

// takeLatest takes the latest packet with a type and a Packet Identifier, unless a wait has. It returns its event, or 0.
func (in *inbox) takeLatest(kind wire.Type, id uint16) wire.EventID {
	list := in.index[key{kind, fields.Field{Name: "id", Value: strconv.Itoa(int(id))}}]
	if len(list) == 0 {
		return 0
	}
	latest := &in.packets[list[len(list)-1]]
	latest.taken = true
	return latest.event
}
