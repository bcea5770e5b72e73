package moq

import (
	"errors"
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

// LoopWatch finds such a loop. Only one goroutine can use it at a time.
type LoopWatch struct {
	Track *Track
	Relay uint64 // where the publishers are

	largest   largestObject // at the last call
	suspected time.Time     // since when the feed has looked like a loop; zero = it does not
}

// Looping reports whether the feed from the publishers has to be taken for a loop: it has changed its route, and for ten
// seconds no route to them has had the track, while that has had other publishers or no new object. Call it every few
// seconds.
func (w *LoopWatch) Looping(now time.Time) bool {
	adrift := func(f *feed) bool { return f.relay == w.Relay && f.adrift }
	other := func(f *feed) bool { return f.relay != w.Relay && f.answered && !f.adrift }
	t := w.Track
	t.mu.Lock()
	defer t.mu.Unlock()
	feeds, largest := t.feeds.all(), t.largestObjectLocked()
	useless := largest == w.largest || slices.ContainsFunc(feeds, other)
	w.largest = largest
	if !useless || !slices.ContainsFunc(feeds, adrift) {
		w.suspected = time.Time{}
		return false
	}
	if w.suspected.IsZero() {
		w.suspected = now
	}
	return now.Sub(w.suspected) >= orphanTimeout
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

// markAdrift finds the feeds that have moved, and whose publishers are not in a list. It also finds those on an earlier
// route to publishers that have ended or refused the track over the current one.
func (s *feedSet) markAdrift(list []publisher) {
	for _, f := range s.all() {
		i := slices.IndexFunc(list, func(p publisher) bool {
			_, offered := p.offers(s.t.key)
			return offered && p.relay == f.relay
		})
		if i < 0 {
			f.adrift = f.moved
		} else {
			f.adrift = f.rerouted && s.departed[feeder{list[i].source, f.relay}].byPublishers()
		}
	}
}

// byPublishers reports whether the publishers have ended or refused the track, as opposed to a failure of the route.
func (d departure) byPublishers() bool {
	said := func(reason error) bool { return errors.Is(d.err, reason) }
	return !d.lost && slices.ContainsFunc([]error{errFinished, ErrNotFound, ErrClosed, ErrCancelled}, said)
}
