package moq

import (
	"math"
	"sync"
	"time"
)

// Some readers may have only what was sent since a time: see [SubscribeOptions.Since]. Timestamps have no date, and a source begins
// with groups from its cache, so a relay knows when a group began only if it has seen that happen. Each group keeps the earliest time
// at which it can have begun, by the clock of the cache.

const (
	// openingBurst is how long after its first subscriber a track takes new groups for cached ones. That clock ticks once a second.
	openingBurst = 2 * time.Second
	// publisherMemory is how long a publisher that reconnects still has earlier groups.
	publisherMemory = time.Minute
	// maxAdvanced bounds the tracks that a broadcast remembers in advances.
	maxAdvanced = 1024
)

// advances remembers when the closed tracks of a broadcast last began a group, so that their next reader need not wait for one.
type advances struct {
	mu   sync.Mutex // taken after Track.mu
	last map[TrackKey]int64
}

func (a *advances) put(key TrackKey, at int64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if _, known := a.last[key]; at == 0 || !known && len(a.last) >= maxAdvanced {
		return
	}
	if a.last == nil {
		a.last = make(map[TrackKey]int64)
	}
	a.last[key] = at
}

func (a *advances) get(key TrackKey) int64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.last[key]
}

// dateLocked sets when a group that is about to be inserted has begun at the earliest.
func (t *Track) dateLocked(g *Group) {
	switch now := t.cache.clock.Load(); {
	case g.Sequence < t.reached:
	case !t.b.sourced, t.wanted.Subscribers > 0 && now-t.wantedAt >= openingBurst.Milliseconds():
		g.began, t.advanced = now, now
	case t.wanted.Subscribers > 0 && t.wanted.Start == (Start{NoEarlier: true}): // the source's newest is no older than one that we have seen
		g.began = max(t.advanced, t.b.advances.get(t.key))
	}
}

// Restriction returns the time for [SubscribeOptions.Since] if a reader may have only what was sent since then; zero = the broadcast
// has nothing earlier. Replays are not restricted this way.
func (b *Broadcast) Restriction(since time.Time) time.Time {
	if since.IsZero() || b.IsReplay() {
		return time.Time{}
	}
	if at := since.UnixMilli(); b.created >= at && b.cache.clock.Load() >= at+publisherMemory.Milliseconds() {
		return time.Time{}
	}
	return since
}

// firstSinceLocked returns the lowest group that is known to have begun since a time; MaxUint64 = there is none yet.
func (t *Track) firstSinceLocked(since time.Time) uint64 {
	for _, g := range t.groups {
		if g.began >= since.UnixMilli() {
			return g.Sequence
		}
	}
	return math.MaxUint64
}

// Withholds reports whether a group must not be fetched for a reader who may have only what was sent since a time; zero = all.
func (t *Track) Withholds(sequence uint64, since time.Time) bool {
	if since = t.b.Restriction(since); since.IsZero() {
		return false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return sequence < t.firstSinceLocked(since)
}

// confineLocked keeps a restricted reader from having the source send its past, which could not be told from new groups.
func (t *Track) confineLocked(opts SubscribeOptions) SubscribeOptions {
	if !opts.Since.IsZero() && t.firstSinceLocked(opts.Since) == math.MaxUint64 {
		opts.Start = Start{NoEarlier: true}
	}
	return opts
}

// sinceFloorLocked returns the lowest group that the reader's restriction allows.
func (s *Subscription) sinceFloorLocked() uint64 {
	if s.sinceFloor == math.MaxUint64 {
		s.sinceFloor = s.t.firstSinceLocked(s.opts.Since)
	}
	return s.sinceFloor
}
