package server

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/test/testnumbers"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
)

// The client reports the groups that a replay lacks, each at its place between the frames.
func TestClientReportsTheGapsOfAReplay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		p := r.publish("cam", "a", "r1")
		for _, lost := range []int{1, 3, 0} {
			p.send(2 * time.Second)
			p.next += lost * framesInGroup
		}
		p.end()
		time.Sleep(time.Minute)
		var got []string
		how := client.ReadOptions{OnGap: func(g client.Gap) {
			got = append(got, fmt.Sprintf("%s %d-%d", g.Reason, g.First, g.Last))
		}}
		wanted := moq.SubscribeOptions{Start: moq.Start{Kind: moq.StartAt}}
		for f, err := range how.Frames(t.Context(), r.replay(r.only().Path), moq.TrackKey{Name: "data"}, wanted) {
			check(t, err)
			if f.Index == 0 {
				got = append(got, fmt.Sprint(f.Group))
			}
		}
		expectList(t, "groups", got, "0", "1", "missing 2-2", "3", "4", "missing 5-7", "8", "9")
	})
}

// readReplay reads a track of a replay from a group on, and returns the numbers of its groups, and its gaps.
func (r *rig) readReplay(path, track string, from uint64) (groups []uint64, gaps []client.Gap) {
	r.t.Helper()
	how := client.ReadOptions{OnGap: func(g client.Gap) { gaps = append(gaps, g) }}
	wanted := moq.SubscribeOptions{Start: moq.Start{Kind: moq.StartAt, Group: from}}
	for f, err := range how.Frames(r.t.Context(), r.replay(path), moq.TrackKey{Name: track}, wanted) {
		check(r.t, err)
		if f.Index == 0 {
			groups = append(groups, f.Group)
		}
	}
	return groups, gaps
}

// listed returns the groups that the listing around a number has.
func (r *rig) listed(path, track string, around uint64) (groups []uint64) {
	r.t.Helper()
	l, err := replay.DecodeListing(r.fetch(path, replay.ListingTrack(track), around)[0].Payload)
	check(r.t, err)
	for _, s := range l {
		for n := s.First; s.Presence == replay.Recorded && n <= s.Last; n++ {
			groups = append(groups, n)
		}
	}
	return groups
}

// Groups with any numbers, some of them late, are stored in several pages. The replay has them all, and the gaps of the recording.
func TestReplayHasEveryRecordedGroup(t *testing.T) {
	for seed := range testtool.Rounds(1, 4, 50) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				random := rand.New(rand.NewPCG(uint64(seed), 0))
				numbers := testnumbers.Random(uint64(seed)).Numbers(300)
				sent := slices.Clone(numbers)
				for range 10 {
					i, j := 1+random.IntN(len(sent)-2), 1+random.IntN(len(sent)-2)
					sent[i], sent[j] = sent[j], sent[i]
				}
				r := newRig(t)
				p := r.publish("cam", "a", "r1")
				for i, n := range sent {
					check(t, p.data.WriteGroup(n, p.frame(0))) // with one timestamp, none expires
					time.Sleep(10 * time.Millisecond)
					if i == len(sent)/2 { // the next process begins a page
						time.Sleep(time.Second)
						r.stop()
						r.start()
					}
				}
				p.end()
				time.Sleep(time.Minute)
				groups, gaps := r.readReplay(r.only().Path, "data", numbers[0])
				if !slices.Equal(groups, numbers) {
					t.Errorf("got %v, want %v", groups, numbers)
				}
				lost := r.store.Run("cam", "r1").Track("data").Gaps()
				for _, g := range gaps {
					if !slices.ContainsFunc(lost, func(l store.Gap) bool { return l.From <= g.Last && g.First <= l.To }) {
						t.Errorf("%v is not among the gaps of the recording, %v", g, lost)
					}
				}
			})
		})
	}
}

// A relay does not keep a listing, since a group can come late.
func TestListingHasALateGroup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		p := r.publish("cam", "a", "r1")
		p.send(time.Second)
		p.next += framesInGroup
		p.send(time.Second)
		before := r.listed(r.only().Path, "data", 1)
		check(t, p.data.WriteGroup(1, p.frames(1)...))
		synctest.Wait()
		if after := r.listed(r.only().Path, "data", 1); !slices.Equal(before, []uint64{0, 2}) || !slices.Equal(after, []uint64{0, 1, 2}) {
			t.Errorf("the listing has %v, and then %v", before, after)
		}
	})
}
