package meter

import (
	"errors"
	"net"
	"syscall"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/internal/condition"
	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/relay/admin"
)

// reading is one sample of the relay and its host.
type reading struct {
	at      time.Time // compared by the monotonic clock
	relay   admin.State
	err     error         // why the admin port did not respond; nil = it did
	process *proc.Process // nil = unknown
	host    *proc.Host    // nil = unknown
}

// observation is what a heartbeat reports.
type observation struct {
	relay    admin.State
	ok       bool // the admin port responds
	gone     bool // connection refused: the relay has no sessions
	refused  bool // it rejects our key
	sendMbps float64
	links    []heartbeat.PeerLink
	cpu, mem *float64         // shares, 0 to 1; nil = unknown
	disk     condition.Report // on the disk of the session log
}

// patience is how long an admin port may be too slow to respond before the relay counts as not responding. A refused
// connection counts at once.
const patience = 5 * time.Second

// gauge turns consecutive readings into observations.
type gauge struct {
	cores    float64 // 0 = all of the host
	memBytes uint64  // 0 = report the host's
	byPID    bool    // the relay's process id is known

	last     reading
	answered reading // the last one with a response
	rate     float64
	links    linkGauge
}

func (g *gauge) take(r reading) observation {
	o := observation{relay: r.relay, ok: r.err == nil, gone: errors.Is(r.err, syscall.ECONNREFUSED), refused: errors.Is(r.err, admin.ErrKey)}
	if slow := (net.Error)(nil); errors.As(r.err, &slow) && slow.Timeout() && !g.answered.at.IsZero() && r.at.Sub(g.answered.at) < patience {
		o.relay, o.ok = g.answered.relay, true
	}
	if r.err == nil {
		g.rate = sendRate(g.answered, r, g.rate)
		g.links.take(r.at, r.relay.Peers)
		g.answered = r
	}
	if o.ok {
		o.sendMbps, o.links = g.rate, g.links.are
	}
	o.cpu, o.mem = g.cpu(r), g.mem(r)
	g.last = r
	return o
}

// sendRate returns Mbit/s; keep is the previous value.
func sendRate(was, is reading, keep float64) float64 {
	d := is.at.Sub(was.at).Seconds()
	switch {
	case was.at.IsZero() || !was.relay.Started.Equal(is.relay.Started) || is.relay.SentBytes < was.relay.SentBytes:
		return 0 // the relay was restarted
	case d <= 0:
		return keep
	}
	return float64(is.relay.SentBytes-was.relay.SentBytes) * 8 / 1e6 / d
}

func (g *gauge) cpu(r reading) *float64 {
	if !g.byPID {
		if g.last.host == nil || r.host == nil {
			return nil
		}
		busy, idle := r.host.Busy-g.last.host.Busy, r.host.Idle-g.last.host.Idle
		return share(busy.Seconds(), (busy + idle).Seconds())
	}
	was, is, cores := g.last.process, r.process, g.cores
	if was == nil || is == nil || was.Began != is.Began {
		return nil
	}
	if cores == 0 && r.host != nil {
		cores = float64(r.host.CPUs)
	}
	return share((is.CPU - was.CPU).Seconds(), r.at.Sub(g.last.at).Seconds()*cores)
}

func (g *gauge) mem(r reading) *float64 {
	switch {
	case g.byPID && g.memBytes > 0 && r.process != nil:
		return share(float64(r.process.RSS), float64(g.memBytes))
	case g.byPID && g.memBytes > 0 || r.host == nil:
		return nil
	}
	return share(float64(r.host.Total-min(r.host.Available, r.host.Total)), float64(r.host.Total))
}

// share returns part/whole, 0 to 1; nil = undefined.
func share(part, whole float64) *float64 {
	if whole <= 0 || part < 0 {
		return nil
	}
	s := min(part/whole, 1)
	return &s
}
