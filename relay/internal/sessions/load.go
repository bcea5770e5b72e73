package sessions

import (
	"context"
	"time"

	"github.com/moqmesh/moqmesh/admission"
	"github.com/moqmesh/moqmesh/internal/observe"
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
	u := observe.ReadUsage(cpus)
	u.Sent, u.MaxSend = t.Tiers.Sent(), c.MaxSendMbps*1e6/8
	return u
}
