package peering

import (
	"context"
	"time"

	"github.com/moqmesh/moqmesh/internal/route"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/liveness"
)

// prober makes the peer answer while broadcasts are pulled from it, and tells the origin when it
// does not. It has a goroutine only after the first such broadcast.
type prober struct {
	p        *Peer
	n        *moq.Neighbour
	used     chan struct{} // has a token when the link has come into use
	detector liveness.Detector
}

// probeWhileUsed has the link of n probed whenever the origin asks for that.
func (p *Peer) probeWhileUsed(n *moq.Neighbour) {
	n.OnCapacity(p.reportCapacity)
	var r *prober
	n.OnUse(func() { // calls do not overlap
		if r == nil {
			r = &prober{p: p, n: n, used: make(chan struct{}, 1)}
			p.Work.Begin(r.run)
		}
		select {
		case r.used <- struct{}{}:
		default:
		}
	})
}

func (r *prober) run(ctx context.Context) {
	for {
		select {
		case <-r.used:
			if !r.probe(ctx) {
				return
			}
		case <-ctx.Done():
			return
		}
	}
}

// probe returns true when the link is healthy and no longer in use, and false if it cannot be probed
// any more. A cluster peer is pinged all the time, which keeps its round trip known; others only
// when they have sent nothing for an interval, or their frames are overdue.
func (r *prober) probe(ctx context.Context) bool {
	conn := r.p.Conn
	if !core.Ping(conn) {
		r.p.Log.Info("peer cannot be probed over this transport; only its idle timeout will notice a failure")
		return false
	}
	r.detector.Resume()
	window := receiveWindow(conn)
	last, closely := conn.Stats(), r.p.Access.Peer
	// Unlike a ticker, a timer leaves a whole interval for the answer after we have been held up.
	timer := time.NewTimer(liveness.Interval)
	defer timer.Stop()
	for r.n.InUse() || r.detector.Health() != route.Healthy {
		select {
		case <-timer.C:
		case <-ctx.Done():
			return false
		}
		stats := conn.Stats()
		sample := liveness.Sample{
			Heard: stats.PacketsReceived != last.PacketsReceived, RTT: stats.RTT,
			Deaf:    closely && stats.Acked != 0 && stats.Acked == last.Acked,
			Shared:  r.n.Shared(),
			Overdue: r.n.Overdue(time.Now()),
			Missed:  int64(stats.PacketsMissed - last.PacketsMissed), Bytes: stats.BytesReceived - last.BytesReceived,
			Window: window,
		}
		last = stats
		closely = r.p.Access.Peer || sample.Overdue
		if closely || !sample.Heard || r.detector.Health() != route.Healthy {
			core.Ping(conn)
		}
		r.n.SetRTT(stats.MinRTT)
		if before, health := r.detector.Health(), r.detector.Take(time.Now(), sample); health != before {
			r.report(before, health)
		}
		r.n.NoteProbe(time.Now(), sample.Bytes, r.detector.Strained(sample))
		timer.Reset(liveness.Interval)
	}
	return true
}

// receiveWindow returns the most bytes that the peer can send in one round trip; 0 = the transport cannot tell.
func receiveWindow(conn core.Conn) uint64 {
	if w, ok := conn.(interface{ ReceiveWindow() uint64 }); ok {
		return w.ReceiveWindow()
	}
	return 0
}

func (r *prober) report(before, health route.Health) {
	switch {
	case before == route.Healthy:
		r.p.Counters().LinkAlarms.Add(1)
		r.p.Log.Warn("link has failed its probes; other routes are preferred", "health", health.String())
	case health == route.Healthy:
		r.p.Log.Info("link is healthy again")
	}
	r.p.Link.Change(func(l *route.Link) { l.Health = health })
}

// reportCapacity logs a change of the link's measured capacity.
func (p *Peer) reportCapacity(c moq.CapacityChange) {
	switch {
	case c.Futile:
		p.Log.Warn("broadcasts lag, but moving some off the link has not helped; all of them return to it")
	case c.Capacity == 0:
		p.Log.Info("link is no longer full")
	case c.Full:
		p.Log.Warn("link is full; broadcasts that do not fit take other routes if they can", "capacity_bps", c.Capacity)
	default:
		p.Log.Debug("link is tried with more broadcasts", "capacity_bps", c.Capacity)
	}
}
