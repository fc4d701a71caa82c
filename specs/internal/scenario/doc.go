// Package scenario holds the steps that the checks of package specs are written in.
// It registers no check.
//
// A name tells what a step does when the broker does not cooperate:
//
//	Expect…    fails the check
//	Advise…    warns
//	Require…   ends it as inconclusive or unsupported
//	Await…     accuses nobody: it is set-up, or returns an Answer to judge
//	Describe…  returns what the broker chose, for an observation
//
// Reading messages (collect.go, await.go):
//
//	Collect(c, bounds...)    reads and acknowledges the check's own messages:
//	  After(pub, topic, qos)   up to a sentinel that follows the message under test
//	  Aside(pub)               up to a sentinel on a topic of its own
//	  UpTo(sentinel)           up to one that was prepared earlier
//	  AtLeast, Distinct, Including, Until
//	                           then on until enough has come, or no more does
//	CollectEach              the same for the members of a Shared Subscription
//	RetainedOn, RetainedFor  the same for a new subscription
//	RetainedBeside           the same with a control message, where retaining is a premise
//	AwaitNext, AwaitPayload  one message that the set-up needs
//
// Knowing that the broker is done with a message (barrier.go):
//
//	Barrier(b, pub, messages...)  publishes; routed and, if retained, stored, or inconclusive
//	StoreRetained(b, topics...)   Barrier for a retained message on each topic
//	RetainMany                    the same for many topics, in a Disruptive check
//	BarrierUnderTest              for checks about storing, which go on to judge
//	Observer, AwaitRouted, AwaitStored
//	                              its steps, for wills and other ways to publish
//
// Waiting for what need not come, or comes with time (waits.go); no check computes a wait:
//
//	GlanceWait, ShortWait, OptionalWait, TakeoverWait, LateWait, KeepAliveWait, Sleep, Poll
//
// Set-ups that many sections share:
//
//	ConnectNamed                      several clients in one round trip (connect.go)
//	HighestQoS, QoSUpTo, QoSFrom      the QoS levels that the broker supports (qos.go)
//	Offline, Resume, StoredSession    a Session that outlives its connection (session.go)
//	Path, Transfer                    a message live, retained, queued, retransmitted,
//	                                  as a will or shared (paths.go)
//	PacketCase, Fault                 each packet of a client with one fault (packet_cases.go)
//	Expect…Rejected                   an invalid packet ends its connection (rejection.go)
//
// Every other file is named after its subject, such as will.go or topic_alias.go.
package scenario
