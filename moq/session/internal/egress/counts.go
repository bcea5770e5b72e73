package egress

import (
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
)

// skip counts groups that were never sent to a viewer.
func skip(c *core.Counters, a moq.Amount) {
	c.GroupsSkipped.Add(a.Groups)
	stale(c, a)
}

// Named is a [Subscriber] that knows the peer's path for its broadcast.
type Named interface{ Broadcast() string }

// sent counts payload.
func (v *Delivery) sent(bytes int) {
	v.sender.counters.Load().Egress.Bytes.Add(uint64(bytes))
	if !v.replay {
		v.sender.Delivered.Bytes.Add(uint64(bytes))
	}
	if v.sender.OnSent == nil {
		return
	}
	if named, ok := v.peer.(Named); ok {
		v.sender.OnSent(named.Broadcast(), bytes)
	}
}

// reset counts an aborted group.
func reset(c *core.Counters, rest moq.Amount) {
	c.GroupsReset.Add(rest.Groups)
	stale(c, rest)
}

func stale(c *core.Counters, a moq.Amount) {
	c.StaleFrames.Add(a.Frames)
	c.StaleBytes.Add(a.Bytes)
}

// One group in sampleEvery is timed, but never the first few, which often come from the cache.
const (
	sampleEvery = 16
	sampleAt    = sampleEvery / 2
)

// timeNext reports whether to time the group that starts now.
func (d *Sender) timeNext() bool {
	d.begun++
	return d.begun%sampleEvery == sampleAt
}

// timeGroup records the time from a group's arrival to its first bytes being written. Groups that
// arrived before the viewer are left out.
func (v *Delivery) timeGroup(arrived time.Time) {
	if arrived.After(v.since) {
		v.sender.counters.Load().Forwarding.Observe(time.Since(arrived))
	}
}
