package waitlock_test

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/waitlock"
)

// Each holder keeps the lock for a second. With a sync.RWMutex the clock would never move.
func TestReadersShareTheLockAndAWaitingWriterGoesFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var m waitlock.Mutex
		var all sync.WaitGroup
		start, got := time.Now(), [4]time.Duration{}
		for i, lock := range []sync.Locker{m.RLocker(), m.RLocker(), &m, m.RLocker()} {
			all.Go(func() {
				lock.Lock()
				defer lock.Unlock()
				got[i] = time.Since(start)
				time.Sleep(time.Second)
			})
			synctest.Wait()
		}
		if m.TryLock() {
			t.Error("TryLock takes a lock that is held")
		}
		all.Wait()

		if want := [4]time.Duration{0, 0, time.Second, 2 * time.Second}; got != want || !m.TryLock() {
			t.Errorf("locked after %v, want %v and then a free lock", got, want)
		}
	})
}

func TestOnceReturnsWhenTheFirstCallHas(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var once waitlock.Once
		start := time.Now()
		go once.Do(func() { time.Sleep(time.Second) })
		synctest.Wait()

		once.Do(func() { t.Error("it is called twice") })

		if took := time.Since(start); took != time.Second {
			t.Errorf("the second call returns after %v", took)
		}
	})
}
