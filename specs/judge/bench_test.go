package judge

import (
	"fmt"
	"testing"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// BenchmarkJudge shows that the time for each step does not grow with the history.
func BenchmarkJudge(b *testing.B) {
	shapes := map[string]func(s *stage, sub, pub client, i int){
		"messages": func(_ *stage, sub, pub client, i int) {
			m := on(fmt.Sprint("t/", i), msg(fmt.Sprint(i), 2))
			pub.publish(m)
			sub.deliver(m)
		},
		"subscriptions": func(_ *stage, sub, pub client, i int) {
			m := retained(msg(fmt.Sprint(i), 1))
			pub.publish(m)
			sub.subscribe(topic, 1).deliver(m).unsubscribe(topic)
		},
		"sessions": func(s *stage, _, pub client, i int) {
			sub := s.connect("c4").subscribe(topic, 1)
			pub.publish(msg(fmt.Sprint(i), 1))
			sub.deliver(msg(fmt.Sprint(i), 1)).leave()
		},
		"connections": func(s *stage, _, pub client, i int) {
			pub.publish(msg(fmt.Sprint(i), 1))
			s.resume("c3").subscribe(topic, 1).get(numbered(s.id(), msg(fmt.Sprint(i), 1))).cut()
		},
	}
	for name, round := range shapes {
		for _, rounds := range []int{100, 1000, 10000} {
			b.Run(fmt.Sprint(name, "/", rounds), func(b *testing.B) {
				s := &stage{version: wire.V5}
				sub, pub := s.connect("c1").subscribe("t/+", 2), s.connect("c2")
				s.connect("c3", persistent).cut()
				for i := range rounds {
					round(s, sub, pub, i)
				}
				for b.Loop() {
					Judge(s.history, profile)
				}
				b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*len(s.history.Steps)), "ns/step")
			})
		}
	}
}
