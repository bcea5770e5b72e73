package simmesh

import (
	"reflect"
	"strings"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// fewBroadcasts is the number below which an object for each broadcast cannot be told from the state of idle sessions.
const fewBroadcasts = 10

// census counts heap objects by type. Unlike the size of the heap, it is not disturbed by runs in other bubbles.
type census map[reflect.Type]int

// walksHeap reports whether this run counts objects. The walk reads without locks while all goroutines are blocked. The race
// detector cannot see that it ends before they wake, and reports their next writes.
func (j *judge) walksHeap() bool { return len(j.paths) >= fewBroadcasts && !testtool.Race }

// checkHeap demands that relays keep nothing for each broadcast that has ended.
func (j *judge) checkHeap() {
	if !j.walksHeap() {
		return
	}
	const longestMemory = 10 * time.Minute // a route that was too slow several times is remembered for minutes
	for end := j.now() + longestMemory; ; j.advance(30 * time.Second) {
		grown := census{}
		for kind, n := range j.countObjects() {
			if more := n - j.objects[kind]; more >= len(j.paths) {
				grown[kind] = more
			}
		}
		if len(grown) == 0 {
			return
		}
		if j.now() >= end {
			j.fail(LeakedHeap, "relays hold more objects than before the first publisher came: %v", grown)
			return
		}
	}
}

// countObjects counts the objects of moqmesh and quic-go that the relays' origins and sessions point to.
func (j *judge) countObjects() census {
	if !j.walksHeap() {
		return nil
	}
	synctest.Wait()
	w := heapWalk{counts: census{}, seen: map[heapObject]bool{}}
	for _, r := range j.aliveRelays() {
		w.visit(reflect.ValueOf(r.origin))
		w.visit(reflect.ValueOf(r.sessions))
		for _, l := range r.cluster.Links() {
			w.visit(reflect.ValueOf(r.cluster.Serving(peers.Key(l.Peer))))
		}
	}
	return w.counts
}

type heapObject struct {
	kind    reflect.Type
	address uintptr
}

type heapWalk struct {
	counts census
	seen   map[heapObject]bool
}

// walked reports whether the fields of a struct are visited. Those of other packages can lead out of the bubble.
func walked(kind reflect.Type) bool {
	from := kind.PkgPath()
	return strings.Contains(from, "/moqmesh/moqmesh/moq") || strings.HasSuffix(from, "/quic-go")
}

func (w heapWalk) visit(v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer:
		if o := (heapObject{v.Type().Elem(), v.Pointer()}); !v.IsNil() && walked(o.kind) && !w.seen[o] {
			w.seen[o] = true
			w.counts[o.kind]++
			w.visit(v.Elem())
		}
	case reflect.Interface:
		w.visit(v.Elem())
	case reflect.Struct:
		for i := 0; i < v.NumField() && walked(v.Type()); i++ {
			w.visit(v.Field(i))
		}
	case reflect.Slice, reflect.Array:
		for i := 0; i < v.Len() && v.Type().Elem().Kind() != reflect.Uint8; i++ {
			w.visit(v.Index(i))
		}
	case reflect.Map:
		w.counts[v.Type()] += v.Len()
		for key, value := range v.Seq2() {
			w.visit(key)
			w.visit(value)
		}
	default:
	}
}
