package moq

import (
	"math"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/route"
)

// Some readers may have only what was sent since a time: see [SubscribeOptions.Since]. Timestamps have no date, and a source begins
// with groups from its cache, so a relay knows when a group began only if it has seen that happen, or its source says so. Each group
// keeps the earliest time at which it can have begun, by the clock of the cache.
//
// A broadcast that began after that time needs no such care. When a relay learned of it says nothing about that, unless it has the
// publisher, so the beginning travels with the routes. A broadcast whose beginning is unknown counts as old.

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

// groupDate says that a group and all later ones began no earlier than a time. The zero value says nothing.
type groupDate struct {
	from uint64
	at   int64 // by Cache.clock
}

// dateLocked sets when a group that is about to be inserted has begun at the earliest.
func (t *Track) dateLocked(g *Group) {
	now, wanted := t.cache.clock.Load(), t.wanted.Subscribers > 0
	switch {
	case g.Sequence >= t.reached && (!t.b.sourced || wanted && now-t.wantedAt >= openingBurst.Milliseconds()):
		t.advanceLocked(groupDate{g.Sequence, now})
	case g.Sequence+1 >= t.reached && wanted && !t.askedPast: // the source's newest is the last that we have seen, or a later one
		t.advanceLocked(groupDate{g.Sequence, max(t.advanced, t.b.advances.get(t.key))})
	}
	if g.Sequence >= t.dated.from {
		g.began = t.dated.at
	}
}

// asksPast reports whether a source may answer the demand with more than its newest group.
func (d Demand) asksPast() bool { return d.Subscribers > 0 && d.Start != Start{NoEarlier: true} }

// advanceLocked keeps a date, unless the track has a later one.
func (t *Track) advanceLocked(d groupDate) {
	if d.at > t.dated.at {
		t.dated, t.advanced = d, max(t.advanced, d.at)
	}
}

// SetBegan reports that a group and all later ones began no earlier than a time. Call it before SetStart, for which readers with
// [SubscribeOptions.Since] wait.
func (w *TrackWriter) SetBegan(sequence uint64, at time.Time) {
	t := w.t
	t.mu.Lock()
	defer t.mu.Unlock()
	if !w.feed.live() || t.feeds.shared { // another publisher can use the same numbers
		return
	}
	t.advanceLocked(groupDate{sequence, at.UnixMilli()})
	for _, g := range t.groups[indexOf(t.groups, sequence):] {
		g.began = max(g.began, at.UnixMilli())
	}
	t.notifyLocked()
}

// Began returns the newest of what is known for [TrackWriter.SetBegan]. ok is false if nothing is, or the reader is restricted.
func (s *Subscription) Began() (sequence uint64, at time.Time, ok bool) {
	s.lock()
	defer s.unlock()
	return s.t.dated.from, time.UnixMilli(s.t.dated.at), s.t.dated.at > 0 && s.opts.Since.IsZero()
}

// awaitsDateLocked reports whether the source may yet date the groups that the reader would have to skip.
func (s *Subscription) awaitsDateLocked() bool {
	return s.t.start.due && !s.t.complete && s.sinceFloorLocked() == math.MaxUint64
}

// Dated returns the route to announce at a time. A broadcast of this process begins when it is first announced.
func (ev Event) Dated(now time.Time) route.Choice {
	c, b := ev.Route, ev.Broadcast
	if b == nil || b.moves {
		return c
	}
	b.announced.CompareAndSwap(0, now.UnixMilli())
	if c.Metrics != nil {
		c.Metrics = new(*c.Metrics) // the watcher keeps the original
		c.Metrics.Began = b.announced.Load()
	}
	return c
}

// viaRelay reports whether the broadcast may have begun long before it was announced to us. A peer of the cluster without metrics
// can be a relay that leaves out its hops.
func (s supply) viaRelay() bool { return s.from.Relays() || s.from.trusted.Load() && s.foreign }

// dateLocked gives the broadcast the earliest beginning that a route to its publisher states.
func (n *name) dateLocked(serving supply) {
	for _, s := range n.supplies {
		same := s.peer == serving.peer || s.publisher != 0 && s.publisher == serving.publisher || s.shared && serving.shared
		if known := n.b.began.Load(); n.b.moves && same && s.began > 0 && (known == 0 || s.began < known) {
			n.b.began.Store(s.began)
		}
	}
}

// Restriction returns the time for [SubscribeOptions.Since] if a reader may have only what was sent since then; zero = the broadcast
// has nothing earlier. Replays are not restricted this way.
func (b *Broadcast) Restriction(since time.Time) time.Time {
	if since.IsZero() || b.IsReplay() {
		return time.Time{}
	}
	if at := since.UnixMilli(); min(b.created, b.began.Load()) >= at && b.cache.clock.Load() >= at+publisherMemory.Milliseconds() {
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
