package moq

import (
	"cmp"
	"context"
	"sync/atomic"
	"time"
)

// Demand is the combined demand of all subscribers of a track.
type Demand struct {
	Subscribers int           // including fetches that read from the feed
	Holders     int           // subscribers, fetches, and requests for the track's info
	Priority    uint8         // highest of all
	MaxAge      time.Duration // longest of all, at most the track's own
	Start       Start         // lowest of all
	Named       Limit         // lowest group that any reader requested by number
	End         Limit         // highest of all; unset if any reader has none
	Over        bool          // this feed is no longer needed
}

// Wanted waits until somebody subscribes to the track. If the track is closed first, it returns the reason.
func (w *TrackWriter) Wanted(ctx context.Context) error {
	for {
		d, changed := w.Demand()
		if d.Subscribers > 0 {
			return nil
		}
		if d.Over {
			w.t.mu.Lock()
			defer w.t.mu.Unlock()
			return cmp.Or(w.t.err, ErrCancelled)
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// Demand returns the current demand on this feed, and a channel that receives a token after each
// change.
func (w *TrackWriter) Demand() (Demand, <-chan struct{}) {
	t := w.t
	t.mu.Lock()
	defer t.mu.Unlock()
	if w.feed.state == feedEnded {
		return Demand{Over: true}, w.feed.demandC
	}
	d := t.wanted
	if t.info != nil {
		d.MaxAge = min(d.MaxAge, t.info.MaxAge)
	}
	if w.feed.resume != nil {
		d.Start = *w.feed.resume
	}
	return d, w.feed.demandC
}

// countOptionsLocked adds n subscribers with these options.
func (t *Track) countOptionsLocked(o SubscribeOptions, more int) {
	if t.options[o] += more; t.options[o] == 0 {
		delete(t.options, o)
	}
}

// updateDemandLocked recomputes the demand after a change of the subscribers.
func (t *Track) updateDemandLocked() {
	var d Demand
	first := true
	for o := range t.options { // thousands of subscribers share a few options
		if o.Start.Kind == StartAt && (!d.Named.Set || o.Start.Group < d.Named.V) {
			d.Named = Limit{Set: true, V: o.Start.Group}
		}
		if first {
			d = Demand{Priority: o.Priority, MaxAge: o.MaxAge, Start: o.Start, Named: d.Named, End: o.End}
			first = false
			continue
		}
		d.Priority = max(d.Priority, o.Priority)
		d.MaxAge = max(d.MaxAge, o.MaxAge)
		d.Start = d.Start.widen(o.Start)
		d.End = d.End.widen(o.End)
	}
	if t.readersLocked() == 0 && t.feeding > 0 {
		d = t.wanted // a fetch continues with the previous demand
	}
	d.Subscribers, d.Holders = t.readersLocked()+t.feeding, t.holders+t.feeding
	if d == t.wanted {
		return
	}
	if old := t.wanted; !t.start.original.Set && old.Subscribers > 0 && (d.MaxAge > old.MaxAge || d.Start != old.Start || d.Named != old.Named) {
		t.start.original = t.firstLocked()
	}
	if t.wanted.Subscribers == 0 {
		t.wantedAt = t.cache.clock.Load()
	}
	t.wanted, t.askedPast = d, t.askedPast || d.asksPast()
	t.feeds.demandChanged(d)
}

// carry counts the subscriptions to a broadcast, and tells the origin when the first one starts and
// the last one ends. In between, pulling the broadcast through this process costs nothing extra.
type carry struct {
	readers atomic.Int64
	viewers atomic.Int64           // readers that are not relays; the origin is told of the first and the last, too
	waiting atomic.Int64           // requests that wait for a track's info; the same
	changed atomic.Pointer[func()] // nil if no route depends on it
}

// add counts a reader in, or with -1 out.
func (c *carry) add(n int64, viewer bool) {
	firstOrLast := func(count *atomic.Int64) bool { return count.Add(n) == max(n, 0) }
	news := viewer && firstOrLast(&c.viewers)
	news = firstOrLast(&c.readers) || news
	if f := c.changed.Load(); news && f != nil {
		(*f)()
	}
}

// wait counts a request in, or with -1 out.
func (c *carry) wait(n int64) {
	news := c.waiting.Add(n) == max(n, 0)
	if f := c.changed.Load(); news && f != nil {
		(*f)()
	}
}

// needed reports whether anybody depends on the route.
func (c *carry) needed() bool { return c.on() || c.waiting.Load() > 0 }

// on reports whether there is a subscription.
func (c *carry) on() bool { return c.readers.Load() > 0 }
