// Package waitlock has locks that may be held while time passes. In virtual time
// (testing/synctest) a goroutine that waits for a sync.Mutex stops the clock, so a holder that
// waits for a packet or a timer would never go on. Waiting for these locks lets the clock run.
package waitlock

import "sync"

// A Mutex is used like a [sync.RWMutex]. A waiting writer keeps new readers out.
type Mutex struct {
	mu      sync.Mutex
	changed sync.Cond
	readers int
	writers int // waiting or holding
	held    bool
}

// Lock locks m for writing.
func (m *Mutex) Lock() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.writers++
	for m.held || m.readers > 0 {
		m.wait()
	}
	m.held = true
}

// TryLock locks m for writing if that needs no wait, and tells whether it did.
func (m *Mutex) TryLock() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.writers > 0 || m.readers > 0 {
		return false
	}
	m.writers, m.held = 1, true
	return true
}

// Unlock undoes Lock.
func (m *Mutex) Unlock() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.writers--
	m.held = false
	m.changed.Broadcast()
}

// RLock locks m for reading.
func (m *Mutex) RLock() {
	m.mu.Lock()
	defer m.mu.Unlock()
	for m.writers > 0 {
		m.wait()
	}
	m.readers++
}

// RUnlock undoes RLock.
func (m *Mutex) RUnlock() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.readers--
	m.changed.Broadcast()
}

// RLocker returns a Locker that locks m for reading.
func (m *Mutex) RLocker() sync.Locker { return (*reader)(m) }

type reader Mutex

func (r *reader) Lock()   { (*Mutex)(r).RLock() }
func (r *reader) Unlock() { (*Mutex)(r).RUnlock() }

func (m *Mutex) wait() {
	if m.changed.L == nil {
		m.changed.L = &m.mu
	}
	m.changed.Wait()
}

// A Once is used like a [sync.Once].
type Once struct {
	mu   Mutex
	done bool
}

// Do calls f if it is the first call, and returns when the first call has.
func (o *Once) Do(f func()) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !o.done {
		o.done = true
		f()
	}
}
