package client

import "github.com/mqttcheck/mqttcheck/reference/packet"

// subscribeDefects concern the format of SUBSCRIBE and UNSUBSCRIBE. Most spoil the requests of the
// policy extras, so that the echo still works.
var subscribeDefects = []defect{{
	name: "subscribe-flags-wrong", summary: "Sends SUBSCRIBE with the flag bits 0000.",
	v5: "MQTT-3.8.1-1 MQTT-2.1.3-1", v311: "MQTT-3.8.1-1 MQTT-2.2.2-1",
	apply: withFlags(packet.SUBSCRIBE, 0),
}, {
	name: "subscribe-identifier-zero", summary: "Sends a SUBSCRIBE with the Packet Identifier 0.",
	v5: "MQTT-2.2.1-3", v311: "MQTT-2.3.1-1", needs: "extras=yes",
	apply: editExtraSubscribe(func(p *packet.Subscribe) { p.ID = 0 }),
}, {
	name: "subscribe-without-filter", summary: "Sends a SUBSCRIBE that has no Topic Filter.",
	v5: "MQTT-3.8.3-2 3.8.3-no-payload", v311: "MQTT-3.8.3-3", needs: "extras=yes",
	apply: editExtraSubscribe(func(p *packet.Subscribe) { p.Subscriptions = nil }),
}, {
	name: "filter-ill-formed", summary: "Subscribes to a filter that is not UTF-8.",
	v5: "MQTT-3.8.3-1 MQTT-1.5.4-1", v311: "MQTT-3.8.3-1 MQTT-1.5.3-1", needs: "extras=yes",
	apply: subscribeTo("extra/" + illFormed),
}, {
	name: "filter-empty", summary: "Subscribes to an empty filter.",
	v5: "MQTT-4.7.3-1", v311: "MQTT-4.7.3-1", needs: "extras=yes",
	apply: subscribeTo(""),
}, {
	name: "filter-hash-not-last", summary: "Subscribes to a filter in which # is not the last level.",
	v5: "MQTT-4.7.1-1", v311: "MQTT-4.7.1-2", needs: "extras=yes",
	apply: subscribeTo("extra/#/x"),
}, {
	name: "filter-plus-within-level", summary: "Subscribes to a filter in which + is only a part of a level.",
	v5: "MQTT-4.7.1-2", v311: "MQTT-4.7.1-3", needs: "extras=yes",
	apply: subscribeTo("extra/a+/x"),
}, {
	name: "share-name-empty", summary: "Subscribes to a Shared Subscription with an empty ShareName.",
	v5: "MQTT-4.8.2-1 4.8.2-bad-share-filter", needs: "extras=yes",
	apply: subscribeTo("$share//extra"),
}, {
	name: "share-without-filter", summary: "Subscribes to a Shared Subscription that ends after the ShareName.",
	v5: "MQTT-4.8.2-2 4.8.2-bad-share-filter", needs: "extras=yes",
	apply: subscribeTo("$share/g"),
}, {
	name: "share-with-no-local", summary: "Sets No Local on a Shared Subscription.",
	v5: "MQTT-3.8.3-4 3.8.3.1-no-local-shared", needs: "extras=yes",
	apply: editExtraSubscribe(func(p *packet.Subscribe) { p.Subscriptions[len(p.Subscriptions)-1].NoLocal = true }),
}, {
	name: "unsubscribe-flags-wrong", summary: "Sends UNSUBSCRIBE with the flag bits 0000.",
	v5: "MQTT-3.10.1-1 MQTT-2.1.3-1", v311: "MQTT-3.10.1-1 MQTT-2.2.2-1", needs: "extras=yes",
	apply: withFlags(packet.UNSUBSCRIBE, 0),
}, {
	name: "unsubscribe-filter-ill-formed", summary: "Unsubscribes from a filter that is not UTF-8.",
	v5: "MQTT-3.10.3-1 MQTT-1.5.4-1", v311: "MQTT-3.10.3-1 MQTT-1.5.3-1", needs: "extras=yes",
	apply: edit(func(p *packet.Unsubscribe) { p.Filters = append(p.Filters, "extra/"+illFormed) }),
}, {
	name: "unsubscribe-without-filter", summary: "Sends an UNSUBSCRIBE that has no Topic Filter.",
	v5: "MQTT-3.10.3-2 3.10.3-no-payload", v311: "MQTT-3.10.3-2", needs: "extras=yes",
	apply: edit(func(p *packet.Unsubscribe) { p.Filters = nil }),
}}

func editExtraSubscribe(change func(*packet.Subscribe)) injection {
	return edit(func(p *packet.Subscribe) {
		if len(p.Subscriptions) > 0 && p.Subscriptions[0].Filter != inputFilter {
			change(p)
		}
	})
}

func subscribeTo(filter string) injection {
	return editExtraSubscribe(func(p *packet.Subscribe) { p.Subscriptions[0].Filter = filter })
}
