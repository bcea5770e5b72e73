package moqlite_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// TestLongTrackEndsAtOnce: a track whose early groups have expired ends as soon as the last group
// has arrived, without waiting for the maximum age.
func TestLongTrackEndsAtOnce(t *testing.T) {
	eachVersion(t, lite.V05, func(t *testing.T, v lite.Version) {
		m := newMesh(t, v)
		w := m.create(t)
		s := m.viewer.subscribe(t, moq.SubscribeOptions{MaxAge: 5 * time.Second})
		var want []string
		for n := range uint64(120) { // 12 s of media, of which the track keeps 5 s
			write(t, w, n, fmt.Sprint(n))
			want = append(want, fmt.Sprint(n))
			if diff := cmp.Diff(want[n:], groups(t, s)); diff != "" {
				t.Fatalf("group %d (-want +got):\n%s", n, diff)
			}
		}
		w.Finish()
		synctest.Wait()
		if end, _, complete, err := s.End(); end != 120 || !complete || err != nil {
			t.Errorf("End() = %d, complete %v, %v, want 120, at once", end, complete, err)
		}
	})
}

// TestCleanEndOutlivesTheSession: a track whose end was announced is complete even if the session
// closes immediately, unless a group was cut off.
func TestCleanEndOutlivesTheSession(t *testing.T) {
	eachVersion(t, lite.V01, func(t *testing.T, v lite.Version) {
		m := newMesh(t, v)
		w := m.create(t)
		s := m.viewer.subscribe(t, moq.SubscribeOptions{MaxAge: time.Minute})
		write(t, w, 0, "last")
		w.Finish()
		synctest.Wait()
		m.up.Close(core.CodeNoError, "")
		time.Sleep(10 * time.Second)
		if diff := cmp.Diff([]string{"last"}, groups(t, s)); diff != "" {
			t.Errorf("groups (-want +got):\n%s", diff)
		}
		if end, _, complete, err := s.End(); end != 1 || !complete || err != nil {
			t.Errorf("End() = %d, complete %v, %v, want 1, clean", end, complete, err)
		}
	})
}

// endedWithin returns a subscription that the publisher has ended, while only part of a frame of
// its first group has arrived. promised is the number of groups announced.
func endedWithin(t *testing.T, v lite.Version, frame uint64, begun string, promised uint64) (peer *fakeConn, s *moq.Subscription, group core.SendStream) {
	relay := newSide(3)
	peer = relay.announcer(t, v)
	s = relay.subscribe(t, moq.SubscribeOptions{MaxAge: time.Minute})
	answerTrack(t, peer, v)
	answers, _ := accept(t, peer)
	group, err := peer.OpenUniStream()
	if err != nil {
		t.Fatal(err)
	}
	b := lite.AppendGroupStream(nil, v, lite.GroupHeader{})
	group.Write(append(lite.AppendFrameHeader(b, v, 0, frame), begun...))
	if v >= lite.V05 {
		b = lite.SubscribeStart{}.Append(nil, v)
		_, _ = answers.Write(lite.SubscribeEnd{Group: promised}.Append(b, v))
	}
	answers.Close()
	return peer, s, group
}

// TestCutGroupIsNoCleanEnd: a track with a group that was cut off is not complete.
func TestCutGroupIsNoCleanEnd(t *testing.T) {
	eachVersionTo06(t, lite.V01, func(t *testing.T, v lite.Version) {
		peer, s, _ := endedWithin(t, v, 5, "cut", 1)
		synctest.Wait()
		peer.Close(core.CodeNoError, "")
		synctest.Wait()
		if _, _, complete, err := s.End(); complete || err == nil {
			t.Errorf("End(): complete %v, %v, want an error", complete, err)
		}
	})
}

// TestLongLastGroup: an open group is read to its end, however long after the end of the
// subscription, and even if another group is missing.
func TestLongLastGroup(t *testing.T) {
	eachVersionTo06(t, lite.V01, func(t *testing.T, v lite.Version) {
		_, s, group := endedWithin(t, v, 8, "slow", 2)
		time.Sleep(time.Minute)
		group.Write([]byte("tail"))
		group.Close()
		synctest.Wait()
		time.Sleep(time.Second) // up to 04 another group might follow
		if diff := cmp.Diff([]string{"slowtail"}, groups(t, s)); diff != "" {
			t.Errorf("groups (-want +got):\n%s", diff)
		}
		if _, _, complete, err := s.End(); !complete || err != nil {
			t.Errorf("End(): complete %v, %v, want a clean end", complete, err)
		}
	})
}

// answerTrack answers a request for the track's info if the version has one.
func answerTrack(t *testing.T, peer *fakeConn, v lite.Version) {
	t.Helper()
	if !v.HasTrackInfo() {
		return
	}
	info, _ := accept(t, peer)
	info.Write(lite.TrackInfo{Timescale: 1000, MaxAge: 5 * time.Second}.Append(nil, v))
	info.Close()
}

// TestQuietEnd: up to 04 the number of groups is not sent. A track ends when all streams have ended
// and nothing has arrived for a second, however long some streams took.
func TestQuietEnd(t *testing.T) {
	for v := lite.V01; v <= lite.V04; v++ {
		t.Run(v.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				relay := newSide(3)
				peer := relay.announcer(t, v)
				s := relay.subscribe(t, moq.SubscribeOptions{MaxAge: time.Minute})
				answers, _ := accept(t, peer)
				answers.Close()
				var want []string
				for n := range uint64(10) { // they arrive slowly, over several seconds
					send(t, peer, v, []uint64{n})
					want = append(want, fmt.Sprint(n))
					time.Sleep(400 * time.Millisecond)
				}
				if _, _, complete, err := s.End(); complete || err != nil {
					t.Errorf("before the streams are over: complete %v, %v", complete, err)
				}
				time.Sleep(600 * time.Millisecond)
				if diff := cmp.Diff(want, sorted(groups(t, s))); diff != "" {
					t.Errorf("groups (-want +got):\n%s", diff)
				}
				synctest.Wait()
				if end, _, complete, err := s.End(); end != 10 || !complete || err != nil {
					t.Errorf("End() = %d, complete %v, %v, want 10, a second after the last", end, complete, err)
				}
			})
		})
	}
}
