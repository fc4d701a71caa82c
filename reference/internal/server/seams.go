package server

import "github.com/mqttcheck/mqttcheck/reference/packet"

// The kinds of seam at which a fault enters. Each does nothing when it is nil.
type (
	// When says in which cases the server deviates. It may do something else itself.
	When[A any] func(A) bool
	// When2 is When with two arguments.
	When2[A, B any] func(A, B) bool
	// When3 is When with three arguments.
	When3[A, B, C any] func(A, B, C) bool
	// When4 is When with four arguments.
	When4[A, B, C, D any] func(A, B, C, D) bool

	// Edit watches a step of the server, and may change what it is shown.
	Edit[A any] func(A)
	// Edit2 is Edit with two arguments.
	Edit2[A, B any] func(A, B)
	// Edit3 is Edit with three arguments.
	Edit3[A, B, C any] func(A, B, C)

	// Override gets the correct value and returns the one that is used.
	Override[V any] func(correct V) V
	// Override1 is Override with one more argument first.
	Override1[A, V any] func(a A, correct V) V
	// Override2 is Override with two more arguments first.
	Override2[A, B, V any] func(a A, b B, correct V) V
	// Override3 is Override with three more arguments first.
	Override3[A, B, C, V any] func(a A, b B, c C, correct V) V

	// Substitute returns the packets, if any, that are sent in the place of one.
	Substitute func(*Server, *Conn, packet.Packet) []packet.Packet
)

// For tells whether the fault applies.
func (f When[A]) For(a A) bool { return f != nil && f(a) }

// For tells whether the fault applies.
func (f When2[A, B]) For(a A, b B) bool { return f != nil && f(a, b) }

// For tells whether the fault applies.
func (f When3[A, B, C]) For(a A, b B, c C) bool { return f != nil && f(a, b, c) }

// For tells whether the fault applies.
func (f When4[A, B, C, D]) For(a A, b B, c C, d D) bool { return f != nil && f(a, b, c, d) }

// On runs the fault.
func (f Edit[A]) On(a A) {
	if f != nil {
		f(a)
	}
}

// On runs the fault.
func (f Edit2[A, B]) On(a A, b B) {
	if f != nil {
		f(a, b)
	}
}

// On runs the fault.
func (f Edit3[A, B, C]) On(a A, b B, c C) {
	if f != nil {
		f(a, b, c)
	}
}

// Instead runs the fault in the place of a step, and reports whether there is one.
func (f Edit2[A, B]) Instead(a A, b B) bool {
	f.On(a, b)
	return f != nil
}

// Instead runs the fault in the place of a step, and reports whether there is one.
func (f Edit3[A, B, C]) Instead(a A, b B, c C) bool {
	f.On(a, b, c)
	return f != nil
}

// Of returns the value to use.
func (f Override[V]) Of(correct V) V {
	if f == nil {
		return correct
	}
	return f(correct)
}

// Of returns the value to use.
func (f Override1[A, V]) Of(a A, correct V) V {
	if f == nil {
		return correct
	}
	return f(a, correct)
}

// Of returns the value to use.
func (f Override2[A, B, V]) Of(a A, b B, correct V) V {
	if f == nil {
		return correct
	}
	return f(a, b, correct)
}

// Of returns the value to use.
func (f Override3[A, B, C, V]) Of(a A, b B, c C, correct V) V {
	if f == nil {
		return correct
	}
	return f(a, b, c, correct)
}

// Of returns the packets to send.
func (f Substitute) Of(s *Server, c *Conn, p packet.Packet) []packet.Packet {
	if f == nil {
		return []packet.Packet{p}
	}
	return f(s, c, p)
}
