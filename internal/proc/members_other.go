//go:build unix && !linux

package proc

// onlyZombies is false: on these systems init reaps orphans.
func onlyZombies(int) bool { return false }
