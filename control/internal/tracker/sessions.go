package tracker

import (
	"time"

	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
)

// NoShow is how long a seat taken without a key is kept for a viewer who does not connect. Otherwise one page could
// take all seats and leave them empty.
const NoShow = time.Minute

// Absent returns the tokens of viewers who left or never came. There are none while no edge takes viewers or this
// instance is cut off, nor for store.Absence after that.
func (t *Tracker) Absent(now time.Time) []string {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.fleet != nil && (t.isolated || !t.fleet.Open()) && now.After(t.noEdgeAt) {
		t.noEdgeAt = now
	}
	if now.Sub(t.noEdgeAt) < store.Absence {
		return nil
	}
	ended := t.live.Ended(now.Add(-store.Absence))
	if !t.readersKnownLocked(now) {
		return ended
	}
	return append(ended, t.missingLocked(now.Add(-NoShow))...)
}

// Recheck is live.Sessions.Recheck.
func (t *Tracker) Recheck(id string, at time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.live.Recheck(id, at)
}

// Arrived is live.Sessions.Arrived.
func (t *Tracker) Arrived() []string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.live.Arrived()
}

// ArriveAgain is live.Sessions.ArriveAgain.
func (t *Tracker) ArriveAgain(ids []string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.live.ArriveAgain(ids)
}

// Evict is live.Sessions.Evict.
func (t *Tracker) Evict(id string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.live.Evict(id)
}

// IsLive reports whether a token has a session.
func (t *Tracker) IsLive(id string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.live.Live(id)
}

// Places returns the nodes on which a token has a session.
func (t *Tracker) Places(id string) []string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.live.Places(id)
}

// Await expects the session of a viewer who just got a seat; false = its account awaits too many.
func (t *Tracker) Await(scope, id string) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.live.AwaitOf(scope, id, time.Now())
}

// missingLocked returns tokens issued before since that never had a session. There are none while any agent is silent:
// the viewer may be on its relay.
func (t *Tracker) missingLocked(since time.Time) []string {
	if t.fleet == nil {
		return nil
	}
	for id := range t.fleet.Edges() {
		if !t.fleet.Reports(id) || !t.live.Lists(id) {
			return nil
		}
	}
	return t.live.Missing(since)
}

// EachSession is live.Sessions.Each, without the API's own sessions. do must not call the tracker.
func (t *Tracker) EachSession(do func(id string, nodes []string)) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.eachSessionLocked(do)
}

func (t *Tracker) eachSessionLocked(do func(id string, nodes []string)) {
	t.live.Each(func(id string, nodes []string) {
		if !tokenid.IsEvents(id) {
			do(id, nodes)
		}
	})
}

// SessionsByStream returns the number of sessions by stream and node. Tokens of earlier releases do not say their stream.
func (t *Tracker) SessionsByStream() map[string]map[string]int {
	return t.countByStream(func(string, string) bool { return true })
}

// ViewersByStream is SessionsByStream for viewers at relays whose agents report. It leaves out HLS servers and archives.
func (t *Tracker) ViewersByStream() map[string]map[string]int {
	return t.countByStream(func(id, node string) bool { return t.fleet != nil && t.fleet.Reports(node) && !tokenid.IsPublisher(id) })
}

// countByStream calls counts with the lock held.
func (t *Tracker) countByStream(counts func(id, node string) bool) map[string]map[string]int {
	all := make(map[string]map[string]int)
	t.mu.Lock()
	defer t.mu.Unlock()
	t.eachSessionLocked(func(id string, nodes []string) {
		stream := store.StreamOfToken(id)
		for _, n := range nodes {
			if stream == "" || !counts(id, n) {
				continue
			}
			if all[stream] == nil {
				all[stream] = make(map[string]int)
			}
			all[stream][n]++
		}
	})
	return all
}

// Published returns the streams whose publishers have a session, or had one within about store.Absence.
func (t *Tracker) Published() map[string]bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	streams := make(map[string]bool)
	for id := range t.live.Recent() {
		if tokenid.IsPublisher(id) {
			streams[store.StreamOfToken(id)] = true
		}
	}
	return streams
}
