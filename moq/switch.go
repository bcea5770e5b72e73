package moq

import (
	"time"

	"github.com/moqmesh/moqmesh/internal/route"
)

// Switch is a change of the route of a broadcast that has readers.
type Switch struct {
	Path  string
	At    time.Time
	Cause route.Cause
	// From and To are the hop lists of the two routes. They are shared and must not be changed.
	From, To []uint64
	// Gap is the longest time around the switch in which readers got no further, to 100 ms.
	Gap time.Duration
	// Resumed is false if they still got nothing when the wait for that ended.
	Resumed bool
}

const (
	// gapWindow is how long before and after a switch a gap counts as part of it.
	gapWindow = time.Second
	// gapLongest is how long after a switch the end of a gap is waited for.
	gapLongest = 5 * time.Second
	// gapIdle is longer than any failure goes unnoticed. A broadcast that was silent for so long before
	// a switch, and still is, has no gap from it.
	gapIdle = 20 * time.Second
)

// OnSwitch sets a function that is told each switch once its gap is known, from the goroutine that
// calls Advance. Switches within a second of each other count as one. It needs MonitorLinks.
func (o *Origin) OnSwitch(f func(Switch)) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.monitor.onSwitch = f
}

// LastSwitch returns the last switch of a path that was reported.
func (o *Origin) LastSwitch(path string) (Switch, bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if n := o.names[path]; n != nil && n.switched != nil {
		return *n.switched, true
	}
	return Switch{}, false
}

// followRouteLocked notes the serving route of a path, if that is monitored. switched: it has another
// source, or had none for a moment.
func (o *Origin) followRouteLocked(path string, to route.Choice, switched bool) {
	f := o.monitor.flows[path]
	if f == nil {
		return
	}
	if switched {
		cause := o.table.Cause(path)
		if cause == route.CauseSuspect && o.now.Sub(f.switched) < tryoutTime {
			f.failed = f.trying
		}
		f.switched, f.forgive, f.bitrate.whole = o.now, true, false
		if len(f.hops) == 0 || f.hops[0] != to.Publisher() {
			f.late = time.Time{}
		}
		// If a relay upstream notices the trouble first, its route only disappears or gets dearer.
		f.hindered = f.hindered || f.isLate(o.now) || cause == route.CauseSuspect || cause == route.CauseSlow || cause == route.CauseFull
		f.trying = 0
		if o.isWaryLocked(path) {
			f.trying = to.Peer
		}
		f.ask(o.now)
		if f.pending == nil && (!f.idle || o.now.Sub(f.unused) < gapLongest) {
			f.pending = &Switch{Path: path, At: o.now, Cause: cause, From: f.hops, Gap: f.stall}
		}
	}
	if f.hops = to.Hops; f.pending != nil {
		f.pending.To = to.Hops
	}
}

// isWaryLocked reports whether a path is leaving a route that works for one that may be too narrow, so that this needs a [tryout].
func (o *Origin) isWaryLocked(path string) bool {
	f := o.monitor.flows[path]
	return f != nil && f.hindered && o.table.Cause(path) == route.CauseBetter
}

// closeGapLocked follows the progress of a flow, and returns its switch when the gap is known.
func (o *Origin) closeGapLocked(s sample, now time.Time) *Switch {
	f := s.f
	gap, done := (now.Sub(f.advanced) - sampleEvery).Round(sampleEvery), f.pending
	if s.advanced {
		f.advanced, f.flowed = now, true
		if gap >= f.stall || now.Sub(f.stallEnd) > gapWindow {
			f.stall, f.stallEnd = gap, now
		}
	}
	if done == nil {
		return nil
	}
	done.Gap = max(done.Gap, gap)
	if waited := now.Sub(done.At); waited < gapWindow || !s.advanced && waited < gapLongest {
		return nil
	}
	if !f.flowed || done.At.Sub(f.advanced) > gapIdle {
		done.Gap = 0
	}
	done.Resumed, f.pending = s.advanced, nil
	if !done.Resumed && (s.b == nil || !s.b.carried.on()) { // nobody is waiting
		return nil
	}
	if done.Cause == route.CauseLost && len(done.From) > 0 && len(done.To) > 0 && done.From[0] != done.To[0] {
		done.Cause = route.CausePublisher
	}
	if n := o.names[s.path]; n != nil {
		n.switched = done
	}
	return done
}
