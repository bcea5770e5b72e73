package cluster_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/cluster/internal/simmesh"
	"github.com/moqmesh/moqmesh/internal/route"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// findAt returns a relay's own broadcast, for readers that ask as other implementations do.
func findAt(t *testing.T, m *simmesh.Mesh, relay string) *moq.Broadcast {
	t.Helper()
	everywhere(t, m, cam, time.Second)
	b, _, err := m.Relay(relay).Origin().Find(cam, moq.Reader{})
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// moq-relay waits for a track's info before it subscribes. That is enough for an idle relay to notice a dead link.
func TestWaitingRequestStartsProbes(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		m := simmesh.New(t, latency, "a-b", "b-d", "a-c:2", "c-d")
		m.Publish("a", cam)
		b := findAt(t, m, "d")
		m.Quiet(time.Second)
		m.Cut("b-d")
		track, err := b.Hold(moq.TrackKey{Name: "catalog.json"})
		if err != nil {
			t.Fatal(err)
		}
		defer track.Drop()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := track.Info(ctx); err != nil {
			t.Errorf("no answer over the other route: %v", err)
		}
		time.Sleep(time.Second)
		if c := m.Relay("d").Origin().Explain(cam)[0]; c.Warm != c.Cold {
			t.Errorf("the route costs %d / %d, want no discount without a subscription", c.Warm, c.Cold)
		}
	})
}

// After a failover, released relays ask for the group after their last one. A later viewer still gets the catalog.
func TestCatalogAfterARequestBeyondIt(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		m := simmesh.Prepare(t, latency, "a-b")
		m.Speak(moqt.Draft22)
		m.Start()
		m.Publish("a", cam)
		b := findAt(t, m, "b")
		for _, start := range []moq.Start{{Kind: moq.StartAt, Group: 1}, {}} {
			s, err := b.Subscribe(moq.TrackKey{Name: "catalog.json"}, moq.SubscribeOptions{Start: start}, nil)
			if err != nil {
				t.Fatal(err)
			}
			defer s.Close()
			time.Sleep(2 * time.Second)
			if _, got := s.Next(); got != (start.Kind == moq.StartLatest) {
				t.Errorf("a reader from %+v has a group: %v", start, got)
			}
		}
	})
}

// idleSource remembers the track that was last requested, and sends no group.
type idleSource struct {
	opened atomic.Pointer[moq.TrackWriter]
}

func (s *idleSource) Open(w *moq.TrackWriter) {
	s.opened.Store(w)
	if err := w.SetInfo(moq.DefaultTrackInfo); err != nil {
		w.Abort(err)
	}
}

func (*idleSource) Fetch(moq.TrackKey, *moq.GroupWriter, uint64, uint8) func() { return nil }

func (s *idleSource) subscribed() bool {
	w := s.opened.Load()
	if w == nil {
		return false
	}
	d, _ := w.Demand()
	return d.Subscribers > 0
}

// A subscription that crosses the announcement of another publisher does not reach that one.
func TestSubscriptionNamesItsPublisher(t *testing.T) {
	const delay, first, second = 40 * time.Millisecond, 901, 902
	for _, transport := range []bool{false, true} {
		for _, next := range []uint64{first, second} {
			inBubble(t, func(t *testing.T) {
				m := simmesh.Prepare(t, delay, "a-b")
				if transport {
					m.Speak(moqt.Draft22)
				}
				m.Start()
				source, n := new(idleSource), m.Relay("a").Origin().Join(time.Now(), route.Link{})
				n.Announce(time.Now(), cam, source, route.Route{Hops: []uint64{first}})
				s, err := findAt(t, m, "b").Subscribe(moq.TrackKey{Name: "video"}, moq.SubscribeOptions{}, nil)
				if err != nil {
					t.Fatal(err)
				}
				defer s.Close()
				time.Sleep(delay / 2)
				n.Announce(time.Now(), cam, source, route.Route{Hops: []uint64{next}})
				time.Sleep(delay)
				if got, want := source.subscribed(), next == first; got != want {
					t.Errorf("MoQ Transport %v: publisher %d has a subscriber: %v, want %v", transport, next, got, want)
				}
			})
		}
	}
}
