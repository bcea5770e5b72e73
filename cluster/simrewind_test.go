package cluster_test

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/cluster/internal/simmesh"
	"github.com/moqmesh/moqmesh/internal/test/testreplay"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// archived starts a mesh with a recording at relay a.
func archived(m *simmesh.Mesh, r *testreplay.Recording) {
	m.Start()
	origin, _ := m.Client("a", lite.RolePublisher)
	r.Publish(origin)
	m.Until(5*time.Second, func() bool {
		return !slices.ContainsFunc(m.Relays(), func(r *simmesh.Relay) bool { return r.Origin().Len() == 0 })
	})
}

// rewinding is a viewer's subscription from far back.
type rewinding struct {
	mu     sync.Mutex
	groups []uint64 // whole ones, as they arrived
	ahead  time.Duration
	over   bool
	err    error
}

// rewindAt subscribes at a relay, from a group on.
func rewindAt(t *testing.T, m *simmesh.Mesh, at string, r *testreplay.Recording, from uint64) *rewinding {
	origin, c := m.Client(at, lite.RoleSubscriber)
	opts := moq.SubscribeOptions{MaxAge: moq.Unlimited, Start: moq.Start{Kind: moq.StartAt, Group: from}}
	s, err := moq.NewBroadcast(origin.Cache(), c.Source(testreplay.Path)).Subscribe(testreplay.Key, opts, nil)
	if err != nil {
		t.Fatal(err)
	}
	v, done, began := new(rewinding), make(chan struct{}), time.Now()
	t.Cleanup(func() { <-done })
	go func() {
		defer close(done)
		defer s.Close()
		for ok := true; ok; {
			var g moq.GroupReader
			g, ok, err = s.NextGroup(t.Context())
			whole := ok && r.Check(t.Context(), &g) == nil
			v.mu.Lock()
			if whole {
				v.groups = append(v.groups, g.Sequence())
				v.ahead = max(v.ahead, time.Duration(len(v.groups)-1)*r.Every-time.Since(began))
			}
			v.over, v.err = !ok, err
			v.mu.Unlock()
		}
	}()
	return v
}

func (v *rewinding) ended() bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.over
}

func (v *rewinding) count() int {
	v.mu.Lock()
	defer v.mu.Unlock()
	return len(v.groups)
}

// expect waits for the end of the track, and checks that every recorded group in a range has come once. Streams that are
// sent together can be read in any order.
func (v *rewinding) expect(t *testing.T, m *simmesh.Mesh, r *testreplay.Recording, from, to uint64) {
	t.Helper()
	m.Until(15*time.Minute, v.ended)
	if want := r.Groups(from, to); v.err != nil || !slices.Equal(slices.Sorted(slices.Values(v.groups)), want) {
		t.Fatalf("got %v and the error %v, want %v", v.groups, v.err, want)
	}
}

func inBothProtocols(t *testing.T, f func(t *testing.T, m *simmesh.Mesh)) {
	for name, speak := range map[string]func(*simmesh.Mesh){"lite": func(*simmesh.Mesh) {}, "moqt": func(m *simmesh.Mesh) { m.Speak(moqt.Draft18) }} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				m := simmesh.Prepare(t, 20*time.Millisecond, "b-a")
				speak(m)
				f(t, m)
			})
		})
	}
}

// Ten minutes back at a cold edge: every group once, in order, paced, and the feed does not start earlier for it.
func TestRewindTenMinutes(t *testing.T) {
	testtool.Slow(t)
	inBothProtocols(t, func(t *testing.T, m *simmesh.Mesh) {
		r := &testreplay.Recording{Newest: 1000, Every: 4 * time.Second, Lost: func(n uint64) bool { return n == 900 }}
		archived(m, r)
		r.Grow(t)
		v := rewindAt(t, m, "b", r, 850)
		time.Sleep(20 * time.Second)
		v.expect(t, m, r, 850, r.End())
		if !slices.IsSorted(v.groups[8:]) {
			t.Errorf("after the first 30 s the groups come as %v", v.groups[8:])
		}
		if c := r.Counts(); c.Most != 1 || c.Lowered || v.ahead > 30*time.Second || v.ahead < 25*time.Second {
			t.Errorf("%+v, and %v ahead of real time", c, v.ahead)
		}
	})
}

// A viewer who is less far back than the lead catches up, and then gets each new group from the feed.
func TestRewindJoinsTheFeed(t *testing.T) {
	inBothProtocols(t, func(t *testing.T, m *simmesh.Mesh) {
		r := &testreplay.Recording{Newest: 100, Every: time.Second}
		archived(m, r)
		r.Grow(t)
		v := rewindAt(t, m, "b", r, 80)
		time.Sleep(20*time.Second + 500*time.Millisecond)
		last, had := r.End(), v.count()
		v.expect(t, m, r, 80, last)
		if c := r.Counts(); c.Groups > 20 || had < len(v.groups)-1 {
			t.Errorf("%+v; %d of %d groups had come by the end", c, had, len(v.groups))
		}
	})
}

// Audio may have a group for each frame. That is more than one for each round trip.
func TestRewindKeepsUpWithShortGroups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := simmesh.Prepare(t, 50*time.Millisecond, "b-a")
		r := &testreplay.Recording{Newest: 499, Every: 20 * time.Millisecond, Ended: true}
		archived(m, r)
		began := time.Now()
		rewindAt(t, m, "b", r, 1).expect(t, m, r, 1, 499)
		if took := time.Since(began); took > 7*time.Second {
			t.Errorf("10 s of audio took %v", took)
		}
	})
}

// A position that retention has deleted moves to the oldest group, in a few round trips.
func TestRewindToAnExpiredPosition(t *testing.T) {
	inBothProtocols(t, func(t *testing.T, m *simmesh.Mesh) {
		r := &testreplay.Recording{Newest: 1_000_000, Every: time.Second, Ended: true, Lost: func(n uint64) bool { return n < 999_980 }}
		archived(m, r)
		v := rewindAt(t, m, "b", r, 1)
		took := m.Until(time.Minute, func() bool { return v.count() > 0 })
		v.expect(t, m, r, 999_980, 1_000_000)
		if c := r.Counts(); c.Misses > 1 || took > 2*time.Second {
			t.Errorf("%+v after %v", c, took)
		}
	})
}

// Viewers at one relay share what they fetch, also of a track that has ended.
func TestRewindersShareTheirReads(t *testing.T) {
	testtool.Slow(t)
	synctest.Test(t, func(t *testing.T) {
		m := simmesh.Prepare(t, 5*time.Millisecond, "b-a")
		r := &testreplay.Recording{Newest: 30, Every: 2 * time.Second, Ended: true}
		archived(m, r)
		var viewers []*rewinding
		for range 50 {
			viewers = append(viewers, rewindAt(t, m, "b", r, 10))
		}
		for _, v := range viewers {
			v.expect(t, m, r, 10, 30)
		}
		if c, sent := r.Counts(), m.Link("b-a").Bytes(); c.Groups != 20 || c.Most != 1 || sent > 500 {
			t.Errorf("%+v, and %d bytes on the link", c, sent)
		}
	})
}

// Rewinders fill a narrow link, and a live viewer behind it loses nothing, and gets no frame a second late.
func TestRewindYieldsToLive(t *testing.T) {
	testtool.Slow(t)
	inBothProtocols(t, func(t *testing.T, m *simmesh.Mesh) {
		r := &testreplay.Recording{Newest: 5000, Every: time.Second, Size: 30_000, Ended: true}
		archived(m, r)
		m.Link("b-a").Narrow(2_000_000)
		p := m.PublishAs("a", "live", simmesh.Publishing{Rate: 1_000_000})
		live := m.Subscribe("b", "live")
		time.Sleep(3 * time.Second)
		var viewers []*rewinding
		for i := range uint64(6) {
			viewers = append(viewers, rewindAt(t, m, "b", r, 1+500*i))
		}
		time.Sleep(8 * time.Second)
		got, rewound := live.Tally(p), 0
		played := live.Playout(p, time.Now().Add(-8*time.Second))
		for _, v := range viewers {
			rewound += v.count()
		}
		if len(got.Missing) > 0 || got.Last+5 < p.Groups() || played.Late > 0 || rewound < 3 {
			t.Errorf("live: %+v of %d groups; %d groups rewound", got, p.Groups(), rewound)
		}
	})
}

// When the edge loses its link, the subscription continues over another route.
func TestRewindSurvivesALostLink(t *testing.T) {
	testtool.Slow(t)
	synctest.Test(t, func(t *testing.T) {
		m := simmesh.Prepare(t, 20*time.Millisecond, "b-a", "b-c", "c-a")
		r := &testreplay.Recording{Newest: 100, Every: time.Second}
		archived(m, r)
		r.Grow(t)
		v := rewindAt(t, m, "b", r, 40)
		time.Sleep(5 * time.Second)
		m.Cut("b-a")
		time.Sleep(20 * time.Second)
		v.expect(t, m, r, 40, r.End())
	})
}

// The Go client fetches a replay, so it is not paced, and a slow reader loses nothing.
func TestClientReadsAReplay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := simmesh.Prepare(t, 20*time.Millisecond, "b-a")
		r := &testreplay.Recording{Newest: 199, Every: 2 * time.Second, Ended: true, Lost: func(n uint64) bool { return n < 100 || n == 150 }}
		archived(m, r)
		origin, c := m.Client("b", lite.RoleSubscriber)
		b := moq.NewBroadcast(origin.Cache(), c.Source(testreplay.Path))
		origin.Publish(testreplay.Path, b)
		ctx, cancel := context.WithTimeout(t.Context(), 100*time.Second)
		defer cancel()
		var got []uint64
		for f, err := range client.Frames(ctx, b, testreplay.Key, moq.SubscribeOptions{Start: moq.Start{Kind: moq.StartAt}}) {
			if want := r.Frame(f.Group, f.Index); err != nil || f.Timestamp != want.Timestamp || string(f.Payload) != string(want.Payload) {
				t.Fatalf("after %v: %+v, %v", got, f, err)
			}
			if f.Index == testreplay.Frames-1 {
				got = append(got, f.Group)
			} else if f.Group == 120 {
				origin.Cache().Advance(time.Now())
				time.Sleep(time.Minute)
				origin.Cache().Advance(time.Now()) // drops the group that is being read, and those fetched ahead
			}
		}
		if want := r.Groups(0, 199); !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	})
}
