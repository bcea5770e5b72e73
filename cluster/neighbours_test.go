package cluster

import (
	"errors"
	"testing"
	"testing/synctest"

	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

const neighbourID = 7

// dialNeighbour replaces the static peers by URLs that all lead to one relay.
func (w *world) dialNeighbour(urls ...string) {
	w.answers(func(s *fakeSession) error { s.setup.Hop = neighbourID; return nil })
	w.replace(urls...)
}

// accept adds a session that a relay has dialled.
func (w *world) accept(id uint64, declared lite.Optional) (s *fakeSession, leave func()) {
	w.t.Helper()
	s = new(fakeSession)
	leave, err := w.cluster.Join(Inbound{Setup: lite.Setup{Hop: id, Cost: declared}, SetLinkCost: s.SetLinkCost})
	if err != nil {
		w.t.Fatal(err)
	}
	return s, leave
}

func (w *world) expectOverride(s *fakeSession, want lite.Optional) {
	w.t.Helper()
	synctest.Wait()
	if got := s.price(); got != want {
		w.t.Errorf("the session's price is set to %+v, want %+v", got, want)
	}
}

func TestOwnPriceHoldsForAllSessions(t *testing.T) {
	run(t, Config{}, func(t *testing.T, w *world) {
		inbound, _ := w.accept(neighbourID, lite.Some(2))
		w.dialNeighbour("https://alias.example/")
		w.dialNeighbour("https://alias.example/", "https://b.example/?cost=50")
		w.expectOverride(inbound, lite.Some(50))
		w.expectOverride(w.session(0), lite.Some(50))
		for _, l := range w.cluster.Links() {
			if l.Price != 50 || l.PriceFrom != OwnPrice {
				t.Errorf("status %+v, want our own price of 50", l)
			}
		}
		stranger, _ := w.accept(neighbourID+1, lite.Optional{})
		w.expectOverride(stranger, lite.Optional{})

		// The entry counts while its own session is down.
		w.answers(func(*fakeSession) error { return errors.New("unreachable") })
		w.session(1).end <- errors.New("lost")
		w.expectOverride(inbound, lite.Some(50))
		w.replace("https://b.example/?cost=0")
		w.expectOverride(inbound, lite.Some(0))
		w.replace()
		w.expectOverride(inbound, lite.Optional{})
	})
}

func TestLastDeclaredPriceHoldsForAllSessions(t *testing.T) {
	run(t, Config{}, func(t *testing.T, w *world) {
		w.dialNeighbour("https://b.example/")
		first, leaveFirst := w.accept(neighbourID, lite.Some(5))
		w.expectOverride(w.session(0), lite.Some(5))
		_, leaveSecond := w.accept(neighbourID, lite.Some(1000))
		w.expectOverride(first, lite.Some(1000))
		w.expectOverride(w.session(0), lite.Some(1000))
		leaveFirst()
		leaveSecond()
		w.expectOverride(w.session(0), lite.Optional{})
		w.replace()
		if n := len(w.cluster.neighbours.byID); n != 0 {
			t.Errorf("%d neighbours are remembered without a session", n)
		}
	})
}

func TestGossipDoesNotDialBack(t *testing.T) {
	cfg := static(t, "https://z.example/")
	cfg.Node, cfg.Mesh = "https://a.example/", true
	run(t, cfg, func(t *testing.T, w *world) {
		_, leave := w.accept(neighbourID, lite.Some(50))
		w.hear("https:/b.example", 0, neighbourID)
		if n := w.dials(); n != 1 {
			t.Errorf("%d dials, want only that of the static peer", n)
		}
		leave()
		discovered := w.session(1)
		w.accept(neighbourID, lite.Some(50))
		synctest.Wait()
		if discovered.open() {
			t.Error("the session of gossip stays beside the peer's own")
		}
	})
}

func TestInboundCapacityFollowsTheList(t *testing.T) {
	run(t, Config{}, func(t *testing.T, w *world) {
		var got [3]uint64
		join := func(i int, id uint64) {
			if _, err := w.cluster.Join(Inbound{Setup: lite.Setup{Hop: id}, SetCapacity: func(bits uint64) { got[i] = bits }}); err != nil {
				t.Fatal(err)
			}
		}
		join(0, neighbourID)
		w.cluster.limitInbound([]peers.Inbound{{ID: neighbourID, Capacity: 1e6}, {Capacity: 2e6}})
		join(1, neighbourID)
		join(2, 0)
		if got != [3]uint64{1e6, 1e6, 0} {
			t.Errorf("capacities of an earlier session, a later one and a stranger: %v", got)
		}
		if w.cluster.limitInbound(nil); got != [3]uint64{} {
			t.Errorf("capacities after the list has dropped them: %v", got)
		}
	})
}
