package moq

import "time"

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
