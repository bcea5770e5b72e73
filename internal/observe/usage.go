package observe

import (
	"runtime"
	rtm "runtime/metrics"
	"time"

	"github.com/moqmesh/moqmesh/admission"
	"github.com/moqmesh/moqmesh/internal/proc"
)

// ReadUsage reads what this process has used of its CPUs so far.
func ReadUsage(cpus *proc.CPUs) admission.Usage {
	u := admission.Usage{At: time.Now(), CPUs: float64(runtime.GOMAXPROCS(0))}
	// Where CPU times are not known the waits have to do.
	if c, err := cpus.Read(); err == nil {
		u.Used, u.Idle, u.CPUs = c.Used, c.Idle, min(c.Usable, u.CPUs)
		u.Periods, u.Throttled = c.Periods, c.Throttled
	}
	u.Waits, u.LongWaits = waits()
	return u
}

// longWait is how long a goroutine that could run may wait for a CPU.
const longWait = 20 * time.Millisecond

// waits counts the times that a goroutine had to wait for a CPU since the process began, and
// those longer than longWait.
func waits() (all, long uint64) {
	s := []rtm.Sample{{Name: "/sched/latencies:seconds"}}
	rtm.Read(s)
	if s[0].Value.Kind() != rtm.KindFloat64Histogram {
		return 0, 0
	}
	h := s[0].Value.Float64Histogram()
	for i, n := range h.Counts {
		all += n
		if h.Buckets[i] >= longWait.Seconds() {
			long += n
		}
	}
	return all, long
}
