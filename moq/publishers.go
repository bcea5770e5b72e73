package moq

import (
	"cmp"
	"errors"
	"maps"
	"math"
	"slices"

	"github.com/moqmesh/moqmesh/internal/route"
)

// While a broadcast has several publishers, each of its tracks has a feed from every one that may have it, and ends
// with the last of those. The feeds write the same groups, and each skips what another has written.
//
// A relay that pulls such a track names the relay whose publishers it wants. That request opens only the feed towards
// those, and ends when that feed does. So two relays that pull from each other neither wait for each other nor keep
// each other's track alive. A relay of another implementation names none, so its requests are for all publishers but
// itself, within the limits of foreign.go.

// publisher is a session at this relay, or all those at another one.
type publisher struct {
	source Source
	peer   route.Peer
	relay  uint64 // hop id
	local  bool

	// When it has last published the whole namespace, and each single track; see route.Publication.Serial.
	namespace Limit
	tracks    map[string]uint64
	wider     int // by how many bytes the namespace that it has published is shorter than the broadcast's
}

// publisherID stays the same when the route changes.
type publisherID struct {
	relay uint64
	peer  route.Peer // of a local one
}

func (p publisher) id() publisherID {
	if p.local {
		return publisherID{p.relay, p.peer}
	}
	return publisherID{relay: p.relay}
}

// offers reports whether p may have a track, and since when.
func (p publisher) offers(key TrackKey) (since uint64, ok bool) {
	if since, ok = p.tracks[key.Name]; ok && key.Suffix == "" {
		return max(since, p.namespace.V), true
	}
	return p.namespace.V, p.namespace.Set
}

// feeder identifies a publisher and the route to it.
type feeder struct {
	source Source
	relay  uint64
}

func (f *feed) feeder() feeder { return feeder{f.source, f.relay} }

// serves reports whether a request is for a publisher. See [SubscribeOptions.Relay].
func (s *feedSet) serves(id feeder, relay uint64) bool { return s.claims.serves(id, relay) }

// departure is how a feed has ended.
type departure struct {
	err      error  // errFinished if it has delivered all that its publisher had
	since    uint64 // it is tried again if its publisher offers the track after this
	answered bool   // its publisher had the track
	lost     bool   // its session has ended
	replaced bool   // a newer publisher has taken over the track
}

var errFinished = errors.New("finished")

// weight ranks departures as the reason for the end of a track.
func (d departure) weight() int {
	switch {
	case d.err == nil:
		return 0
	case d.answered:
		return 3
	case errors.Is(d.err, ErrNotFound) || errors.Is(d.err, ErrUnroutable):
		return 1
	}
	return 2
}

// share sets the publishers of the broadcast.
func (b *Broadcast) share(list []publisher) {
	b.mu.Lock()
	before := make(map[publisherID]publisher, len(b.publishers))
	for _, p := range b.publishers {
		before[p.id()] = p
	}
	b.publishers = list
	changed := slices.DeleteFunc(slices.Clone(list), func(p publisher) bool {
		if route.IsForeign(p.relay) { // whether it is wanted depends on the claims of others
			return false
		}
		old := before[p.id()]
		return old.source == p.source && old.namespace == p.namespace && maps.Equal(old.tracks, p.tracks)
	})
	var opened []*TrackWriter
	for _, t := range b.tracks {
		t.mu.Lock()
		opened = append(opened, t.gatherLocked(changed, before)...)
		t.mu.Unlock()
	}
	for _, p := range changed {
		known := before[p.id()]
		for name, since := range p.tracks {
			if !p.local && known.tracks[name] != since { // local ones are reported when they are described
				b.listing.report(TrackKey{Name: name})
			}
		}
	}
	b.mu.Unlock()
	openAll(opened)
}

// openAll requests tracks from the sources of their writers, sorted by key so that the order of a map decides nothing.
func openAll(writers []*TrackWriter) {
	slices.SortStableFunc(writers, func(a, b *TrackWriter) int {
		return cmp.Or(cmp.Compare(a.Key().Suffix, b.Key().Suffix), cmp.Compare(a.Key().Name, b.Key().Name))
	})
	for _, w := range writers {
		w.feed.source.Open(w)
	}
}

// gatherLocked adds the missing feeds from some publishers, and ends the track if there can be none. before is set if
// they have just changed, to what they were. It needs Broadcast.mu too.
func (t *Track) gatherLocked(some []publisher, before map[publisherID]publisher) (opened []*TrackWriter) {
	s, list := &t.feeds, t.b.publishers
	if t.err != nil || t.complete || t.fromOtherLocked() || !s.shared && len(list) < 2 {
		return nil
	}
	if !s.shared {
		s.share()
		some = list
	}
	s.updateClaims(list)
	for _, p := range some {
		since, offered := p.offers(t.key)
		if !offered {
			continue
		}
		id := feeder{p.source, p.relay}
		present, rerouted := s.follow(p, since)
		gone, tried := s.departed[id]
		if present || tried && since <= gone.since || !t.wantsLocked(id) {
			continue
		}
		moved := !p.local && (rerouted || s.hadFeedFrom(p.relay))
		delete(s.departed, id)
		w := s.open(p.source, feedParallel)
		f := w.feed
		f.relay, f.local, f.offered, f.moved = p.relay, p.local, since, moved
		earlier, known := before[p.id()].offers(t.key)
		newcomer := before != nil && !rerouted && (!known || earlier < since)
		if newcomer && (len(t.groups) > 0 || t.wanted.Start.Kind != StartAt) {
			f.resume = &Start{Kind: StartFresh} // its groups may have other numbers
		}
		opened = append(opened, w)
	}
	s.elect()
	s.prune()
	s.markAdrift(list)
	if len(s.departed) > 2*len(list) { // the recent ones are kept as reasons for other relays
		maps.DeleteFunc(s.departed, func(id feeder, _ departure) bool { return !t.b.hasFeederLocked(id, t.key) })
	}
	t.concludeLocked()
	return opened
}

// hasFeederLocked reports whether a publisher still offers a track over the same route.
func (b *Broadcast) hasFeederLocked(id feeder, key TrackKey) bool {
	return slices.ContainsFunc(b.publishers, func(p publisher) bool {
		_, offered := p.offers(key)
		return offered && id == feeder{p.source, p.relay}
	})
}

// share prepares the feeds for several publishers.
func (s *feedSet) share() {
	s.shared, s.stranded, s.departed = true, false, make(map[feeder]departure)
	s.end(feedDraining, feedSecond)
	if f := s.in[feedJoining]; f != nil {
		s.put(f, feedParallel)
	}
}

// follow looks at the feeds from p. present: one is on its current route. rerouted: one is on another.
func (s *feedSet) follow(p publisher, since uint64) (present, rerouted bool) {
	var current *feed
	for _, f := range s.all() {
		if f.source == p.source && (p.local || f.relay == 0) { // it was opened before the publishers were known
			f.relay, f.local = p.relay, p.local
		}
		if f.relay != p.relay || p.local && f.source != p.source {
			continue
		}
		f.rerouted = f.source != p.source
		rerouted = rerouted || f.rerouted
		if !f.rerouted {
			current = f
			f.offered = cmp.Or(f.offered, since)
		}
	}
	if current != nil && current.caughtUp {
		s.endRerouted(current)
	}
	return current != nil, rerouted
}

// endRerouted ends the feeds that f replaces, because they come from the same relay over an earlier route.
func (s *feedSet) endRerouted(f *feed) {
	for _, old := range s.all() {
		if old.rerouted && !f.rerouted && old.relay == f.relay {
			s.remove(old)
		}
	}
}

// wantsLocked reports whether anybody wants the track from a publisher.
func (t *Track) wantsLocked(from feeder) bool {
	fromAnyone := t.holders + t.feeding
	for relay, n := range t.heldFrom {
		if t.feeds.serves(from, relay) {
			return true
		}
		fromAnyone -= n
	}
	for o, n := range t.options {
		if t.feeds.serves(from, o.Relay) {
			return true
		}
		fromAnyone -= n
	}
	return fromAnyone > 0
}

// prune ends the feeds from other relays that no reader wants. The last feed stays, since its source releases the
// track.
func (s *feedSet) prune() {
	if !s.shared || s.t.holders == 0 {
		return
	}
	for _, f := range s.all() {
		if !f.local && len(s.parallel) > 0 && !s.t.wantsLocked(f.feeder()) {
			s.remove(f)
		}
	}
}

// depart ends the feed of a track with several publishers, and the track if that was the last. It returns false for
// other tracks.
func (w *TrackWriter) depart(err error, lost bool) bool {
	t := w.t
	t.b.mu.Lock()
	t.mu.Lock()
	shared := t.feeds.shared && !t.complete
	var opened []*TrackWriter
	if shared && w.feed.state != feedEnded {
		opened = t.departLocked(w.feed, err, lost)
	}
	t.mu.Unlock()
	t.b.mu.Unlock()
	openAll(opened)
	return shared
}

// departLocked is depart for a feed that has not ended. It needs Broadcast.mu too.
func (t *Track) departLocked(f *feed, err error, lost bool) (opened []*TrackWriter) {
	s := &t.feeds
	if errors.Is(err, ErrRestarted) {
		if t.followRestartLocked(f) {
			t.forgetLocked(err)
		}
		t.changed.Open()
		return nil
	}
	if err == errFinished {
		t.endReason = f.endReason
	}
	gone := departure{err: err, answered: f.answered, lost: lost}
	if f.follows.answered && !f.answered && !lost {
		gone = f.follows
	}
	gone.since = f.offered
	s.departed[f.feeder()] = gone
	if gone.weight() >= s.outcome.weight() {
		s.outcome = gone
	}
	var written []*Group
	for _, g := range t.groups {
		if g.set != nil && !lost && slices.Contains(g.writers, f) {
			g.set.released = true
			written = append(written, g)
		}
	}
	s.remove(f)
	for _, g := range written {
		t.changedLocked(g, nil, false)
	}
	t.changed.Open()
	s.markAdrift(t.b.publishers)
	if !lost {
		opened = t.askNewcomersLocked(f.feeder(), gone)
	}
	t.concludeLocked()
	return opened
}

// askNewcomersLocked follows the end of a feed. If a publisher has come to its relay since it began, that relay may have
// ended it before, and is asked once more. It needs Broadcast.mu too.
func (t *Track) askNewcomersLocked(from feeder, gone departure) (opened []*TrackWriter) {
	for _, p := range t.b.publishers {
		if since, _ := p.offers(t.key); from == (feeder{p.source, p.relay}) && since > gone.since {
			opened = t.gatherLocked([]publisher{p}, map[publisherID]publisher{})
		}
	}
	for _, w := range opened {
		w.feed.follows = gone
	}
	return opened
}

// concludeLocked ends a track with several publishers if it has no feed, unless another route may replace one that was
// lost. It needs Broadcast.mu too.
func (t *Track) concludeLocked() {
	s := &t.feeds
	if !s.empty() {
		return
	}
	for id, gone := range s.departed {
		if gone.lost && t.holders > 0 && t.b.hasFeederLocked(id, t.key) {
			return
		}
	}
	if s.outcome.err == errFinished {
		t.finishLocked(nil)
	}
	t.forgetLocked(cmp.Or(s.outcome.err, ErrNotFound))
}

// forgetLocked closes the track, so that the next reader opens a new one. It needs Broadcast.mu too.
func (t *Track) forgetLocked(err error) {
	t.orphan = true
	t.closeLocked(err)
	if t.b.tracks[t.key] == t {
		delete(t.b.tracks, t.key)
	}
}

// askAgainLocked forgets that the publishers at a relay did not have the track, when another relay asks for them.
func (t *Track) askAgainLocked(relay uint64) {
	for id, gone := range t.feeds.departed {
		if id.relay == relay && !gone.answered && !gone.lost && !gone.replaced {
			delete(t.feeds.departed, id)
		}
	}
}

// Relay returns the hop id of the relay whose publishers the writer's source is asked for. It is 0 unless the namespace
// is shared.
func (w *TrackWriter) Relay() uint64 {
	w.t.mu.Lock()
	defer w.t.mu.Unlock()
	if w.t.fromOtherLocked() {
		return 0
	}
	return w.feed.relay
}

// sharedSupplyLocked returns the source to fetch groups of a track with several publishers from, or nil. A relay
// prefers its own publishers, then the lowest hop id, and then foreign relays, so that a fetch never comes back to it.
func (t *Track) sharedSupplyLocked() Source {
	feeds := slices.DeleteFunc(t.feeds.all(), func(f *feed) bool { return !f.answered })
	if len(feeds) == 0 {
		return nil
	}
	rank := func(f *feed) uint64 {
		switch {
		case f.local:
			return 0
		case route.IsForeign(f.relay):
			return math.MaxUint64
		}
		return f.relay
	}
	return slices.MinFunc(feeds, func(a, b *feed) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), t.feeds.claims.compare(a.relay, b.relay))
	}).source
}
