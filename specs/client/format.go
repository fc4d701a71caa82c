package client

import (
	. "github.com/onsi/ginkgo/v2"

	"github.com/mqttcheck/mqttcheck/internal/engine/testserver"
	judge "github.com/mqttcheck/mqttcheck/internal/verdict/clientjudge"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

func firstConnection(c suite) {
	It("begins its first connection with CONNECT", c.id(testserver.FirstCheck), c.cites(judge.ConnectFirst),
		c.play((*server).Measure))
}

// formats only makes the client send each type of packet. The judge validates them in every check.
func formats(c suite) {
	It("sends a well-formed CONNECT", c.id("3.1/connect-format"),
		c.watches(
			judge.ProtocolName, judge.NoWillNoQoS, judge.NoWillNoRetain, judge.WillQoS, judge.PasswordWithUser,
			judge.CleanWithoutID, judge.PayloadFields, judge.HasClientID, judge.HasWill, judge.HasUserName,
			judge.HasPassword, judge.LacksUserName, judge.LacksPassword, judge.ClientIDString, judge.WillTopicString,
			judge.UserNameString,
		),
		c.play(func(s *server) { s.Connect() }))

	It("sends well-formed SUBSCRIBE and UNSUBSCRIBE packets", c.id("3.8/subscribe-format"),
		c.watches(
			judge.FlagRules[wire.SUBSCRIBE], judge.FlagRules[wire.UNSUBSCRIBE], judge.SubscribeString,
			judge.UnsubscribeString, judge.SubscribeNotEmpty, judge.UnsubscribeNotEmpty, judge.MultiLevelLast,
			judge.SingleLevelAlone, judge.HasShareName, judge.PlainShareName, judge.NoLocalNotShared,
		),
		c.play(func(s *server) { s.Connect() }))

	It("sends well-formed PUBLISH packets and acknowledgements", c.id("3.3/publish-format"),
		c.watches(
			judge.ReservedFlags, judge.FlagRules[wire.PUBREL], judge.ShortestForm, judge.PropertyLength, judge.NonZeroID,
			judge.WellFormedUTF8, judge.NoNUL, judge.NoNULInTopic, judge.StringPair, judge.TopicNotEmpty,
			judge.NoWildcardInName, judge.NoWildcardInPublish, judge.TopicNameString, judge.NoQoS3, judge.NoDupAtQoS0,
			judge.NoIDAtQoS0, judge.ResponseTopicString, judge.ContentTypeString, judge.NoWildcardInResponse,
			judge.NoSubscriptionIDInSent, judge.MatchingID, judge.NoAuth,
		),
		c.watches(
			judge.CodeRules[wire.PUBACK], judge.CodeRules[wire.PUBREC], judge.CodeRules[wire.PUBREL],
			judge.CodeRules[wire.PUBCOMP],
		),
		c.play(func(s *server) {
			s.Connect()
			for qos := byte(0); s.Profile.Subscribes && qos <= s.Profile.Granted; qos++ {
				s.Offer(qos, 1)
			}
			if !s.Profile.Echoes {
				s.Await(event{}, s.Timeout, testserver.Is(wire.PUBLISH))
			}
		}))

	It("ends a connection properly if it sends DISCONNECT", c.id("3.14/own-disconnect"),
		c.watches(judge.SilentAfterEnd, judge.ClosesAfterEnd, judge.CodeRules[wire.DISCONNECT]), provoking,
		c.play(func(s *server) {
			s.Connect()
			if s.Watch(s.Timeout / 2); s.Connected() && c.v5() {
				s.SendInvalid(withQoS3(s)) // which a client should answer with DISCONNECT
				s.Watch(s.Timeout)
			}
		}))

	It("offers the subprotocol mqtt and sends binary frames", c.id("6/websocket-handshake"),
		c.cites(judge.OffersMQTT), c.watches(judge.BinaryFrames), needs(testserver.NeedsWebSocket),
		c.play(func(s *server) { s.Connect() }))
}
