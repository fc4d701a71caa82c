package client

import "github.com/mqttcheck/mqttcheck/reference/packet"

// The Connect Flags, and their place after the protocol name and level.
const (
	connectFlagsAt = 7

	willFlag       = 0x04
	willQoS1Flag   = 0x08
	willRetainFlag = 0x20
	passwordFlag   = 0x40
	userNameFlag   = 0x80
)

func flipConnectFlag(flag byte) injection {
	return reframe(packet.CONNECT, func(fr *frame) { fr.body[connectFlagsAt] ^= flag })
}

func editWill(change func(*packet.Will)) injection {
	return edit(func(p *packet.Connect) {
		if p.Will != nil {
			change(p.Will)
		}
	})
}

// connectDefects concern the format of CONNECT.
var connectDefects = []defect{{
	name: "ping-before-connect", summary: "Sends PINGREQ before CONNECT.",
	v5: "MQTT-3.1.0-1", v311: "MQTT-3.1.0-1",
	apply: func(f *faults) { f.opened.add(func(c *connection) { c.send(&packet.Pingreq{}) }) },
}, {
	name: "reconnect-without-connect", summary: "Sends PINGREQ before CONNECT when it reconnects.",
	v5: "MQTT-3.1.0-1", v311: "MQTT-3.1.0-1",
	apply: onReconnect(func(c *connection) { c.send(&packet.Pingreq{}) }),
}, {
	name: "protocol-name-wrong", summary: "Writes the protocol name in lower case.",
	v5:    "MQTT-3.1.2-1",
	apply: edit(func(p *packet.Connect) { p.ProtocolName = "mqtt" }),
}, {
	name: "will-flag-without-will", summary: "Sets the Will Flag and sends no will.",
	v5: "MQTT-3.1.2-9", v311: "MQTT-3.1.2-9", needs: "will=no credentials=none",
	apply: flipConnectFlag(willFlag),
}, {
	name: "will-qos-without-will", summary: "Sets Will QoS 1 without the Will Flag.",
	v5: "MQTT-3.1.2-11", v311: "MQTT-3.1.2-13 MQTT-3.1.2-11", needs: "will=no",
	apply: flipConnectFlag(willQoS1Flag),
}, {
	name: "will-retain-without-will", summary: "Sets Will Retain without the Will Flag.",
	v5: "MQTT-3.1.2-13", v311: "MQTT-3.1.2-15 MQTT-3.1.2-11", needs: "will=no",
	apply: flipConnectFlag(willRetainFlag),
}, {
	name: "will-qos-3", summary: "Sends a will with QoS 3.",
	v5: "MQTT-3.1.2-12 3.1.2.6-will-qos-3", v311: "MQTT-3.1.2-14", needs: "will=yes",
	apply: editWill(func(w *packet.Will) { w.QoS = 3 }),
}, {
	name: "user-name-without-flag", summary: "Sends a User Name without the User Name Flag.",
	v5: "MQTT-3.1.2-16", v311: "MQTT-3.1.2-18", needs: "credentials=user-name",
	apply: flipConnectFlag(userNameFlag),
}, {
	name: "user-name-flag-alone", summary: "Sets the User Name Flag and sends no User Name.",
	v5: "MQTT-3.1.2-17", v311: "MQTT-3.1.2-19", needs: "credentials=none",
	apply: flipConnectFlag(userNameFlag),
}, {
	name: "password-without-flag", summary: "Sends a Password without the Password Flag.",
	v5: "MQTT-3.1.2-18", v311: "MQTT-3.1.2-20", needs: "credentials=user-name-and-password",
	apply: flipConnectFlag(passwordFlag),
}, {
	name: "password-flag-alone", summary: "Sets the Password Flag and sends no Password.",
	v5: "MQTT-3.1.2-19", v311: "MQTT-3.1.2-21", needs: "credentials=user-name",
	apply: flipConnectFlag(passwordFlag),
}, {
	name: "password-without-user-name", summary: "Sends a Password and no User Name.",
	v311: "MQTT-3.1.2-22", needs: "credentials=user-name-and-password",
	apply: edit(func(p *packet.Connect) { p.Username = nil }),
}, {
	name:    "password-before-user-name",
	summary: "Sends the binary Password before the User Name, so that the server reads an ill-formed User Name.",
	v5:      "MQTT-3.1.3-12 MQTT-1.5.4-1 MQTT-3.1.3-1", v311: "MQTT-3.1.3-11 MQTT-1.5.3-1 MQTT-3.1.3-1",
	needs: "credentials=user-name-and-password",
	apply: edit(func(p *packet.Connect) {
		p.Username, p.Password = ptr(string(p.Password)), []byte(valueOr(p.Username, ""))
	}),
}, {
	name: "connect-with-surplus-bytes", summary: "Goes on after the last field of CONNECT.",
	v5: "MQTT-3.1.3-1", v311: "MQTT-3.1.3-1",
	apply: reframe(packet.CONNECT, func(fr *frame) { fr.body = append(fr.body, 0) }),
}, {
	name: "client-id-missing", summary: "Ends CONNECT before the Client Identifier.",
	v5: "MQTT-3.1.3-3 MQTT-3.1.3-1", v311: "MQTT-3.1.3-3 MQTT-3.1.3-1", needs: "will=no credentials=none",
	apply: all(
		edit(func(p *packet.Connect) { p.ClientID = "" }),
		reframe(packet.CONNECT, func(fr *frame) { fr.body = fr.body[:len(fr.body)-2] }),
	),
}, {
	name: "client-id-ill-formed", summary: "Sends a Client Identifier that is not UTF-8.",
	v5: "MQTT-3.1.3-4 MQTT-1.5.4-1", v311: "MQTT-3.1.3-4 MQTT-1.5.3-1", needs: "client-id=own",
	apply: edit(func(p *packet.Connect) { p.ClientID += illFormed }),
}, {
	name: "client-id-empty-persistent", summary: "Sends an empty Client Identifier with CleanSession 0.",
	v311: "MQTT-3.1.3-7", needs: "session=persistent",
	apply: edit(func(p *packet.Connect) { p.ClientID = "" }),
}, {
	name: "will-topic-ill-formed", summary: "Sends a Will Topic that is not UTF-8.",
	v5: "MQTT-3.1.3-11 MQTT-1.5.4-1", v311: "MQTT-3.1.3-10 MQTT-1.5.3-1", needs: "will=yes",
	apply: editWill(func(w *packet.Will) { w.Topic += illFormed }),
}, {
	name: "user-name-ill-formed", summary: "Sends a User Name that is not UTF-8.",
	v5: "MQTT-3.1.3-12 MQTT-1.5.4-1", v311: "MQTT-3.1.3-11 MQTT-1.5.3-1",
	apply: edit(func(p *packet.Connect) { p.Username = ptr("echo" + illFormed) }),
}}
