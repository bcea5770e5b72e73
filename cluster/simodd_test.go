package cluster_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/cluster/internal/simmesh"
	"github.com/moqmesh/moqmesh/internal/route"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestOddOrders has relays crash, stop and come back, with the same hop id or another one, and links be cut and mended, in
// any order and at any moment. When all are there again the viewers see the broadcast, and nobody pulls
// it who does not need to.
func TestOddOrders(t *testing.T) {
	testtool.Slow(t)
	testtool.SlowWithRace(t)
	for seed := range testtool.Rounds[uint64](1, 2, 6) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inBubble(t, func(t *testing.T) {
				m := simmesh.New(t, latency, "a-b", "b-f:2", "c-a:3", "f-c", "b-d", "d-e:0", "e-f", "c-d:5")
				p := m.Publish("a", cam)
				viewers := []*simmesh.Viewer{m.Subscribe("f", cam), m.Subscribe("a", cam)}
				o := &oddOrders{m: m, rng: rand.New(rand.NewPCG(seed, 7)), down: map[string]bool{}}
				for range testtool.Rounds(10, 40, 40) {
					o.event()
					time.Sleep(time.Duration(o.rng.IntN(4000)) * time.Millisecond)
				}
				o.mend()
				time.Sleep(time.Minute)
				for _, v := range viewers {
					if got := v.Since(p, time.Now().Add(-5*time.Second)); got < 45 {
						t.Errorf("%d groups in the last five seconds, want 50; after %v", got, o.story)
					}
				}
				subscriptions := uint64(0)
				for _, l := range m.Links() {
					subscriptions += l.Subscriptions()
				}
				if need := simmesh.Tracks * uint64(len(m.Relay("f").Hops(cam))-1); subscriptions != need {
					t.Errorf("%d subscriptions between relays, want %d along %v; after %v", subscriptions, need, m.Relay("f").Hops(cam), o.story)
				}
			})
		})
	}
}

// TestOddOrdersWithProtection: the same with a protected broadcast, which ends up on two routes again.
func TestOddOrdersWithProtection(t *testing.T) {
	testtool.Slow(t)
	for seed := range uint64(2) {
		inBubble(t, func(t *testing.T) {
			m := protect(simmesh.New(t, latency, "a-b", "b-f:2", "c-a:3", "f-c", "b-d", "d-e:0", "e-f", "c-d:5"))
			p, v := m.Publish("a", cam), m.Subscribe("f", cam)
			o := &oddOrders{m: m, rng: rand.New(rand.NewPCG(seed, 8)), down: map[string]bool{}}
			for range 20 {
				o.event()
				time.Sleep(time.Duration(o.rng.IntN(2000)) * time.Millisecond)
			}
			o.mend()
			m.Until(2*time.Minute, func() bool { return m.Relay("f").Origin().Protection(cam) == route.Protected })
			time.Sleep(5 * time.Second)
			if got := v.Since(p, time.Now().Add(-3*time.Second)); got < 28 {
				t.Errorf("seed %d: %d groups in the last three seconds, want 30; after %v", seed, got, o.story)
			}
		})
	}
}

// oddOrders is what happens to a mesh.
type oddOrders struct {
	m     *simmesh.Mesh
	rng   *rand.Rand
	down  map[string]bool // relays that do not run
	story []string
}

// event lets one thing happen. The relays of the clients, a and f, stay.
func (o *oddOrders) event() {
	r := o.m.Relay([]string{"b", "c", "d", "e"}[o.rng.IntN(4)])
	l := o.m.Links()[o.rng.IntN(len(o.m.Links()))]
	switch kind := o.rng.IntN(8); {
	case o.down[r.Name()] && kind < 5:
		id := uint64(0)
		if kind == 0 {
			id = 1000 + o.rng.Uint64N(1000)
		}
		o.note("%s restarts as %d", r.Name(), id)
		r.Restart(id)
		o.down[r.Name()] = false
	case kind < 2:
		o.note("%s crashes", r.Name())
		r.Crash()
		o.down[r.Name()] = true
	case kind == 2:
		o.note("%s stops", r.Name())
		r.Stop()
		o.down[r.Name()] = true
	case kind == 3:
		o.note("%v is cut", l)
		o.m.Cut(l.String())
	case kind < 6:
		o.note("%v is mended", l)
		o.m.Heal(l.String())
	}
}

func (o *oddOrders) note(format string, args ...any) {
	o.story = append(o.story, fmt.Sprintf(format, args...))
}

// mend has all relays run and all links be up.
func (o *oddOrders) mend() {
	o.m.Heal()
	for _, r := range o.m.Relays() {
		if o.down[r.Name()] {
			r.Restart(0)
		}
	}
	o.m.AwaitLinks(time.Minute)
}
