package moq

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/route"
)

// relayWithReader returns a relay that pulls a path from another one, which has sent nothing yet.
func relayWithReader(t *testing.T, path string) (*Origin, *Neighbour, *Subscription) {
	t.Helper()
	o := NewOrigin(1, NewCache(0))
	o.MonitorLinks()
	n := o.Join(moved, route.Link{ID: 2, Trusted: true})
	n.Announce(moved, path, &fakeSource{}, route.Route{Hops: []uint64{9, 2}, Warm: 5, Cold: 5})
	b, _, err := o.Find(path, Reader{})
	if err != nil {
		t.Fatal(err)
	}
	s, err := b.Subscribe(TrackKey{Name: "v"}, SubscribeOptions{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	o.Advance(moved)
	return o, n, s
}

func TestRecordingIsNeverOverdue(t *testing.T) {
	for path, want := range map[string]bool{"cam": true, "cam/.rewind": false} {
		o, n, _ := relayWithReader(t, path)
		later := moved.Add(2 * time.Second)
		o.Advance(later)
		if got := n.Overdue(later); got != want {
			t.Errorf("%s is overdue: %v, want %v", path, got, want)
		}
	}
}

func TestQuietBroadcastIsNotOverdue(t *testing.T) {
	o, n, _ := relayWithReader(t, "chat")
	w := o.names["chat"].supplies[0].source.(*fakeSource).opened[0]
	if err := w.SetInfo(TrackInfo{MaxAge: time.Hour, Timescale: 1000}); err != nil {
		t.Fatal(err)
	}
	one(t, w, 0, 1)
	for after := sampleEvery; after < longestOverdue; after += sampleEvery {
		if o.Advance(moved.Add(after)); n.Overdue(moved.Add(after)) {
			t.Fatalf("overdue after %v, although all has arrived", after)
		}
	}
}

func TestOrphanTimesOutOnlyAfterAChangeOfRoute(t *testing.T) {
	for _, rerouted := range []bool{true, false} {
		o, n, s := relayWithReader(t, "cam")
		var reported []string
		o.OnOrphanTimeout(func(path string) { reported = append(reported, path) })
		other := o.Join(moved, route.Link{ID: 3, Trusted: true})
		if rerouted {
			other.Announce(moved, "cam", &fakeSource{}, route.Route{Hops: []uint64{9, 3}})
		}
		n.Withdraw(moved, "cam")
		other.Withdraw(moved, "cam")
		for _, after := range []time.Duration{9 * time.Second, 10 * time.Second} {
			o.Advance(moved.Add(after))
			if _, _, _, err := s.End(); errors.Is(err, ErrClosed) != (rerouted && after == 10*time.Second) {
				t.Errorf("rerouted %v: after %v the track has the error %v", rerouted, after, err)
			}
		}
		if slices.Equal(reported, []string{"cam"}) != rerouted {
			t.Errorf("rerouted %v: timeouts of %q were reported", rerouted, reported)
		}
	}
}
