// This file is added to each mutated package. MQTTCHECK_MUTANT is the number of the mutant
// that is active. MQTTCHECK_REACHED names a file that gets the number of each mutant whose code
// has run; of a boundary, only if both sides were equal.
package mutated

import (
	"cmp"
	"fmt"
	"os"
	"runtime/metrics"
	"strconv"
	"sync"
	"time"
)

var (
	mutantActive  = -1
	mutantLog     = os.Getenv("MQTTCHECK_REACHED")
	mutantReached sync.Map
	mutantWatch   sync.Once
)

func init() {
	if n, err := strconv.Atoi(os.Getenv("MQTTCHECK_MUTANT")); err == nil {
		mutantActive = n
	}
}

func mutantOn(n int) bool {
	if mutantLog != "" {
		if _, known := mutantReached.LoadOrStore(n, true); !known {
			f, err := os.OpenFile(mutantLog, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
			if err != nil {
				panic(err)
			}
			fmt.Fprintln(f, n)
			f.Close()
		}
	}
	if n == mutantActive {
		mutantWatch.Do(func() { go mutantLimitMemory() })
	}
	return n == mutantActive
}

// mutantLimitMemory ends a mutant that allocates without end, before the machine does.
func mutantLimitMemory() {
	heap := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}
	for range time.Tick(100 * time.Millisecond) {
		if metrics.Read(heap); heap[0].Value.Uint64() > 2<<30 {
			panic("the mutant is out of memory")
		}
	}
}

func mutantNot(n int, b bool) bool { return b != mutantOn(n) }

func mutantLess[T cmp.Ordered](n int, a, b T) bool    { return a < b || a == b && mutantOn(n) }
func mutantAtMost[T cmp.Ordered](n int, a, b T) bool  { return a < b || a == b && !mutantOn(n) }
func mutantMore[T cmp.Ordered](n int, a, b T) bool    { return mutantLess(n, b, a) }
func mutantAtLeast[T cmp.Ordered](n int, a, b T) bool { return mutantAtMost(n, b, a) }

func mutantAnd(n int, a bool, b func() bool) bool {
	if mutantOn(n) {
		return a || b()
	}
	return a && b()
}

func mutantOr(n int, a bool, b func() bool) bool {
	if mutantOn(n) {
		return a && b()
	}
	return a || b()
}

func mutantPlusOne[T ~int | ~int32 | ~int64 | ~uint | ~uint8 | ~uint16 | ~uint32 | ~uint64 | ~float64](n int, v T) T {
	if mutantOn(n) {
		return v + 1
	}
	return v
}
