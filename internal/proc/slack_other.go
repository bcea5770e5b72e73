//go:build !linux

package proc

// RelaxTimers does nothing outside Linux.
func RelaxTimers() {}
