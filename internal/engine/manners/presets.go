package manners

import (
	"maps"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/guard"
	"github.com/mqttcheck/mqttcheck/internal/permit"
)

// A preset is what the documentation of a hosted broker says of its limits. docs/safety.md
// names the pages. The load stays below the documented one, since it is shared with the
// account's other clients.
type preset struct {
	load    permit.Size
	gap     time.Duration
	settle  time.Duration
	service guard.Service
}

var presets = map[string]preset{
	"aws-iot-core": {
		load: permit.Size{Rate: 200}, // of 500; subscriptions have the same limit
		gap:  time.Second,
		// A subscription may take effect after its SUBACK. How much later is not documented.
		settle: 250 * time.Millisecond,
		service: guard.Service{
			PacketBytes: 128 << 10, ClientIDBytes: 128, TopicBytes: 256, TopicLevels: 8,
			PropertyBytes: 8 << 10, UserBytes: 8 << 10, RetainGap: time.Second,
			FiltersPerPacket: 8, Filters: 50, Messages: 100,
			NoQoS2: true, NoDollarTopics: true,
		},
	},
	"azure-event-grid": {
		// Of 100 Sessions for one authentication name, offline ones included, and of 200 a
		// second; SUBSCRIBE has the same limit.
		load: permit.Size{Connections: 50, Rate: 100},
		gap:  time.Second,
		service: guard.Service{
			PacketBytes: 512 << 10, TopicBytes: 256, TopicLevels: 15, PropertyBytes: 256, UserBytes: 32 << 10,
			KeepAlive: 1160, WillDelay: 300,
			FiltersPerPacket: 10, Filters: 50, Subscribings: 5, Messages: 100,
			NoQoS2: true, NoUserProperties: true, NoFailureInAcks: true,
		},
	},
	"hivemq-cloud": {
		load: permit.Size{Connections: 50}, // of 100 in the free plan, offline Sessions included
	},
}

// Presets returns the names of the presets.
func Presets() []string { return slices.Sorted(maps.Keys(presets)) }
