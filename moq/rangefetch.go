package moq

import (
	"context"
	"iter"
	"slices"

	"github.com/moqmesh/moqmesh/internal/route"
)

// HoldLive is Hold for a track that this process publishes or receives now. For any other it returns nil, and does not
// ask the source. With a relay (see [SubscribeOptions.Relay]), a track with several publishers counts only if those at
// that relay are here.
func (b *Broadcast) HoldLive(key TrackKey, relay uint64) *Track {
	b.mu.Lock()
	defer b.mu.Unlock()
	t := b.tracks[key]
	if t == nil {
		return nil
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	received := t.answeredLocked() && t.err == nil && !t.complete && (len(t.groups) > 0 || t.readersLocked() > 0)
	if relay != 0 && t.feeds.shared {
		_, anywhere := route.Excluded(relay)
		here := func(f *feed) bool { return (f.local || anywhere) && f.answered && t.feeds.serves(f.feeder(), relay) }
		received = received && slices.ContainsFunc(t.feeds.all(), here)
	}
	if b.sourced && !received {
		return nil
	}
	t.holders++
	t.updateDemandLocked()
	return t
}

// Sources yields the sources that may have a track, in the order in which to ask them, each with the relay to name in
// that request. See [SubscribeOptions.Relay], also for the argument.
//
// A nil source stands for other publishers that have to be found with Hold. Their relays would pass a request on to
// each other without end, whereas they open a track only once.
func (b *Broadcast) Sources(key TrackKey, relay uint64) iter.Seq2[Source, uint64] {
	b.mu.Lock()
	first, list := b.source, slices.Clone(b.publishers)
	b.mu.Unlock()
	if len(list) > 1 {
		claimed := claimsOf(list, key)
		list = slices.DeleteFunc(list, func(p publisher) bool {
			_, offered := p.offers(key)
			return !offered || !claimed.serves(feeder{p.source, p.relay}, relay)
		})
	} else if list = nil; first != nil {
		list = append(list, publisher{source: first})
		if b.others != nil && len(b.others()) > 0 {
			list = append(list, publisher{})
		}
	}
	return func(yield func(Source, uint64) bool) {
		for _, p := range list {
			if !yield(p.source, p.relay) {
				return
			}
		}
	}
}

// IsShared reports whether the broadcast is a namespace that any number of publishers can share.
func (b *Broadcast) IsShared() bool { return route.IsShared(b.publisher.Load()) }

// WatchPublisher returns a function that reports whether the broadcast has ended or got another publisher since this
// call. For a shared namespace that includes the restart of a track at any relay.
func (b *Broadcast) WatchPublisher() (changed func() bool) {
	first := b.publisher.Load()
	return func() bool { return b.publisher.Load() != first || b.Err() != nil }
}

// Source returns the source to fetch from, which is nil while no route leads to it. local: this process publishes the
// track, so a group that is not here does not exist.
func (t *Track) Source() (s Source, local bool) { return t.supply(), !t.b.sourced }

// Shared reports whether the track has been requested from several publishers, of which Source is only one.
func (t *Track) Shared() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.feeds.shared
}

// Has reports whether a group is in the track, or has been fetched whole.
func (t *Track) Has(sequence uint64) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	f := t.fetched[sequence]
	return t.findLocked(sequence) != nil || f != nil && f.g.finished && f.g.first == 0 && !f.growing
}

// Backfill returns a writer for a past group that has been fetched as a part of a range. The group has no readers and
// does not count in the cache until [GroupWriter.Keep] is called, so the writer can simply be dropped. Do not flush it.
func (t *Track) Backfill(sequence uint64) *GroupWriter {
	return &GroupWriter{g: &Group{Sequence: sequence, track: t, backfill: true}}
}

// Keep completes a group from [Track.Backfill], and caches it for later fetches. lifetime is the [Track.Lifetime] from
// before the group was requested; if that has ended, the group is not cached.
func (w *GroupWriter) Keep(lifetime context.Context) {
	g, t := w.g, w.g.track
	defer t.cache.enforce()
	t.mu.Lock()
	defer t.mu.Unlock()
	growing := t.largestObjectLocked().group <= g.Sequence
	if growing || w.left > 0 || t.err != nil || t.orphan || t.fetched[g.Sequence] != nil || lifetime.Err() != nil {
		return
	}
	if t.fetched == nil {
		t.fetched = make(map[uint64]*fetch)
	}
	t.fetched[g.Sequence] = &fetch{g: g}
	g.finishLocked()
	t.changedLocked(g, nil, false)
}
