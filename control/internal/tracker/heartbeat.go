package tracker

import (
	"errors"
	"fmt"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

// maxStandalone is the most agents accepted without a fleet file.
const maxStandalone = 64

// clockSpan is the window for the fastest heartbeat, whose time is compared with ours.
const clockSpan = 5 * time.Second

// errUnknownNode is returned for a node that does not exist.
var errUnknownNode = errors.New("unknown node")

// Outcome is what follows from a heartbeat.
type Outcome struct {
	Reply    heartbeat.Reply // the part that is about sessions
	Upstream string          // URL of the relay that this one pulls from; "" = none
	Behind   time.Duration   // how far the agent's clock is behind ours
	Alerts   []fleet.Alert   // also with an error
}

// Beat processes a heartbeat. issued is the newest scope file revision for this agent.
func (t *Tracker) Beat(now time.Time, beat heartbeat.Beat, issued uint64) (out Outcome, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.noticeFreezeLocked(now)
	if t.isolated {
		t.isolated = false
		t.graceLocked(now)
	}
	t.lastBeat = now
	out.Reply.NextS = 2
	if t.fleet == nil {
		if t.urls[beat.Node] == "" && len(t.urls) >= maxStandalone {
			return out, fmt.Errorf("%w: %d agents report already, and there is no fleet file", errUnknownNode, maxStandalone)
		}
		t.urls[beat.Node] = beat.Node
	} else {
		t.fleet.Issued(issued)
		if out.Alerts, err = t.fleet.Beat(now, beat); err != nil {
			return out, err
		}
		if peers, ok := t.fleet.Peers(t.urls[beat.Node]); ok && len(peers) > 0 {
			out.Upstream = peers[0].URL
		}
		out.Reply.Warning = t.fleet.Warning(now, beat.Node)
		out.Reply.Probe = t.fleet.Probes(now, beat.Node)
		out.Reply.NextS = t.file.Get().Heartbeat.Seconds()
	}
	t.noteRelayLocked(now, beat.Node, beat.Shortages)
	t.noteReportLocked(now, beat)
	out.Reply.Ack, out.Reply.Resync, out.Reply.Close = t.live.Beat(now, beat)
	t.countViewersLocked(now)
	out.Behind = t.behindLocked(now, beat)
	return out, nil
}

// behindLocked returns how far an agent's clock is behind ours. Heartbeats that were delayed do not count.
func (t *Tracker) behindLocked(now time.Time, beat heartbeat.Beat) time.Duration {
	if t.fleet != nil {
		return t.fleet.Behind(beat.Node)
	}
	clock := t.clocks[beat.Node]
	if clock == nil {
		clock = &fleet.Drift{}
		t.clocks[beat.Node] = clock
	}
	clock.Take(now, beat.At, clockSpan)
	return clock.Behind()
}
