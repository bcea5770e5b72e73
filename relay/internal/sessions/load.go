package sessions

import (
	"context"
	"runtime"
	rtm "runtime/metrics"
	"time"

	"github.com/moqmesh/moqmesh/admission"
	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/relay/conf"
	"github.com/moqmesh/moqmesh/relay/internal/joins"
)

// busyInterval is the time between two readings of the load.
const busyInterval = 100 * time.Millisecond

// WatchLoad measures how busy the relay is, until ctx ends.
func (t *Table) WatchLoad(ctx context.Context) error {
	defer t.admitter.reset() // nobody else would let the waiting clients go on
	var load admission.Load
	cpus := proc.FindCPUs()
	for range timing.Ticks(ctx, busyInterval) {
		c := &t.cfg().Admission
		if !c.Enabled {
			t.admitter.reset()
			load = admission.Load{}
			continue
		}
		usage := t.usage(cpus, c)
		busy, cause := load.Observe(usage)
		t.ObserveLoad(time.Now(), busy, cause, c)
		for range t.admitter.paceBy(joins.Reading{Usage: usage, Busy: busy, Cause: cause, Rule: ruleOf(c)}) {
			t.refusedHandshake()
		}
	}
	return nil
}

// ObserveLoad takes a reading of busy, and logs when that saturates the relay or ends it.
func (t *Table) ObserveLoad(now time.Time, busy float64, cause admission.Cause, c *conf.Admission) {
	before := t.admitter.state(now)
	if !t.admitter.observe(now, busy, cause, ruleOf(c)) {
		return
	}
	if before.Saturated {
		t.log.Info("relay takes new viewers again", "busy", t.admitter.state(now).Busy, "refused", before.refused,
			"dur", time.Duration(before.SinceS*float64(time.Second)).Round(time.Second))
		return
	}
	t.log.Warn("relay is too busy: new viewers are refused, those that it has stay", "busy", t.admitter.state(now).Busy, "reason", cause)
}

func ruleOf(c *conf.Admission) admission.Rule {
	return admission.Rule{Busy: c.Busy, BusyFor: c.BusyFor, Clear: c.Clear, ClearFor: c.ClearFor}
}

// usage reads what the relay has used so far.
func (t *Table) usage(cpus *proc.CPUs, c *conf.Admission) admission.Usage {
	u := admission.Usage{At: time.Now(), CPUs: float64(runtime.GOMAXPROCS(0)), MaxSend: c.MaxSendMbps * 1e6 / 8}
	// Where CPU times are not known the waits have to do.
	if c, err := cpus.Read(); err == nil {
		u.Used, u.Idle, u.CPUs = c.Used, c.Idle, min(c.Usable, u.CPUs)
		u.Periods, u.Throttled = c.Periods, c.Throttled
	}
	u.Waits, u.LongWaits = waits()
	u.Sent = t.Tiers.Sent()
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
