package generate

import (
	"bytes"
	"flag"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
)

var cases = flag.Uint64("cases", 3000, "how many test cases TestConversationsAreReadBack generates")

// TestConversationsAreReadBack_Integration: the text of each conversation is read as the same
// steps. FuzzParse of fuzz/script holds it of what people may write.
func TestConversationsAreReadBack_Integration(t *testing.T) {
	tier.Integration(t)
	g := New(everything(11))
	var next, steps, size atomic.Uint64
	var workers sync.WaitGroup
	for range runtime.GOMAXPROCS(0) {
		workers.Go(func() {
			for n := next.Add(1) - 1; n < *cases && !t.Failed(); n = next.Add(1) - 1 {
				s := g.Case(n).Script
				steps.Add(uint64(len(s)))
				text := s.Append(nil)
				size.Add(uint64(len(text)))
				again, err := script.Parse(bytes.NewReader(text))
				if at := differs(s, again); err != nil || at >= 0 {
					t.Errorf("conversation %d: step %d of %d is read as another: %v\n%s", n, at+1, len(s), err, text)
				}
				again, err = script.ParseText(s.Text())
				if at := differs(s, again); err != nil || at >= 0 {
					t.Errorf("conversation %d: step %d of %d is read as another: %v\n%s", n, at+1, len(s), err, s.Text())
				}
			}
		})
	}
	workers.Wait()
	t.Logf("%d conversations, %d steps, %d bytes of text", *cases, steps.Load(), size.Load())
}

// differs returns the first step in which two scripts differ, -1 for none.
func differs(one, other script.Script) int {
	for i := range max(len(one), len(other)) {
		if i >= len(one) || i >= len(other) || !one[i].Equal(other[i]) {
			return i
		}
	}
	return -1
}
