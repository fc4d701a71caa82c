package soak

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"io"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// benchmarked returns the default test for the broker of -url, or the reference broker.
func benchmarked(b *testing.B, d time.Duration) Config {
	c := config(serve(b, network.System, reference.Options{}), 0)
	c.Target.URL, c.Target.RunID = cmp.Or(*brokerURL, c.Target.URL), fmt.Sprint(time.Now().UnixMicro()%1e6)
	c.Clients, c.Duration, c.FaultEvery = 48, d, 0
	return c
}

// BenchmarkRate holds the default test, faults included, against bare clients that have the same
// topics, subscriptions and QoS, and that neither number nor check anything.
func BenchmarkRate(b *testing.B) {
	const round = 3 * time.Second
	var soaked, bared, rounds float64
	for b.Loop() {
		c := benchmarked(b, round)
		bared += float64(bare(b, c))
		for _, in := range soak(b, c).Campaign.Timeline {
			soaked += float64(in.Acknowledged)
		}
		rounds++
	}
	b.ReportMetric(soaked/rounds/round.Seconds(), "soak-messages/s")
	b.ReportMetric(bared/rounds/round.Seconds(), "bare-messages/s")
	b.ReportMetric(soaked/bared, "ratio")
}

// bare returns how many messages reach all subscriptions in the time of a test. Its publishers
// keep a window of messages in flight, and wait only for the backlog of 1000 that brokers allow.
func bare(b *testing.B, c Config) int64 {
	ctx, cancel := context.WithTimeout(b.Context(), c.Duration)
	defer cancel()
	var all sync.WaitGroup
	shapes := shapesFor(c.Clients, true)
	delivered := make([]atomic.Int64, len(shapes))
	for n, s := range shapes {
		topic, audiences := fmt.Sprintf("mqttcheck/%s/bare-%d", c.Target.RunID, n), int64(s.plain+len(s.groups))
		var filters []string
		for range s.plain {
			filters = append(filters, topic)
		}
		for i, members := range s.groups {
			for range members {
				filters = append(filters, fmt.Sprintf("$share/g%d/%s", i, topic))
			}
		}
		for _, filter := range filters {
			client := dialBare(ctx, b, c.Target.Address(), wire.Subscribe{ID: 1, Subscriptions: []wire.Subscription{{Filter: filter, QoS: 2}}})
			all.Go(func() {
				client.each(func(first byte, body []byte) {
					if wire.Type(first>>4) == wire.PUBREL {
						client.ack(wire.PUBCOMP<<4, body)
					} else if wire.Type(first>>4) == wire.PUBLISH {
						client.ack((wire.PUBACK+wire.Type(first>>2&1))<<4, body[2+len(topic):])
						delivered[n].Add(1)
					}
				})
			})
		}
		var sent atomic.Int64
		for range s.publishers {
			client := dialBare(ctx, b, c.Target.Address())
			p := wire.Publish{Topic: topic, Payload: strings.Repeat("x", 45)}
			publish := func() {
				for sent.Load()-delivered[n].Load()/audiences > 900 && client.out.Flush() == nil && pause(ctx, time.Millisecond) {
				}
				sent.Add(1)
				p.ID = p.ID%65535 + 1
				p.QoS = 1 + byte(p.ID%2)
				_, _ = client.out.Write(p.Append(client.out.AvailableBuffer(), wire.V5))
			}
			all.Go(func() {
				for range maxWindow {
					publish()
				}
				client.each(func(first byte, body []byte) {
					if wire.Type(first>>4) == wire.PUBREC {
						client.ack(wire.PUBREL<<4|2, body)
					} else {
						publish()
					}
				})
			})
		}
	}
	all.Wait()
	var total int64
	for n, s := range shapes {
		total += delivered[n].Load() / int64(s.plain+len(s.groups))
	}
	return total
}

type bareClient struct {
	in  *bufio.Reader
	out *bufio.Writer
}

// dialBare connects until ctx ends, and reads the answers to CONNECT and some requests.
func dialBare(ctx context.Context, b *testing.B, a wire.Address, requests ...wire.Packet) bareClient {
	nc, err := wire.Open(b.Context(), a)
	if err != nil {
		b.Fatal(err)
	}
	context.AfterFunc(ctx, func() { _ = nc.Close() })
	c := bareClient{bufio.NewReader(nc), bufio.NewWriter(nc)}
	for _, p := range append([]wire.Packet{wire.Connect{CleanStart: true}}, requests...) {
		_, _ = c.out.Write(p.Append(nil, wire.V5))
		if _, _, err := c.next(); err != nil {
			b.Fatal(err)
		}
	}
	return c
}

// next returns a packet, which is valid until the next call.
func (c bareClient) next() (first byte, body []byte, err error) {
	if c.in.Buffered() == 0 {
		_ = c.out.Flush() // reading fails too
	}
	head, err := c.in.Peek(2)
	if err == nil && head[1] >= 0x80 {
		head, err = c.in.Peek(3)
	}
	size, _ := wire.FrameSize(head)
	raw, short := c.in.Peek(size)
	if err != nil || short != nil {
		return 0, nil, io.ErrUnexpectedEOF
	}
	_, _ = c.in.Discard(size)
	return raw[0], raw[len(head):], nil
}

func (c bareClient) each(handle func(first byte, body []byte)) {
	for first, body, err := c.next(); err == nil; first, body, err = c.next() {
		handle(first, body)
	}
}

func (c bareClient) ack(first wire.Type, id []byte) {
	_, _ = c.out.Write([]byte{byte(first), 2, id[0], id[1]})
}

// BenchmarkMemory reports the live heap after a tenth of -for and at its
// end. With -url the broker is not part of it.
func BenchmarkMemory(b *testing.B) {
	d := *duration
	for b.Loop() {
		c := benchmarked(b, d)
		var early, late runtime.MemStats
		c.Progress = func(p Progress) {
			if p.Elapsed >= d/10 && early.Sys == 0 {
				runtime.GC()
				runtime.ReadMemStats(&early)
			} else if p.Elapsed >= d-2*time.Second && late.Sys == 0 {
				runtime.GC()
				runtime.ReadMemStats(&late)
			}
		}
		soak(b, c)
		b.ReportMetric(float64(early.HeapAlloc)/1e6, "early-MB")
		b.ReportMetric(float64(late.HeapAlloc)/1e6, "late-MB")
		b.ReportMetric(float64(late.Sys)/1e6, "reserved-MB")
	}
}
