package moq

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sort"
	"sync"
	"sync/atomic"

	"github.com/moqmesh/moqmesh/internal/gate"
)

// Track is a sequence of groups with a name. A TrackWriter writes it, and readers subscribe to it.
type Track struct {
	key   TrackKey
	b     *Broadcast
	cache *Cache

	published atomic.Pointer[trackSnapshot]
	extended  atomic.Bool               // see Extended
	unused    atomic.Pointer[unusedSet] // nil until numbers are declared unused; it is replaced under mu

	mu        sync.Mutex
	info      *TrackInfo // nil until known
	groups    []*Group   // by sequence
	arrivals  []*Group   // available groups and subgroups by arrival
	arrived   uint64     // number of those that ever arrived
	listed    uint64     // the groups among them
	reached   uint64     // one past the highest group that ever arrived
	start     origins    // where its feed begins
	framed    []*Group   // groups with a visible frame; the newest is the live edge
	end       uint64     // one past the last group; valid if ended
	ended     bool       // the publisher has announced the end
	complete  bool       // all groups have arrived
	err       error      // why it ended early
	viewers   audience
	relays    audience
	options   map[SubscribeOptions]int // how many readers have these options
	feeds     feedSet
	meter     meter
	received  received
	wanted    Demand
	wantedAt  int64     // when the source was asked for the present subscribers, or answered, by Cache.clock
	advanced  int64     // when it is last known to have begun a group, likewise; 0 = never
	dated     groupDate // the same with that group, for as long as the source keeps its numbers
	askedPast bool      // since the source was last idle, it may have been asked for more than its newest group
	datagrams datagrams
	changed   gate.Gate
	fetched   map[uint64]*fetch
	feeding   int  // fetches that read a group from the feed
	holders   int  // open subscriptions and handles
	unread    bool // it was opened for its info and has not been read yet; some sources already send
	orphan    bool // its broadcast has been removed, so nothing is kept

	heldFrom map[uint64]int // holders from HoldFrom, by relay
	clock    Clock          // nil until SetClock is called

	lifetime    context.Context // nil until Lifetime is called, and after a restart
	endLifetime context.CancelCauseFunc

	properties *TrackProperties // nil for a track of plain frames
	omissions  []omission       // see omission.go
	reporters  int              // readers with SubscribeOptions.ReportGroups
	endReason  string           // see EndReason
	request    groupRequest
	reported   largestObject
	layered    bool // it has had objects whose id may not be the index of their frame
	endMarked  bool // WriteEndOfTrack has been called
}

// TrackKey identifies a track in a broadcast.
type TrackKey struct {
	// Suffix is the requested path below the announced one, usually "".
	Suffix string
	Name   string
}

func newTrack(key TrackKey, b *Broadcast, s Source) (*Track, *TrackWriter) {
	t := newUnfedTrack(key, b)
	return t, t.feeds.open(s, feedActive)
}

func newUnfedTrack(key TrackKey, b *Broadcast) *Track {
	t := &Track{key: key, b: b, cache: b.cache, options: make(map[SubscribeOptions]int)}
	t.published.Store(&emptyTrack)
	t.feeds.t = t
	return t
}

// Key identifies the track in its broadcast.
func (t *Track) Key() TrackKey { return t.key }

// Broadcast returns the broadcast that has the track.
func (t *Track) Broadcast() *Broadcast { return t.b }

// IsReplay is [Broadcast.IsReplay] of its broadcast.
func (t *Track) IsReplay() bool { return t.b.IsReplay() }

// countWait counts a caller as waiting for the route until it calls done, unless the track has been described.
func (t *Track) countWait() (done func()) {
	t.mu.Lock()
	answered := t.answeredLocked()
	t.mu.Unlock()
	if answered {
		return func() {}
	}
	t.b.carried.wait(1)
	return func() { t.b.carried.wait(-1) }
}

// Info waits until the publisher has described the track. Meanwhile a relay probes the route, and leaves a dead one.
func (t *Track) Info(ctx context.Context) (TrackInfo, error) {
	defer t.countWait()()
	err := t.wait(ctx, t.answeredLocked)
	if err != nil {
		return TrackInfo{}, err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.info == nil || t.reported.outdated {
		return TrackInfo{}, t.err
	}
	return *t.info, nil
}

func (t *Track) answeredLocked() bool { return t.info != nil && !t.reported.outdated || t.err != nil }

// Err returns why the track ended early, or nil.
func (t *Track) Err() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.err
}

// EndReason returns what the publisher who has finished the track last has said about that, if anything.
func (t *Track) EndReason() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.endReason
}

// wait blocks until ready returns true or ctx ends. ready is called with the lock held.
func (t *Track) wait(ctx context.Context, ready func() bool) error {
	return t.changed.Wait(ctx, &t.mu, ready)
}

// notifyLocked wakes all readers.
func (t *Track) notifyLocked() {
	t.publishLocked()
	t.changed.Open()
	t.relays.wake(t.cache.spawn)
	t.viewers.wake(t.cache.spawn)
}

// wakeReadersLocked wakes the readers of g. A fetched group is in no subscription and must not wake
// all viewers of the track.
func (t *Track) wakeReadersLocked(g *Group) {
	if g.backfill {
		t.changed.Open()
	} else {
		t.notifyLocked()
	}
}

// fewViewers is how many viewers are woken for each piece of a frame. Each costs about as much as
// receiving the piece did.
const fewViewers = 2

// changedLocked makes new data of g, and of a subgroup of it unless that is nil, visible and updates its memory. With
// gather, many viewers are not woken unless a frame has become whole; then it returns true.
func (t *Track) changedLocked(g, sub *Group, gather bool) (deferred bool) {
	if g.err != nil {
		return false
	}
	written := cmp.Or(sub, g)
	whole := written.snapshot().whole
	if sub != nil {
		g.set.publish(sub)
	}
	if g.set != nil {
		g.set.merge(false)
	}
	g.publishLocked()
	t.frameLocked(g)
	t.cache.charge(g, g.memoryLocked())
	t.expireLocked()
	t.feeds.abandon()
	if deferred = gather && !g.backfill && t.viewers.size > fewViewers && written.snapshot().whole == whole; deferred {
		t.relays.wake(t.cache.spawn)
	} else {
		t.wakeReadersLocked(g)
	}
	return deferred
}

// frameLocked handles a group's first frame, which can make it the live edge.
func (t *Track) frameLocked(g *Group) {
	if g.framed || g.backfill || g.emptyLocked() {
		return
	}
	g.framed = true
	edge := t.edgeLocked()
	t.framed = slices.Insert(t.framed, indexOf(t.framed, g.Sequence), g)
	if edge != nil && edge != t.edgeLocked() {
		t.cache.free(edge)
	}
}

// edgeLocked returns the newest group with a frame, or nil.
func (t *Track) edgeLocked() *Group { return newest(t.framed) }

// insertLocked adds a group that has just arrived.
func (t *Track) insertLocked(g *Group) {
	if last := t.lastLocked(); last != nil && last.Sequence < g.Sequence {
		t.cache.free(last)
	}
	t.dateLocked(g)
	i := indexOf(t.groups, g.Sequence)
	t.groups = slices.Insert(t.groups, i, g)
	t.reached = max(t.reached, g.Sequence+1)
	t.request.begun(g.Sequence)
	if older := min(i, len(t.groups)-2); older >= 0 && t.groups[older].set != nil {
		t.groups[older].set.supersede()
	}
	if g.set == nil {
		t.arriveLocked(g)
	} else if g.arrivedAt.Sub(t.groups[0].arrivedAt) >= overlap {
		t.unread = false // its publisher sends without being asked, so the first reader is not about to come
	}
}

// arriveLocked offers a group or subgroup to the subscriptions.
func (t *Track) arriveLocked(g *Group) {
	g.arrival, g.ordinal = t.arrived, t.listed
	if t.arrived++; g.sub == nil {
		t.listed++
	}
	t.arrivals = append(t.arrivals, g)
	t.publishLocked()
}

// ordinalOf returns how many groups came before the first available arrival from n on.
func (t *Track) ordinalOf(n uint64) uint64 {
	if i := t.arrivalOf(n); i < len(t.arrivals) {
		return t.arrivals[i].ordinal
	}
	return t.listed
}

// arrivalOf returns the position in arrivals of the group that arrived as number n, or of the next
// available one.
func (t *Track) arrivalOf(n uint64) int {
	return sort.Search(len(t.arrivals), func(i int) bool { return t.arrivals[i].arrival >= n })
}

// removeLocked removes g from the track. Its readers get err.
func (t *Track) removeLocked(g *Group, err error) {
	if g.err != nil {
		return
	}
	if g.backfill {
		if f := t.fetched[g.Sequence]; f != nil && f.g == g {
			delete(t.fetched, g.Sequence)
		}
	} else {
		t.unlistLocked(g)
		t.noteRemovedLocked(g, err)
	}
	for _, f := range g.writers {
		f.open--
	}
	g.writers = nil
	delete(t.feeds.broken, g)
	g.endLocked(err)
	t.cache.release(g)
}

// findLocked returns the group with that sequence, or nil.
func (t *Track) findLocked(sequence uint64) *Group {
	if i := indexOf(t.groups, sequence); i < len(t.groups) && t.groups[i].Sequence == sequence {
		return t.groups[i]
	}
	return nil
}

func (t *Track) unlistLocked(g *Group) {
	t.groups = without(t.groups, g)
	if g.framed {
		t.framed = without(t.framed, g)
	}
	if g.set != nil {
		g.set.unlist()
	}
	if g.set == nil || g.set.listed {
		t.arrivals = cut(t.arrivals, t.arrivalOf(g.arrival))
	}
	t.start.gone = max(t.start.gone, g.Sequence+1)
}

// dropGroup ends g early.
func (t *Track) dropGroup(g *Group, err error) {
	t.mu.Lock()
	t.removeLocked(g, err)
	t.wakeReadersLocked(g)
	t.mu.Unlock()
}

// evict drops g because of its age or to free memory. The live edge stays; the cache does not ask
// for it again until another group takes its place.
func (t *Track) evict(g *Group, reason error) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if g.err != nil {
		return false
	}
	if !t.orphan && (g == t.edgeLocked() || g == t.lastLocked()) {
		t.cache.keep(g)
		return false
	}
	t.removeLocked(g, reason)
	t.wakeReadersLocked(g)
	return true
}

func (t *Track) lastLocked() *Group { return newest(t.groups) }

// closeLocked ends the track and drops all groups. It does nothing after the end.
func (t *Track) closeLocked(err error) {
	t.b.advances.put(t.key, t.advanced)
	for _, g := range []*Group{t.edgeLocked(), t.lastLocked()} {
		if g != nil {
			t.cache.free(g) // a removed broadcast keeps nothing
		}
	}
	if t.err != nil || t.complete {
		return
	}
	t.err = err
	t.b.listing.touch()
	if errors.Is(err, ErrUnroutable) {
		t.endLifetimeLocked(err)
	}
	t.dropGroupsLocked(err)
	t.feeds.keepOnly(nil)
	t.notifyLocked()
}

// dropGroupsLocked removes all groups, also the fetched ones.
func (t *Track) dropGroupsLocked(err error) {
	for len(t.groups) > 0 {
		t.removeLocked(t.groups[len(t.groups)-1], err)
	}
	for _, f := range t.fetched {
		t.removeLocked(f.g, err)
	}
}

// dropOpenLocked ends unfinished groups.
func (t *Track) dropOpenLocked(err error) {
	for i := len(t.groups) - 1; i >= 0; i-- {
		if g := t.groups[i]; !g.finished {
			t.removeLocked(g, err)
		} else if g.set != nil {
			g.set.abandonOpen(err)
		}
	}
}
