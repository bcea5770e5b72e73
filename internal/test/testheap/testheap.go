// Package testheap measures the memory that a test's process keeps.
package testheap

import "runtime"

// Retained returns the statistics of memory without garbage, and without the spare items of a [sync.Pool]. Pools of buffers
// grow by megabytes when the machine is busy, and give up their items only at the second collection.
func Retained() runtime.MemStats {
	runtime.GC()
	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return stats
}
