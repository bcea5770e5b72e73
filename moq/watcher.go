package moq

import (
	"context"
	"maps"
	"slices"

	"github.com/moqmesh/moqmesh/internal/route"
	"github.com/moqmesh/moqmesh/moq/wire"
)

// Change is a kind of change of a watched path.
type Change uint8

const (
	// Started: the path is now available.
	Started Change = iota
	// Updated: the hops or the cost have changed, but not the publisher.
	Updated
	// Replaced: another publisher has taken over the path, and subscriptions to the old one end.
	Replaced
	// Ended: the path is no longer available.
	Ended
)

// String names the change.
func (c Change) String() string {
	return [...]string{Started: "started", Updated: "updated", Replaced: "replaced", Ended: "ended"}[c]
}

// Event is a change of a watched path.
type Event struct {
	Path      string // absolute
	Suffix    string // below the watched prefix
	Change    Change
	Route     route.Choice // the route that the reader is told; not for Ended
	Rerouted  bool         // with Updated: the hops have changed, not only the price
	Broadcast *Broadcast   // nil if requests cannot be served yet, see Await
	// Below is the part of Path below the announced path, for TrackKey.Suffix. It is usually empty,
	// except if the watched prefix is inside a broadcast.
	Below string

	identity *route.Identity
}

// Watcher reports the announcements at and below a prefix to one reader. If the prefix itself is
// not announced, the closest announced parent counts. The watcher remembers which paths have
// changed, not how often, so its memory is limited by the number of paths. Only one goroutine can
// use it at a time.
type Watcher struct {
	o      *Origin
	prefix string
	reader Reader
	wakec  chan struct{}

	// Guarded by o.mu:
	reported map[string]*report // as last reported
	dirty    map[string]struct{}
	queue    []string // changed paths in order
}

// report is what a reader was told about a path.
type report struct {
	route route.Choice
	b     *Broadcast // nil if it was told a standby route

	identity *route.Identity // nil = unknown
}

// Watch starts with all available paths, sorted.
func (o *Origin) Watch(prefix string, r Reader) *Watcher {
	o.mu.Lock()
	defer o.mu.Unlock()
	w := &Watcher{
		o: o, prefix: prefix, reader: r, wakec: make(chan struct{}, 1),
		reported: make(map[string]*report), dirty: make(map[string]struct{}),
	}
	if o.watchers[prefix] == nil {
		o.watchers[prefix] = make(map[*Watcher]struct{})
		o.watched.add(prefix)
	}
	o.watchers[prefix][w] = struct{}{}
	w.markAllLocked()
	return w
}

// Recheck looks at all paths again, because the reader's Allow allows more or less than before.
func (w *Watcher) Recheck() {
	w.o.mu.Lock()
	defer w.o.mu.Unlock()
	for _, path := range slices.Sorted(maps.Keys(w.reported)) {
		w.markLocked(path)
	}
	w.markAllLocked()
}

// markAllLocked marks everything that the reader may see. It releases the lock in between.
func (w *Watcher) markAllLocked() {
	if t, _ := w.o.coverLocked(w.prefix, w.reader); t != nil && w.mayCover() {
		w.markLocked(w.prefix)
	}
	for path := range w.o.availableLocked(w.prefix, w.reader) {
		w.markLocked(path)
	}
}

// mayCover reports whether the reader may learn that a parent path serves the prefix.
func (w *Watcher) mayCover() bool {
	return w.reader.Allow == nil || w.reader.Allow(w.prefix)
}

func (w *Watcher) markLocked(path string) {
	if _, ok := w.dirty[path]; ok {
		return
	}
	w.dirty[path] = struct{}{}
	w.queue = append(w.queue, path)
	select {
	case w.wakec <- struct{}{}:
	default:
	}
}

// Close stops watching.
func (w *Watcher) Close() {
	o := w.o
	o.mu.Lock()
	defer o.mu.Unlock()
	beside := o.watchers[w.prefix]
	if _, open := beside[w]; !open {
		return
	}
	if delete(beside, w); len(beside) == 0 {
		delete(o.watchers, w.prefix)
		o.watched.remove(w.prefix)
	}
}

// Pending is the number of paths that have changed and were not read.
func (w *Watcher) Pending() int {
	w.o.mu.Lock()
	defer w.o.mu.Unlock()
	return len(w.queue)
}

// Changed gets a token when Next may have something.
func (w *Watcher) Changed() <-chan struct{} { return w.wakec }

// Next returns the next change; ok is false when there is none now.
func (w *Watcher) Next() (ev Event, ok bool) {
	w.o.mu.Lock()
	defer w.o.mu.Unlock()
	for n := 1; len(w.queue) > 0; n++ {
		if n%pathBatch == 0 { // none of them was for this reader
			w.o.yieldLocked()
		}
		path := w.queue[0]
		w.queue = w.queue[1:]
		delete(w.dirty, path)
		if ev, ok = w.reportLocked(path); ok {
			return ev, true
		}
	}
	return Event{}, false
}

// Wait waits for the next change.
func (w *Watcher) Wait(ctx context.Context) (Event, error) {
	for {
		if ev, ok := w.Next(); ok {
			return ev, nil
		}
		select {
		case <-w.wakec:
		case <-ctx.Done():
			return Event{}, context.Cause(ctx)
		}
	}
}

// reportLocked compares path with what was told last.
func (w *Watcher) reportLocked(path string) (ev Event, ok bool) {
	suffix, _ := wire.TrimPathPrefix(path, w.prefix)
	ev = Event{Path: path, Suffix: suffix}
	old, now := w.reported[path], w.o.offerLocked(path, w.reader)
	if now == nil && path == w.prefix {
		now, ev.Below = w.o.coverLocked(path, w.reader)
	}
	if now != nil && w.reader.Allow != nil && !w.reader.Allow(path) { // no longer, see Recheck
		now, ev.Below = nil, ""
	}
	switch {
	case now == nil && old == nil:
		return ev, false
	case now == nil:
		ev.Change = Ended
		delete(w.reported, path)
		return ev, true
	case old == nil:
		ev.Change = Started
	case !old.continues(now), !w.reader.Publications && old.takenOver(now):
		ev.Change = Replaced
	case old.b != now.b || !alike(old.route, now.route) || !old.identity.Equal(now.identity):
		ev.Change, ev.Rerouted = Updated, !slices.Equal(old.route.Hops, now.route.Hops)
	default:
		return ev, false
	}
	ev.Route, ev.Broadcast, ev.identity = now.route, now.b, now.identity
	w.reported[path] = now
	return ev, true
}

// alike says whether two routes look the same to a reader.
func alike(a, b route.Choice) bool {
	return a.Warm == b.Warm && a.Cold == b.Cold && slices.Equal(a.Hops, b.Hops) && a.Metrics.Equal(b.Metrics)
}

// continues says whether a subscription may go on over the new route: it leads to the
// same broadcast, or at least to the same publisher.
func (t *report) continues(now *report) bool {
	if t.b != nil && now.b != nil {
		return t.b == now.b
	}
	return t.route.Publisher() != 0 && t.route.Publisher() == now.route.Publisher()
}

// takenOver says whether a shared namespace has another id. Relays keep its other tracks, but to anybody else it is
// another broadcast.
func (t *report) takenOver(now *report) bool {
	return route.IsShared(t.route.Publisher()) && t.route.Publisher() != now.route.Publisher()
}

// offerLocked is what a reader should know of path; nil: nothing.
func (o *Origin) offerLocked(path string, r Reader) *report {
	c, ok := o.table.Offer(path, r.route())
	if !ok {
		return nil
	}
	offered := &report{route: c}
	if n := o.names[path]; n != nil {
		if o.continuesLocked(path, n, c) {
			offered.b = n.b
		}
		offered.identity = n.identityLocked(c, offered.b)
	}
	if c.Metrics != nil {
		c.Metrics.Identity = offered.identity
	}
	if offered.b != nil && offered.b.moves && c.Metrics != nil {
		c.Metrics.Began = offered.b.began.Load()
	}
	return offered
}

// coverLocked is what a reader should know of the nearest announced path above.
func (o *Origin) coverLocked(path string, r Reader) (t *report, below string) {
	for at := path; ; at = parent(at) {
		if t := o.offerLocked(at, r); t != nil && o.serves(at, path) {
			below, _ = wire.TrimPathPrefix(path, at)
			return t, below
		}
		if at == "" {
			return nil, ""
		}
	}
}
