//go:build !linux

package proc

// AdoptOrphans does nothing here: App.Stop ends the process group or job alone.
func AdoptOrphans() {}

func killOrphans() {}
