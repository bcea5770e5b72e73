package proc

import (
	"math"
	"os"
	"runtime/debug"
	"strconv"
)

// ShareVariable names the environment variable in which a supervisor gives a process its share of the memory, in bytes.
// The share includes the children of the process.
const ShareVariable = "MOQMESH_MEMORY_SHARE"

// ReadOwnMemory is [ReadMemory] with a Total of at most this process's share, if it has been given one.
func ReadOwnMemory() (Memory, error) {
	m, err := ReadMemory()
	if share, ok := readShare(); ok && err == nil {
		m.Total = min(m.Total, uint64(share))
	}
	return m, err
}

func readShare() (bytes int64, ok bool) {
	bytes, err := strconv.ParseInt(os.Getenv(ShareVariable), 10, 64)
	return bytes, err == nil && bytes > 0
}

// Budget returns the bytes that this process can plan with: the least of the machine's memory, the limits of its control groups,
// its share (see [ShareVariable]), and GOMEMLIMIT. If none is known, it is math.MaxInt64.
func Budget() int64 {
	budget := int64(math.MaxInt64)
	if os.Getenv("GOMEMLIMIT") != "" {
		budget = debug.SetMemoryLimit(-1)
	}
	if share, ok := readShare(); ok {
		budget = min(budget, share)
	}
	if m, err := ReadMemory(); err == nil {
		budget = int64(min(m.Total, uint64(budget)))
	}
	return budget
}

// LimitHeap has Go collect garbage before it takes more than four fifths of the budget, unless GOMEMLIMIT or a lower limit is
// set. The rest is for what the kernel charges to a server: its code, the buffers of its TCP connections, and files that are
// not written yet.
func LimitHeap() {
	if os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(min(Budget()/5*4, debug.SetMemoryLimit(-1)))
	}
}
