package proc

import (
	"math"
	"os"
	"runtime/debug"
)

// Budget returns the bytes that this process can plan with: the least of the machine's memory, the limits of its control groups,
// and GOMEMLIMIT. If none is known, it is math.MaxInt64.
func Budget() int64 {
	budget := int64(math.MaxInt64)
	if os.Getenv("GOMEMLIMIT") != "" {
		budget = debug.SetMemoryLimit(-1)
	}
	if m, err := ReadMemory(); err == nil {
		budget = int64(min(m.Total, uint64(budget)))
	}
	return budget
}

// LimitHeap has Go collect garbage before it takes more than four fifths of the budget, unless GOMEMLIMIT is set. The rest is for
// what the kernel charges to a server: the buffers of its TCP connections, and files that are not written yet.
func LimitHeap() {
	if os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(Budget() / 5 * 4)
	}
}
