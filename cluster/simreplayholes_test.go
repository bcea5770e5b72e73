package cluster_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/cluster/internal/simmesh"
	"github.com/moqmesh/moqmesh/internal/test/testnumbers"
	"github.com/moqmesh/moqmesh/internal/test/testreplay"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// readReplay reads a recording with the Go client, and returns its whole groups and its gaps.
func readReplay(t *testing.T, m *simmesh.Mesh, at string, from uint64) (groups []uint64, gaps []client.Gap, err error) {
	origin, c := m.Client(at, lite.RoleSubscriber)
	b := moq.NewBroadcast(origin.Cache(), c.Source(testreplay.Path))
	origin.Publish(testreplay.Path, b)
	how := client.ReadOptions{OnGap: func(g client.Gap) { gaps = append(gaps, g) }}
	for f, err := range how.Frames(t.Context(), b, testreplay.Key, moq.SubscribeOptions{Start: moq.Start{Kind: moq.StartAt, Group: from}}) {
		if err != nil {
			return groups, gaps, err
		}
		if f.Index == testreplay.Frames-1 {
			groups = append(groups, f.Group)
		}
	}
	return groups, gaps, nil
}

func TestRewindPlaysAShortStretchBetweenTwoHoles(t *testing.T) {
	inBothProtocols(t, func(t *testing.T, m *simmesh.Mesh) {
		lost := func(n uint64) bool { return n > 2 && n < 5000 && n != 700 && n != 701 }
		r := &testreplay.Recording{Newest: 5002, Every: time.Second, Ended: true, Lost: lost}
		archived(m, r)
		rewindAt(t, m, "b", r, 1).expect(t, m, r, 1, r.Newest)
	})
}

// Whatever the holes, the relays and the protocol, a replay has what was recorded, and reports what was lost.
func TestReplayEqualsTheRecording(t *testing.T) {
	protocols := []func(*simmesh.Mesh){
		func(*simmesh.Mesh) {},
		func(m *simmesh.Mesh) { m.Speak(moqt.Draft18) },
		func(m *simmesh.Mesh) { m.SpeakLite(lite.V05) },
		func(m *simmesh.Mesh) { m.Speak(moqt.Draft14) },
		func(m *simmesh.Mesh) { m.Speak(moqt.Draft22) },
	}
	for seed := range testtool.Rounds(2, 15, 300) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				random := rand.New(rand.NewPCG(uint64(seed), 0))
				numbers, lost := testnumbers.Random(uint64(seed)).Numbers(60), make(map[uint64]bool)
				for range random.IntN(4) { // outages
					first := 2 + random.IntN(len(numbers)-8)
					for _, n := range numbers[first : first+1+random.IntN(5)] {
						lost[n] = true
					}
				}
				r := &testreplay.Recording{Numbers: numbers, Newest: slices.Max(numbers), Every: 100 * time.Millisecond, Ended: true}
				r.Lost = func(n uint64) bool { return lost[n] }
				m := simmesh.Prepare(t, 10*time.Millisecond, "b-a", "c-b")
				protocols[seed%len(protocols)](m)
				archived(m, r)
				at, from := []string{"c", "b", "a"}[seed%3], numbers[0]+1
				rewindAt(t, m, at, r, from).expect(t, m, r, from, r.Newest)

				groups, gaps, err := readReplay(t, m, at, from)
				if want := r.Groups(from, r.Newest); err != nil || !slices.Equal(groups, want) {
					t.Fatalf("the client has %v and the error %v, want %v", groups, err, want)
				}
				for _, n := range numbers {
					if reported := slices.ContainsFunc(gaps, func(g client.Gap) bool { return g.First <= n && n <= g.Last }); reported != lost[n] {
						t.Errorf("group %d is lost: %t, but the gaps are %v", n, lost[n], gaps)
					}
				}
				for _, g := range gaps {
					if !slices.ContainsFunc(numbers, func(n uint64) bool { return g.First <= n && n <= g.Last }) {
						t.Errorf("%v has only unused numbers", g)
					}
				}
			})
		})
	}
}

// A Follower works out gaps by itself, so it has to be told of the unused numbers.
func TestFollowerOfAReplayReportsOnlyLosses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &testreplay.Recording{Numbers: []uint64{0, 1000, 2000, 3000, 4000}, Newest: 4000, Every: time.Second, Ended: true}
		r.Lost = func(n uint64) bool { return n == 3000 }
		m := simmesh.Prepare(t, 10*time.Millisecond, "b-a")
		archived(m, r)
		origin, c := m.Client("b", lite.RoleSubscriber)
		origin.Publish(testreplay.Path, moq.NewBroadcast(origin.Cache(), c.Source(testreplay.Path)))
		follower := client.Follower{Origin: origin, Name: testreplay.Path}
		if _, _, _, err := follower.Find(t.Context()); err != nil {
			t.Fatal(err)
		}
		var gaps []client.Gap
		for f, err := range follower.Frames(t.Context(), testreplay.Key.Name, moq.SubscribeOptions{Start: moq.Start{Kind: moq.StartAt}}) {
			if err != nil {
				t.Fatal(err)
			}
			if f.Gap != nil {
				gaps = append(gaps, *f.Gap)
			}
		}
		if want := []client.Gap{{First: 2001, Last: 3999, Reason: client.GapMissing}}; !slices.Equal(gaps, want) {
			t.Errorf("the gaps are %v, want %v", gaps, want)
		}
	})
}

// Groups of audio that are numbered by their time come faster than one for each round trip, and only the first hole is tried.
func TestRewindKeepsUpWithSparseGroups(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &testreplay.Recording{Every: 20 * time.Millisecond, Ended: true}
		for n := range uint64(300) {
			r.Numbers, r.Newest = append(r.Numbers, 20_000*n), 20_000*n
		}
		m := simmesh.Prepare(t, 20*time.Millisecond, "b-a")
		archived(m, r)
		v := rewindAt(t, m, "b", r, 1)
		took := m.Until(time.Minute, func() bool { return v.count() == 299 })
		v.expect(t, m, r, 1, r.Newest)
		if c := r.Counts(); took > 3*time.Second || c.Misses > 1 {
			t.Errorf("6 s of audio took %v: %+v", took, c)
		}
	})
}

// A source without listings is asked for each number. Where that takes too long, the replay fails and skips nothing.
func TestReplayOfASourceWithoutListings(t *testing.T) {
	testtool.Slow(t)
	inBothProtocols(t, func(t *testing.T, m *simmesh.Mesh) {
		r := &testreplay.Recording{Numbers: []uint64{1, 100, 200, 1 << 40}, Newest: 1 << 40, Every: time.Second, Ended: true, Unlisted: true}
		archived(m, r)
		if groups, gaps, err := readReplay(t, m, "b", 1); err == nil || !slices.Equal(groups, r.Numbers[:3]) || len(gaps) != 2 {
			t.Errorf("got %v with the gaps %v and the error %v", groups, gaps, err)
		}
	})
}
