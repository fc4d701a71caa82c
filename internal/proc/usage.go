package proc

import "time"

// Usage is what a process and its children take.
type Usage struct {
	Memory      int64 // bytes of their own, resident
	Descriptors int
	Threads     int
	CPU         time.Duration // since they began
	// Sanitized tells that a process has the address space that a sanitizer reserves.
	Sanitized bool
	// Wanted is, for each thread that lives, its processor time with the time for
	// which it was ready and had to wait for a processor.
	Wanted map[string]time.Duration
}

// Busiest is for how long the one thread that was ready most was so since an earlier
// moment. On a busy machine many threads wait for a processor, each a little.
func (u Usage) Busiest(since Usage) time.Duration {
	var most time.Duration
	for thread, wanted := range u.Wanted {
		most = max(most, wanted-since.Wanted[thread])
	}
	return most
}

// LastOutput returns what the process has written since it was last started.
func (p *Process) LastOutput() string { return p.current().output.String() }
