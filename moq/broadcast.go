package moq

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/route"
	"github.com/moqmesh/moqmesh/internal/sidepath"
)

// Source provides the tracks of a broadcast from elsewhere. Its methods are called without locks
// and must not block.
type Source interface {
	// Open is called when a track is wanted. The source sets its info, writes groups while Demand
	// has subscribers, and ends the track. It reports when each group started to arrive
	// ([GroupWriter.Arrives]), because a broadcast that has switched to this source does not trust
	// it until a group arrives in time.
	Open(w *TrackWriter)
	// Fetch is called when a group is wanted from frame on that is not in the track. The source
	// writes it to g and closes or aborts it. It returns a function that is called when nobody
	// wants the group any more, or nil if it cannot fetch.
	Fetch(key TrackKey, g *GroupWriter, frame uint64, priority uint8) (cancel func())
}

// Broadcast is a set of tracks under one path.
type Broadcast struct {
	cache     *Cache
	sourced   bool  // its tracks come from a source
	carried   carry // called when the first reader comes and the last one leaves
	trial     trial // for the current source and those on the way to it
	listing   listing
	created   int64        // by Cache.clock
	began     atomic.Int64 // when its publisher began it, in Unix ms; 0 = unknown. See since.go
	announced atomic.Int64 // when this process first announced it as its own, likewise
	advances  advances
	replay    atomic.Bool                    // see IsReplay
	path      atomic.Value                   // a string: where an origin last had it
	publisher atomic.Uint64                  // first hop of its routes; 0 = unknown, or this process
	identity  atomic.Pointer[route.Identity] // nil until an origin has it
	nearest   atomic.Uint64                  // the relay at which the serving route begins, if the namespace is shared

	others  func() []Source // other publishers of the name; nil: none
	standby func() bool     // whether one of them is ready to take over; nil: no

	mu     sync.Mutex
	source Source // nil if !sourced, or if no route leads to it any more
	second Source // feeds the tracks as well; nil: none
	proven Source // the last source that was trusted; valid while the trial runs
	moves  bool   // the origin switches the source when routes change
	tracks map[TrackKey]*Track
	err    error // why it was closed

	publishers []publisher // if the namespace is shared
}

// NewBroadcast returns a broadcast whose tracks come from source. If that is nil, they only come
// from Create.
func NewBroadcast(cache *Cache, source Source) *Broadcast {
	b := &Broadcast{cache: cache, source: source, sourced: source != nil, created: cache.clock.Load(), tracks: make(map[TrackKey]*Track)}
	b.began.Store(b.created)
	return b
}

// IsReplay reports whether an origin has the broadcast at a path with the segment ".rewind". Its source is then expected to
// fetch groups of any age, and those yield to live ones in the cache and on links.
func (b *Broadcast) IsReplay() bool { return b.replay.Load() }

// IsTranscoded reports whether an origin has the broadcast at the path of a transcoder's renditions.
func (b *Broadcast) IsTranscoded() bool {
	path, _ := b.path.Load().(string)
	return sidepath.Renditions.Within(path)
}

// Create adds a track. It returns ErrDuplicate if an active track has that name. A track that has
// ended is replaced: its readers still get the rest of it, new ones get the new track.
func (b *Broadcast) Create(name string, info TrackInfo) (*TrackWriter, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	key := TrackKey{Name: name}
	if b.err != nil {
		return nil, b.err
	}
	if old := b.tracks[key]; old != nil && !old.retire(func() bool { return old.err != nil || old.complete }) {
		return nil, ErrDuplicate
	}
	t, w := newTrack(key, b, nil)
	b.tracks[key] = t
	return w, w.SetInfo(info)
}

// open returns the track, or requests it from the source.
func (b *Broadcast) open(key TrackKey, use func(*Track)) error {
	b.mu.Lock()
	if b.err != nil {
		b.mu.Unlock()
		return b.err
	}
	t, source, second := b.tracks[key], b.source, b.second
	var w, twin *TrackWriter
	if t == nil || b.sourced && t.retire(func() bool { return t.err != nil || source != nil && t.replaceableLocked() }) {
		if source == nil {
			b.mu.Unlock()
			return b.absence()
		}
		if len(b.publishers) > 1 {
			t = newUnfedTrack(key, b)
		} else {
			t, w = newTrack(key, b, source)
		}
		b.tracks[key] = t
	}
	t.mu.Lock()
	use(t)
	if w != nil {
		twin = t.feeds.protect(second)
	}
	gathered := t.gatherLocked(b.publishers, nil)
	t.mu.Unlock()
	b.mu.Unlock()
	openAll(gathered)
	if w != nil {
		source.Open(w)
	}
	if twin != nil {
		second.Open(twin)
	}
	return nil
}

// retire removes a track so that a new one can have its name, if due returns true. Current readers
// can read it to the end.
func (t *Track) retire(due func() bool) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !due() {
		return false
	}
	t.orphan = true
	t.closeLocked(ErrClosed)
	t.feeds.keepOnly(nil)
	return true
}

// replaceableLocked reports whether to request the track again: it has ended, and the publisher may
// have created another one, or now have one that it lacked. But not if somebody has yet to read it.
// The readers of a replay's track share what they fetch, and a recording does not start a track again.
func (t *Track) replaceableLocked() bool {
	if t.complete && t.b.IsReplay() {
		return false
	}
	return t.complete && !t.unread && t.holders == t.readersLocked() || t.fromOtherLocked() && t.holders+t.feeding == 0
}

// absence returns why a track cannot be opened without a source.
func (b *Broadcast) absence() error {
	if b.sourced {
		return ErrUnroutable
	}
	return ErrNotFound
}

// supply returns the source to fetch groups from, or nil.
func (b *Broadcast) supply() Source {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.source
}

// movable reports whether another source can replace one that is lost.
func (b *Broadcast) movable() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.moves && b.source != nil && b.err == nil
}

// reroute switches the broadcast to another source. Tracks in use continue from there; the old
// source is stopped when the new one delivers, or with wary when it has passed a [tryout].
func (b *Broadcast) reroute(source Source, now time.Time, wary bool) {
	b.mu.Lock()
	if !b.trial.runs() {
		b.proven = b.source
	}
	b.source = source
	b.listing.touch()
	b.trial.begin(now)
	var moving []*TrackWriter
	for key, t := range b.tracks {
		t.mu.Lock()
		switch {
		case t.err != nil || t.complete || t.feeds.shared:
		case t.fromOtherLocked() && t.holders+t.feeding > 0: // it comes from another publisher
		case t.holders+t.feeding == 0:
			t.orphan = true
			t.closeLocked(ErrClosed)
			delete(b.tracks, key)
		default:
			if w := t.feeds.move(source); w != nil {
				moving = append(moving, w)
				if wary {
					t.feeds.tryOut(w.feed)
				}
			}
		}
		t.mu.Unlock()
	}
	b.mu.Unlock()
	openAll(moving)
}

// retry requests a stranded track again from the current source, unless that is the one that it has just lost, which
// can be nil. It returns false if there is nothing to request.
func (b *Broadcast) retry(t *Track, lost Source) bool {
	b.mu.Lock()
	source := b.source
	t.mu.Lock()
	var w *TrackWriter
	wanted := t.err == nil && !t.complete && t.holders > 0
	if b.moves && wanted && t.feeds.stranded && !t.fromOtherLocked() && source != nil && source != lost {
		w = t.feeds.move(source)
	}
	t.mu.Unlock()
	b.mu.Unlock()
	if w == nil {
		return false
	}
	source.Open(w)
	return true
}

// detach is called when no route leads to the source any more. Existing subscriptions continue as
// long as the source delivers, unless it is still on trial. New ones fail. It reports whether the broadcast has
// had another source before.
func (b *Broadcast) detach() (rerouted bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.source, b.second, b.publishers = nil, nil, nil
	b.listing.touch()
	for key, t := range b.tracks {
		t.mu.Lock()
		t.feeds.end(feedSecond)
		t.feeds.markAdrift(nil)
		finishing := t.ended && !t.complete && !b.IsReplay() // the withdrawal has overtaken the rest of the track
		if b.trial.runs() && !t.feeds.shared && !finishing {
			t.feeds.keepOnly(t.feeds.find(b.proven))
		}
		if t.feeds.empty() && t.err == nil && !t.complete { // its source is already lost
			t.orphan = true
			t.closeLocked(ErrClosed)
			delete(b.tracks, key)
		}
		t.mu.Unlock()
	}
	return b.proven != nil
}

// Subscribe starts to read a track. wake can be nil; it is called after each change, with locks
// held, so it must not block or call back. Subscribe returns ErrNotFound, or the reason why the
// broadcast was closed. Later failures end the subscription.
func (b *Broadcast) Subscribe(key TrackKey, opts SubscribeOptions, wake func()) (s *Subscription, err error) {
	err = b.open(key, func(t *Track) {
		s = t.subscribeLocked(opts, wake)
		t.askAgainLocked(opts.Relay)
	})
	if err == nil {
		b.carried.add(1, !opts.Relayed)
	}
	return s, err
}

// Hold opens a track without reading it, to get its info or to fetch groups. The caller must call
// Drop.
func (b *Broadcast) Hold(key TrackKey) (t *Track, err error) { return b.hold(key, func(*Track) {}) }

// hold calls prepare with the track locked, before its source sees it.
func (b *Broadcast) hold(key TrackKey, prepare func(*Track)) (t *Track, err error) {
	err = b.open(key, func(held *Track) {
		t = held
		prepare(t)
		t.unread = t.unread || t.holders == 0 && len(t.groups) == 0
		t.holders++
		t.updateDemandLocked()
	})
	return t, err
}

// Drop undoes Hold.
func (t *Track) Drop() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.holders--
	t.updateDemandLocked()
}

// release removes the track of w if nobody wants it.
func (b *Broadcast) release(w *TrackWriter) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	w.t.mu.Lock()
	defer w.t.mu.Unlock()
	if !w.t.feeds.sole(w.feed) { // another source decides
		w.t.feeds.remove(w.feed)
		return true
	}
	if w.t.holders > 0 {
		return false
	}
	w.t.orphan = true
	if b.tracks[w.t.key] == w.t {
		delete(b.tracks, w.t.key)
	}
	w.t.closeLocked(ErrClosed)
	return true
}

// forget ends a track with err. If it came from a source, it can be opened again.
func (b *Broadcast) forget(t *Track, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.forgetLocked(t, err)
}

func (b *Broadcast) forgetLocked(t *Track, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.closeLocked(err)
	if b.sourced && b.tracks[t.key] == t {
		delete(b.tracks, t.key)
	}
}

// Close ends the broadcast. Incomplete tracks end with err, and new requests return it.
func (b *Broadcast) Close(err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.err != nil {
		return
	}
	b.err = err
	b.listing.touch()
	for _, t := range b.tracks {
		t.mu.Lock()
		t.orphan = true
		t.closeLocked(err)
		t.mu.Unlock()
	}
	clear(b.tracks)
}

// Err returns why the broadcast was closed, or nil.
func (b *Broadcast) Err() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.err
}
