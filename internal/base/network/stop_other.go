//go:build !linux

package network

// stopListening does nothing: only Linux can shut a listening socket down.
func stopListening(uintptr) {}
