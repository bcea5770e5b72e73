package moq

import (
	"context"
	"slices"
	"time"
)

// A broadcast whose last route has gone is an orphan: its subscriptions continue as long as its source delivers. If it
// has ever changed its route, that source may be a relay that pulls it from us. Such a loop has no routes left that
// could break it, and no data, which is how a relay finds it.

// orphanTimeout is how long such an orphan is kept without data.
const orphanTimeout = 10 * time.Second

// OnOrphanTimeout sets a function that is told the path of each broadcast that is closed because it has neither a route
// nor data, from the goroutine that calls Advance. It needs MonitorLinks.
func (o *Origin) OnOrphanTimeout(f func(path string)) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.monitor.onOrphan = f
}

// orphan detaches a broadcast from its routes.
func (o *Origin) orphan(b *Broadcast) {
	if rerouted := b.detach(); !rerouted || !b.carried.on() {
		return
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.monitor.on {
		o.monitor.orphans[b] = o.now
		o.signalLocked()
	}
}

// sampleOrphans closes those that have timed out, and forgets those without readers.
func (o *Origin) sampleOrphans(now time.Time, orphans []*Broadcast) {
	for _, b := range orphans {
		fed := b.sample(sampleEvery, true).bytes > 0
		o.mu.Lock()
		if fed {
			o.monitor.orphans[b] = now
		}
		expired := now.Sub(o.monitor.orphans[b]) >= orphanTimeout
		if expired || !b.carried.on() {
			delete(o.monitor.orphans, b)
		}
		report := o.monitor.onOrphan
		o.mu.Unlock()
		if !expired {
			continue
		}
		b.Close(ErrClosed)
		if path, ok := b.path.Load().(string); ok && report != nil {
			report(path)
		}
	}
}

// In a shared namespace the same can happen to the feeds from the publishers at one relay. While the withdrawal of
// those spreads, relays try each other's outdated routes, and can end up pulling the track from each other.

// loopCheckEvery is how often AwaitLoop looks at the feeds.
const loopCheckEvery = 2 * time.Second

// AwaitLoop waits until the feed from the publishers at a relay has to be taken for a loop: it has changed its route,
// and for ten seconds there has been no route to them, while the track has had other publishers or no new object. It
// returns false if ctx ends first.
func (t *Track) AwaitLoop(ctx context.Context, relay uint64) bool {
	adrift := func(f *feed) bool { return f.relay == relay && f.adrift }
	other := func(f *feed) bool { return f.relay != relay && f.answered && !f.adrift }
	var before largestObject
	var suspected time.Duration
	for {
		select {
		case <-ctx.Done():
			return false
		case <-time.After(loopCheckEvery):
		}
		t.mu.Lock()
		feeds, largest := t.feeds.all(), t.largestObjectLocked()
		useless := largest == before || slices.ContainsFunc(feeds, other)
		suspect := useless && slices.ContainsFunc(feeds, adrift)
		t.mu.Unlock()
		before = largest
		switch {
		case !suspect:
			suspected = 0
		case suspected >= orphanTimeout:
			return true
		default:
			suspected += loopCheckEvery
		}
	}
}

// hadFeedFrom reports whether a feed from the publishers at a relay has ended.
func (s *feedSet) hadFeedFrom(relay uint64) bool {
	for id := range s.departed {
		if id.relay == relay {
			return true
		}
	}
	return false
}

// markAdrift finds the feeds that have moved, and whose publishers are not in a list.
func (s *feedSet) markAdrift(list []publisher) {
	for _, f := range s.all() {
		f.adrift = f.moved && !slices.ContainsFunc(list, func(p publisher) bool {
			_, offered := p.offers(s.t.key)
			return offered && p.relay == f.relay
		})
	}
}
