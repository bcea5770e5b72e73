package control

import (
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/condition"
)

// frontSilentAfter is how long "moqmesh up" may fail to report.
const frontSilentAfter = 8 * time.Second

// frontSilence notices that the "moqmesh up" which runs this instance hangs. Its public port does not answer then, and it can neither
// replace itself nor say so. It counts rounds, so the time in which this instance stood still counts for nothing.
type frontSilence struct {
	mu     sync.Mutex
	region string // that of the server; "" = none has reported to this instance
	silent time.Duration
}

func (f *frontSilence) hear(region string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.region, f.silent = region, 0
}

// round is called every hostPeriod, and returns the condition, if there is one.
func (f *frontSilence) round() (r condition.Report) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.region != "" && f.silent >= frontSilentAfter {
		r.Conditions = append(r.Conditions, condition.New(condition.ServerSilent, f.region, ""))
	}
	f.silent += hostPeriod
	return r
}
