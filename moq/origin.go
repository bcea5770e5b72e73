package moq

import (
	"context"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/gate"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/route"
)

// MaxHops is the longest hop list in any protocol.
const MaxHops = 32

// MaxCost is the highest route cost.
const MaxCost = route.MaxCost

// Origin is a name space of broadcasts: for each path it has the routes that lead there and the
// broadcast of the chosen one. Sessions join it, announce broadcasts to it and read them. Somebody
// has to call Advance when Due says so, because routes also change with time; session.Keep does
// that.
type Origin struct {
	id        uint64
	cache     *Cache
	seeker    Seeker                         // nil = none
	separated func(parent, path string) bool // nil = never

	keeper chan struct{} // has a token while somebody calls Advance
	moving sync.Mutex    // held while broadcasts are moved, to keep their order

	withheld   atomic.Uint64 // see CountWithheld
	uncombined atomic.Uint64 // see CountUncombined

	mu       sync.Mutex // guards what follows
	table    *route.Table
	now      time.Time // latest time known; a time in the past before the first
	joined   uint64    // number of connections and publications so far
	minted   uint64    // number of identities that were made up
	names    map[string]*name
	paths    pathList                         // the keys of names
	serving  int                              // number of available names
	watchers map[string]map[*Watcher]struct{} // by prefix
	watched  pathList                         // the keys of watchers
	carries  pathQueue                        // paths that have gained or lost readers since Advance
	moves    []func()                         // pending switches and ends of broadcasts
	changed  gate.Gate                        // opens when any path changes
	duec     chan struct{}                    // has a token when Due may have changed

	publications map[string]map[string]publication // by namespace and path

	monitor   monitor
	protects  func(path string) bool // nil: none
	protected map[string]struct{}    // paths that it matches and that have readers
	plan      route.Plan             // nil: none
	replan    bool                   // plan or protects has changed since Advance
}

// name is an announced path. Guarded by Origin.mu.
type name struct {
	supplies []supply   // one for each connection that announces it
	serving  route.Peer // whose supply feeds b
	b        *Broadcast // nil if there is none
	from     uint64     // publisher of b
	began    time.Time  // when b did
	second   supply     // that feeds b as well; zero = none
	switched *Switch    // the last one; nil: none

	several   bool              // it is shared, and has more than one publisher
	extended  map[Source]Source // its sources, by those of the prefixes that they were made of
	published bool              // it is the path of a publication that has a route
}

// supply is what a connection offers under a path: a source, or for this process a broadcast.
type supply struct {
	peer   route.Peer
	from   *Neighbour
	source Source
	own    *Broadcast

	publisher uint64          // first hop of the route; 0 = none
	began     int64           // see [route.Metrics.Began]
	identity  *route.Identity // nil = none was stated

	surcharged bool // the price tells of trouble before the neighbour
	foreign    bool // the route has crossed a link without our metrics
	shared     bool // the route leads to a shared namespace
}

func (n *name) supply(p route.Peer) (s supply, ok bool) {
	for _, s := range n.supplies {
		if s.peer == p && !s.from.left {
			return s, true
		}
	}
	return s, false
}

func (n *name) drop(p route.Peer) {
	n.supplies = slices.DeleteFunc(n.supplies, func(s supply) bool { return s.peer == p })
}

// NewOrigin returns an empty origin. id is the hop id of this process, 1 to 2^62-1 (below 2^53 for
// old browsers); 0 keeps it secret.
func NewOrigin(id uint64, cache *Cache) *Origin {
	return NewRoutedOrigin(route.Config{Self: id}, cache)
}

// NewRoutedOrigin is like NewOrigin, with limits for routes.
func NewRoutedOrigin(cfg route.Config, cache *Cache) *Origin {
	cfg.Batch = pathBatch
	return &Origin{
		id: cfg.Self, cache: cache, table: route.New(cfg), names: make(map[string]*name), watchers: make(map[string]map[*Watcher]struct{}),
		now: time.Unix(0, 0), duec: make(chan struct{}, 1), keeper: make(chan struct{}, 1),
		monitor:   monitor{flows: make(map[string]*flow), orphans: make(map[*Broadcast]time.Time)},
		protected: make(map[string]struct{}), publications: make(map[string]map[string]publication),
	}
}

// ID is the hop id of this process.
func (o *Origin) ID() uint64 { return o.id }

// Cache returns the cache for the origin's broadcasts.
func (o *Origin) Cache() *Cache { return o.cache }

// update runs f on the table and applies the changes: it notifies watchers and switches broadcasts
// to other routes. If f changes more than a batch of paths, update goes on until all are done.
func (o *Origin) update(now time.Time, f func(now time.Time) []route.Change) {
	if before, after := o.updateBatch(now, f); after > before {
		for after > 0 {
			runtime.Gosched()
			_, after = o.updateBatch(now, o.table.Advance)
		}
	}
}

// updateBatch is one step of update. It returns the table's backlog before and after f.
func (o *Origin) updateBatch(now time.Time, f func(now time.Time) []route.Change) (before, after int) {
	o.mu.Lock()
	if now.After(o.now) {
		o.now = now
	}
	due, before := o.table.Next(), o.table.Backlog()
	for _, c := range f(o.now) {
		o.settleLocked(c.Name)
	}
	if !o.table.Next().Equal(due) {
		o.signalLocked()
	}
	moving, after := len(o.moves) > 0, o.table.Backlog()
	o.mu.Unlock()
	if moving {
		o.move()
	}
	return before, after
}

// move applies pending switches in order.
func (o *Origin) move() {
	o.moving.Lock()
	defer o.moving.Unlock()
	o.mu.Lock()
	moves := o.moves
	o.moves = nil
	o.mu.Unlock()
	for _, f := range moves {
		f()
	}
}

func (o *Origin) signalLocked() {
	select {
	case o.duec <- struct{}{}:
	default:
	}
}

// settleLocked updates a path after a change of the table.
func (o *Origin) settleLocked(path string) {
	n := o.names[path]
	if n != nil {
		n.supplies = slices.DeleteFunc(n.supplies, func(s supply) bool { return s.from.left })
	}
	if p, ok := route.ParsePublication(path); ok {
		o.settlePublicationLocked(path, p, n)
	} else if n != nil {
		serving, b, pending := n.serving, n.b, len(o.moves)
		o.serveLocked(path, n)
		o.reportApartLocked(path, n, o.shareLocked(path, pending))
		o.secondLocked(path, n, serving != n.serving || b != n.b)
		o.forgetLocked(path, n)
	}
	if n == nil || n.b == nil {
		delete(o.protected, path)
	}
	o.monitorLocked(path, n)
	o.changedLocked(path)
}

// forgetLocked removes a path that has no supplies.
func (o *Origin) forgetLocked(path string, n *name) {
	if len(n.supplies) == 0 && n.b == nil {
		delete(o.names, path)
		o.paths.remove(path)
	}
}

// serveLocked connects the path's broadcast to the serving route. Another route to the same
// publisher continues the broadcast. Another publisher gets a new broadcast, and subscriptions to
// the old one end.
func (o *Origin) serveLocked(path string, n *name) {
	best, ok := o.table.Serving(path)
	if !ok && n.b != nil && n.b.moves && route.IsShared(n.from) && len(o.publications[path]) > 0 {
		n.serving = 0 // the nearest publishers have left, and the route to the next ones is about to come
		return
	}
	if !ok {
		if n.b != nil { // the table keeps a name for as long as it counts as carried
			o.readersChangedLocked(path)
		}
		o.replaceLocked(n, nil)
		n.serving, n.from = 0, 0
		return
	}
	o.followRouteLocked(path, best, n.b == nil || best.Peer != n.serving || n.from != best.Publisher())
	s, here := n.supply(best.Peer)
	switch {
	case !here: // the connection is lost but may return
	case best.Peer == n.serving && n.b != nil && n.from == best.Publisher():
	case s.own != nil:
		o.replaceLocked(n, s.own)
		o.carryLocked(path, s.own)
	case n.b != nil && n.b.moves && o.continuesLocked(path, n, best):
		b, now, wary := n.b, o.now, o.isWaryLocked(path)
		o.moves = append(o.moves, func() { b.reroute(s.source, now, wary) })
	default:
		b := NewBroadcast(o.cache, s.source)
		b.moves = true
		if s.viaRelay() {
			b.began.Store(0)
		}
		b.path.Store(path)
		b.replay.Store(replay.Within(path))
		b.others = func() []Source { return o.others(path) }
		b.standby = func() bool { return o.hasStandby(path) }
		o.replaceLocked(n, b)
		o.carryLocked(path, b)
	}
	n.serving, n.from = best.Peer, best.Publisher()
	if here {
		n.b.publisher.Store(n.from)
		n.dateLocked(s)
		o.identifyLocked(n.b, s)
	}
}

// replaceLocked replaces the broadcast by b, which can be nil.
func (o *Origin) replaceLocked(n *name, b *Broadcast) {
	old := n.b
	n.b, n.began = b, o.now
	if b != nil && old == nil {
		o.serving++
	} else if b == nil && old != nil {
		o.serving--
	}
	if old == nil || old == b {
		return
	}
	old.carried.changed.Store(nil)
	switch {
	case !old.moves: // this process ends its own broadcasts itself
	case b == nil:
		o.moves = append(o.moves, func() { o.orphan(old) })
	default:
		o.moves = append(o.moves, func() { old.Close(ErrUnroutable) })
	}
}

// carryLocked makes the price of path depend on the readers of b.
func (o *Origin) carryLocked(path string, b *Broadcast) {
	changed := func() {
		o.mu.Lock()
		defer o.mu.Unlock()
		o.readersChangedLocked(path)
	}
	b.carried.changed.Store(&changed)
	o.readersChangedLocked(path)
}

// readersChangedLocked has the next Advance tell the table whether a path has readers.
func (o *Origin) readersChangedLocked(path string) {
	o.carries.add(path)
	o.signalLocked()
}

// Claim makes the caller responsible for calling Advance until release. It waits for another caller
// to release it; ok is false if ctx ends first.
func (o *Origin) Claim(ctx context.Context) (release func(), ok bool) {
	select {
	case o.keeper <- struct{}{}:
		return func() { <-o.keeper }, true
	case <-ctx.Done():
		return nil, false
	}
}

// Advance does what is due at now.
func (o *Origin) Advance(now time.Time) {
	for more := true; more; {
		o.updateBatch(now, func(now time.Time) []route.Change {
			changes := append(o.reportPlanLocked(), o.table.Advance(now)...)
			next := o.table.Next()
			changes = append(changes, o.reportCarriesLocked()...)
			more = !o.carries.empty() || !next.IsZero() && !next.After(now)
			return changes
		})
		if more {
			runtime.Gosched()
		}
	}
	o.sample(now)
}

// reportCarriesLocked reports a batch of the paths that have gained or lost readers.
func (o *Origin) reportCarriesLocked() (changes []route.Change) {
	for _, path := range o.carries.takeBatch() {
		changes = append(changes, o.reportCarryLocked(path)...)
	}
	return changes
}

// Due returns when Advance has to be called next; zero = not yet. changed receives a token when
// that may have changed.
func (o *Origin) Due() (at time.Time, changed <-chan struct{}) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !o.carries.empty() || o.replan {
		return o.now, o.duec
	}
	at = o.table.Next()
	if sample := o.monitor.due(); at.IsZero() || !sample.IsZero() && sample.Before(at) {
		at = sample
	}
	return at, o.duec
}

// changedLocked notifies the watchers of path.
func (o *Origin) changedLocked(path string) {
	for at := path; ; at = parent(at) {
		for w := range o.watchers[at] {
			if visible(path, at, w.reader) {
				w.markLocked(path)
			}
		}
		if at == "" {
			break
		}
	}
	below := path + "/"
	if path == "" {
		below = ""
	}
	for prefix := range o.watched.beginning(below) {
		for w := range o.watchers[prefix] {
			if prefix != path && w.mayCover() {
				w.markLocked(prefix)
			}
		}
	}
	o.changed.Open()
}

// Explain lists all routes to path, the best first, with the rule that decided.
func (o *Origin) Explain(path string) []route.Candidate {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.table.Explain(path)
}

// Announcement is a broadcast published by this process.
type Announcement struct {
	n    *Neighbour
	path string
	b    *Broadcast
}

// Publish announces a broadcast of this process. path must be clean (see wire.CleanPath). The
// broadcast also serves requests for paths below it, unless a deeper path is announced. The caller
// closes it.
func (o *Origin) Publish(path string, b *Broadcast) *Announcement { return o.PublishAt(path, b, 0) }

// PublishAt announces a standby: a broadcast with a price that applies while it has no readers. It
// is chosen only if there is nothing cheaper.
func (o *Origin) PublishAt(path string, b *Broadcast, cost uint64) *Announcement {
	if replay.Within(path) {
		b.replay.Store(true)
	}
	b.path.Store(path)
	a := &Announcement{o.join(route.Own), path, b}
	a.SetCost(cost)
	return a
}

// SetCost changes the price.
func (a *Announcement) SetCost(cost uint64) {
	a.n.learn(time.Time{}, a.path, supply{own: a.b}, route.Route{Warm: cost, Cold: cost})
}

// Withdraw ends the announcement. Existing subscriptions continue until the broadcast ends. Only
// the first call has an effect.
func (a *Announcement) Withdraw() { a.n.Withdraw(time.Time{}, a.path) }

// Path returns the announced path.
func (a *Announcement) Path() string { return a.path }
