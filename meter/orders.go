package meter

import (
	"errors"
	"slices"
	"sync"

	"github.com/moqmesh/moqmesh/control/heartbeat"
)

// orders is what the APIs want done at the relay, and the progress. The beaters add orders and report progress, the
// applier carries them out.
type orders struct {
	mu     sync.Mutex // guards the following fields
	close  [][]string // ids of tokens to close, from the last reply of each API
	stores []string   // identity of each API's store, from its last reply; "" = unknown
	closed map[string]struct{}
	scope  document
	routes document
	// scopeTrouble is why the scope file could not be written; "" = it could.
	scopeTrouble string
	wake         chan struct{} // signals new orders
}

// document is a file that the APIs want written.
type document struct {
	want    heartbeat.Document // Rev 0 = none yet
	store   string             // its store; "" = unknown
	written uint64             // revision in place
}

func newOrders(apis int) *orders {
	return &orders{close: make([][]string, apis), stores: make([]string, apis), closed: make(map[string]struct{}), wake: make(chan struct{}, 1)}
}

// errStores means that the files of an API are ignored, because the relay has those of another store.
var errStores = errors.New("it has another store than the APIs that this relay follows: they are to share one")

// take records the reply of an API to a heartbeat. If the APIs use different stores, the relay keeps the files of the
// store that it has.
func (o *orders) take(api int, beat heartbeat.Beat, r heartbeat.Reply) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.stores[api] = r.Store
	o.close[api] = slices.DeleteFunc(r.Close, noID)
	for _, id := range o.close[api] { // close tokens again that were closed before
		delete(o.closed, id)
	}
	select {
	case o.wake <- struct{}{}:
	default:
	}
	for _, d := range []*document{&o.scope, &o.routes} {
		if r.Store != "" && d.store != "" && r.Store != d.store && slices.Contains(o.stores, d.store) {
			return errStores
		}
	}
	o.scope.take(beat.ScopeRev, r.Store, r.Scope)
	o.routes.take(beat.RoutesRev, r.Store, r.Routes)
	return nil
}

// lost records that an API does not respond, so that files of other stores may be taken.
func (o *orders) lost(api int) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.stores[api] = ""
}

// take accepts a newer revision. It accepts an older one only from an API that knew the one in place, because an API
// may lag behind the others. Revisions of different stores cannot be compared.
func (d *document) take(reported uint64, store string, next *heartbeat.Document) {
	if next == nil || next.Rev == 0 {
		return
	}
	if other := store != "" && d.store != "" && store != d.store; other || next.Rev > d.want.Rev || reported == d.want.Rev {
		d.want, d.store = *next, store
	}
}

// done returns the progress for an API. One that has given no orders gets the revisions only.
func (o *orders) done(api int) done {
	o.mu.Lock()
	defer o.mu.Unlock()
	d := done{scopeRev: o.scope.written, routesRev: o.routes.written, scopeTrouble: o.scopeTrouble}
	if api >= len(o.close) {
		return d
	}
	for _, id := range o.close[api] {
		if _, ok := o.closed[id]; ok {
			d.closed = append(d.closed, id)
		}
	}
	return d
}

// toClose returns the sorted ids of tokens still to be closed.
func (o *orders) toClose() (ids []string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, list := range o.close {
		for _, id := range list {
			if _, ok := o.closed[id]; !ok {
				ids = append(ids, id)
			}
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// haveClosed records closed tokens and drops those that no API mentions any more.
func (o *orders) haveClosed(ids []string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	closed := make(map[string]struct{})
	for _, list := range o.close {
		for _, id := range list {
			if _, before := o.closed[id]; before {
				closed[id] = struct{}{}
			} else if _, now := slices.BinarySearch(ids, id); now {
				closed[id] = struct{}{}
			}
		}
	}
	o.closed = closed
}

// wanted returns both documents.
func (o *orders) wanted() (scope, routes document) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.scope, o.routes
}

// wrote records the revisions in place; 0 = unchanged.
func (o *orders) wrote(scope, routes uint64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if scope != 0 {
		o.scope.written = scope
	}
	if routes != 0 {
		o.routes.written = routes
	}
}

// report records the result of writing the scope file.
func (o *orders) report(err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.scopeTrouble = ""
	if err != nil {
		o.scopeTrouble = err.Error()
	}
}
