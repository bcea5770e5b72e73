package control

import (
	"time"

	"github.com/moqmesh/moqmesh/control/store"
)

// absent returns the tokens of viewers who left or never came. There are none while no edge takes viewers or this
// instance is cut off, nor for store.Absence after that.
func (b *board) absent(now time.Time) []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.fleet != nil && (b.isolated || !b.fleet.Open()) && now.After(b.noEdgeAt) {
		b.noEdgeAt = now
	}
	if now.Sub(b.noEdgeAt) < store.Absence {
		return nil
	}
	return append(b.live.Ended(now.Add(-store.Absence)), b.missingLocked(now.Add(-noShow))...)
}

// recheck is live.Sessions.Recheck.
func (b *board) recheck(id string, at time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.live.Recheck(id, at)
}

// isLive reports whether a token has a session.
func (b *board) isLive(id string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.live.Live(id)
}

// places returns the nodes on which a token has a session.
func (b *board) places(id string) []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.live.Places(id)
}

// await expects the session of a viewer who just got a seat.
func (b *board) await(id string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.live.Await(id, time.Now())
}

// missingLocked returns tokens issued before since that never had a session. There are none while any agent is silent:
// the viewer may be on its relay.
func (b *board) missingLocked(since time.Time) []string {
	if b.fleet == nil {
		return nil
	}
	for id := range b.fleet.Edges() {
		if !b.fleet.Reports(id) || !b.live.Lists(id) {
			return nil
		}
	}
	return b.live.Missing(since)
}
