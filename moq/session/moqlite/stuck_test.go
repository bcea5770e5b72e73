package moqlite_test

import (
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// TestStuckViewerKeepsNothingStale: expired groups are reset for a viewer that reads nothing. This
// includes a viewer that accepts groups for as long as the track keeps them, so that they are
// removed from the track at the moment they expire. Each missed group is counted.
func TestStuckViewerKeepsNothingStale(t *testing.T) {
	const age = 5 * time.Second // of the track, set by local
	for _, tt := range []struct {
		name   string
		maxAge time.Duration
	}{{"as the track", age}, {"longer", 2 * age}, {"shorter", age / 2}} {
		t.Run(tt.name, func(t *testing.T) {
			eachVersionTo06(t, lite.V03, func(t *testing.T, v lite.Version) {
				relay := newSide(3)
				relay.conf.Limits.QueueBytes = 20_000
				w := relay.local(t, "v")
				peer, _ := serveRaw(t, v, relay)
				peer.peer.window = 1000 // a stream accepts no more until it is read
				peer.peer.opened = nil
				ask(t, peer, request(v, lite.StreamSubscribe, lite.Subscribe{
					Broadcast: camera, Track: "v", Preferences: lite.Preferences{MaxAge: tt.maxAge},
				}))
				synctest.Wait()
				const groups = 300
				for n := range uint64(groups) { // 30 s
					write(t, w, n, string(make([]byte, 5000)))
				}
				time.Sleep(time.Second) // the sender checks for room in intervals
				fresh := int(min(tt.maxAge, age) / (100 * time.Millisecond))
				kept := 0
				for _, s := range peer.peer.opened {
					if s.reset == nil && len(s.buf) > 0 {
						kept++
					}
				}
				if kept > fresh {
					t.Errorf("%d groups are still under way, want at most the %d that are fresh", kept, fresh)
				}
				lost := relay.counters.GroupsReset.Load() + relay.counters.GroupsSkipped.Load()
				if waiting := groups - int(lost); waiting < kept || waiting > fresh+1 {
					t.Errorf("%d groups counted as lost of %d with %d under way and at most %d fresh", lost, groups, kept, fresh+1)
				}
			})
		})
	}
}

// TestBegunGroupIsFinished: who wants the live edge alone gets the rest of a group that was on its way as the next
// one began, but not of one that is half a second behind.
func TestBegunGroupIsFinished(t *testing.T) {
	eachVersionTo06(t, lite.V03, func(t *testing.T, v lite.Version) {
		relay := newSide(3)
		w := relay.local(t, "v")
		peer, _ := serveRaw(t, v, relay)
		peer.peer.window = 1000 // a stream takes no more until it is read
		peer.peer.opened = nil
		ask(t, peer, request(v, lite.StreamSubscribe, lite.Subscribe{Broadcast: camera, Track: "v"}))
		synctest.Wait()
		write(t, w, 0, string(make([]byte, 5000)))
		synctest.Wait()
		write(t, w, 1, string(make([]byte, 5000)))
		synctest.Wait()
		first := peer.peer.opened[0]
		if first.reset != nil {
			t.Fatal("the first group was reset as the second began")
		}
		for n := range uint64(10) { // 100 ms each
			write(t, w, 2+n, "x")
			synctest.Wait()
		}
		if first.reset == nil {
			t.Error("a group that is a second behind is still under way")
		}
	})
}

// TestLateJoinerMissesNothing: groups that had expired before a viewer came do not count as
// skipped.
func TestLateJoinerMissesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const v = lite.V06
		relay := newSide(3)
		w := relay.local(t, "v")
		for n := range uint64(200) {
			write(t, w, n, "x")
		}
		peer, _ := serveRaw(t, v, relay)
		peer.uni = nil // its SETUP
		ask(t, peer, request(v, lite.StreamSubscribe, lite.Subscribe{
			Broadcast: camera, Track: "v", Preferences: lite.Preferences{MaxAge: time.Second},
		}))
		synctest.Wait()
		if len(peer.uni) < 10 {
			t.Fatalf("%d groups served, want a second's", len(peer.uni))
		}
		for range len(peer.uni) {
			s, err := peer.AcceptUniStream(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			io.Copy(io.Discard, s)
		}
		w.WriteGroup(200, moq.Frame{Timestamp: 20_000, Payload: []byte("x")})
		synctest.Wait()
		if lost := relay.counters.GroupsReset.Load() + relay.counters.GroupsSkipped.Load(); lost != 0 {
			t.Errorf("%d groups counted as lost", lost)
		}
	})
}
