package moq

import (
	"errors"
	"slices"

	"github.com/moqmesh/moqmesh/internal/route"
)

// A name that is not shared (see publishers.go) can have several publishers, too. The newest one serves, as it may be
// one that was restarted, but it may announce the broadcast before all its tracks exist. Tracks that it lacks are
// requested from the others. When nobody reads them any more, the next reader tries the newest publisher again.

// lacks reports whether err means that a publisher does not have a track. Some refuse without a
// reason.
func lacks(err error) bool {
	return errors.Is(err, ErrNotFound) || errors.Is(err, ErrUnroutable) || errors.Is(err, ErrCancelled)
}

// others returns the sources of other publishers of a path, the best first.
func (o *Origin) others(path string) (list []Source) {
	o.mu.Lock()
	defer o.mu.Unlock()
	n := o.names[path]
	if n == nil {
		return nil
	}
	for _, c := range o.table.Others(path) {
		if s, here := n.supply(c.Peer); here && s.source != nil {
			list = append(list, s.source)
		}
	}
	return list
}

// tryOthers requests a track from the next publisher because that of w does not have it. It returns
// false if there is none, nobody is waiting, or the track is there after all.
func (b *Broadcast) tryOthers(w *TrackWriter) bool {
	if b.others == nil {
		return false
	}
	others := b.others()
	source, next := b.moveToOther(w, others)
	if next == nil {
		return false
	}
	source.Open(next)
	return true
}

func (b *Broadcast) moveToOther(w *TrackWriter, others []Source) (Source, *TrackWriter) {
	b.mu.Lock()
	defer b.mu.Unlock()
	t := w.t
	t.mu.Lock()
	defer t.mu.Unlock()
	if b.err != nil || t.err != nil || t.complete || t.arrived > 0 || t.holders == 0 || !t.feeds.sole(w.feed) {
		return nil, nil
	}
	if t.describedLocked() { // the publisher has it, and only the route has failed
		return nil, nil
	}
	lacking := append(slices.Clip(t.feeds.lacking), w.feed.source)
	for _, source := range others {
		if slices.Contains(lacking, source) {
			continue
		}
		t.feeds.keepOnly(nil)
		t.feeds.lacking, t.info, t.start = lacking, nil, origins{}
		t.properties, t.reported = nil, largestObject{}
		return source, t.feeds.open(source, feedActive)
	}
	return nil, nil
}

// describedLocked reports whether the track's info is known to come from its publisher. Protocols without any get the
// default before the publisher has answered.
func (t *Track) describedLocked() bool {
	assumed := DefaultTrackInfo
	assumed.MaxAge = t.cache.clamp(assumed.MaxAge)
	return t.info != nil && *t.info != assumed
}

// fromOtherLocked reports whether the track comes from another publisher than its broadcast.
func (t *Track) fromOtherLocked() bool { return len(t.feeds.lacking) > 0 }

// HasStandby reports whether the track comes from its publisher directly, and another publisher is
// ready to take over its broadcast.
func (w *TrackWriter) HasStandby() bool { return w.t.b.standby != nil && w.t.b.standby() }

func (o *Origin) hasStandby(path string) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.monitor.on && o.table.HasStandby(path)
}

// Publisher returns the hop id of the publisher whose track the writer continues; 0 if that is unknown. A relay names it
// when it subscribes, because its neighbour may have switched to another one since its last announcement.
func (w *TrackWriter) Publisher() uint64 {
	w.t.mu.Lock()
	defer w.t.mu.Unlock()
	if w.t.fromOtherLocked() {
		return 0
	}
	return w.t.b.publisher.Load()
}

// MayComeFrom reports whether the broadcast can be that of a publisher, see [TrackWriter.Publisher].
func (b *Broadcast) MayComeFrom(publisher uint64) bool {
	own := b.publisher.Load()
	same := route.NarrowPublisher(own) == route.NarrowPublisher(publisher)
	return publisher == 0 || own == 0 || same || route.IsShared(own) && route.IsShared(publisher)
}
