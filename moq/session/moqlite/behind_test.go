package moqlite_test

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// local publishes the camera on this side.
func (s *side) local(t *testing.T, track string) *moq.TrackWriter {
	t.Helper()
	b, _, err := s.origin.Find(camera, moq.Reader{})
	if err != nil {
		b = moq.NewBroadcast(s.origin.Cache(), nil)
		s.origin.Publish(camera, b)
	}
	w, err := b.Create(track, moq.TrackInfo{MaxAge: 5 * time.Second, Timescale: 1000})
	if err != nil {
		t.Fatal(err)
	}
	return w
}

// TestSlowViewer: a viewer that does not read loses whole groups and gets the newest one when it
// reads again. Others are not affected.
func TestSlowViewer(t *testing.T) {
	eachVersionTo06(t, lite.V03, func(t *testing.T, v lite.Version) {
		relay := newSide(3)
		relay.conf.Limits.OpenGroups = 8
		w := relay.local(t, "v")
		healthy := newSide(2)
		join(t, v, healthy, relay)
		s := healthy.subscribe(t, moq.SubscribeOptions{MaxAge: time.Second})
		peer, _ := serveRaw(t, v, relay)
		peer.peer.window = 1000 // a stream accepts no more until it is read
		ask(t, peer, request(v, lite.StreamSubscribe, lite.Subscribe{
			Broadcast: camera, Track: "v", Preferences: lite.Preferences{MaxAge: time.Second},
		}))
		synctest.Wait()

		big := strings.Repeat("x", 5000)
		for n := range uint64(100) {
			write(t, w, n, big)
			if got := groups(t, s); len(got) != 1 || got[0] != big {
				t.Fatalf("the healthy viewer has %d groups after group %d", len(got), n)
			}
		}
		reset := 0
		var whole []uint64
		for {
			synctest.Wait() // reading makes room for the next group
			peer.mu.Lock()
			left := len(peer.uni)
			peer.mu.Unlock()
			if left == 0 {
				break
			}
			stream, _ := peer.AcceptUniStream(t.Context())
			b, err := io.ReadAll(stream)
			if len(b) > 0 && lite.UniStream(b[0]) != lite.StreamGroup {
				continue
			}
			if err != nil {
				reset++
				continue
			}
			h, n, err := lite.ParseGroupHeader(b[1:], v)
			if err != nil || len(b)-n < len(big) {
				t.Fatalf("a group of %d bytes, %v", len(b), err)
			}
			whole = append(whole, h.Sequence)
		}
		if n := len(whole); n < 8 || n > 11 || reset != 100-n || whole[0] != uint64(reset) || whole[n-1] != 99 {
			t.Errorf("%d groups reset, whole are %d, want those of the last second, 8 at least", reset, whole)
		}
		if got := relay.counters.GroupsReset.Load() + relay.counters.GroupsSkipped.Load(); got != uint64(reset) {
			t.Errorf("%d groups counted as lost, want %d", got, reset)
		}
		if peer.Context().Err() != nil {
			t.Error("the slow viewer's session has ended")
		}
	})
}

// TestLateEndOfAGroup: the end of a group can arrive after the start of the next, for example after
// packet loss. A viewer with a maximum age of 0 that has kept up still gets it completely, as some
// viewers disconnect when a group is reset.
func TestLateEndOfAGroup(t *testing.T) {
	eachVersionTo06(t, lite.V03, func(t *testing.T, v lite.Version) {
		relay := newSide(3)
		w := relay.local(t, "v")
		peer, _ := serveRaw(t, v, relay)
		ask(t, peer, request(v, lite.StreamSubscribe, lite.Subscribe{Broadcast: camera, Track: "v"}))
		synctest.Wait()
		var open []*moq.GroupWriter
		for n := range uint64(2) {
			g, err := w.Group(n)
			if err != nil {
				t.Fatal(err)
			}
			g.WriteFrame(moq.Frame{Timestamp: 100 * n, Payload: []byte("first")})
			open = append(open, g)
			synctest.Wait()
		}
		open[0].WriteFrame(moq.Frame{Timestamp: 50, Payload: []byte("last")})
		open[0].Close()
		synctest.Wait()
		for _, s := range peer.peer.opened {
			if b, err := io.ReadAll(receiver{s}); err != nil || lite.UniStream(b[0]) == lite.StreamGroup {
				if err != nil || !bytes.HasSuffix(b, []byte("last")) {
					t.Errorf("the first group reads %q, %v", b, err)
				}
				return
			}
		}
		t.Error("no group")
	})
}

// TestNoStreamCredit: without credit for streams, groups wait and expire, and the newest is sent
// when there is credit. The relay checks for that in increasing intervals.
func TestNoStreamCredit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const v = lite.V06
		relay := newSide(3)
		w := relay.local(t, "v")
		viewer := newSide(2)
		_, served := join(t, v, viewer, relay)
		s := viewer.subscribe(t, moq.SubscribeOptions{MaxAge: 250 * time.Millisecond, Start: moq.Start{Kind: moq.StartFresh}})
		served.conn.change(func() { served.conn.noUni = true })
		for n := range uint64(20) {
			write(t, w, n, fmt.Sprint(n))
		}
		if got := groups(t, s); got != nil {
			t.Fatalf("groups %q without a stream", got)
		}
		served.conn.change(func() { served.conn.tries = 0 })
		time.Sleep(16 * time.Second)
		served.conn.change(func() {
			if served.conn.tries > 110 {
				t.Errorf("%d tries to open a stream in 16 s", served.conn.tries)
			}
			served.conn.noUni = false
		})
		time.Sleep(time.Second)
		// Group 17 lasts until group 18 starts, 100 ms before the newest frame; 16 until 200 ms
		// before it, 15 until 300.
		if diff := cmp.Diff([]string{"16", "17", "18", "19"}, sorted(groups(t, s))); diff != "" {
			t.Errorf("groups (-want +got):\n%s", diff)
		}
	})
}

// TestUrgencies: the track with the higher priority is sent first, and of two groups the newer one.
// But a single-frame group that has been started is finished first.
func TestUrgencies(t *testing.T) {
	t.Run("groups of two frames", func(t *testing.T) { urgencies(t, 2, 1, 0) })
	t.Run("groups of one frame", func(t *testing.T) { urgencies(t, 1, 0, 1) })
}

// urgencies publishes two groups of video, which have to be sent in the given order.
func urgencies(t *testing.T, frames, first, second int) {
	synctest.Test(t, func(t *testing.T) {
		const v = lite.V06
		relay := newSide(3)
		video, audio := relay.local(t, "v"), relay.local(t, "a")
		peer, _ := serveRaw(t, v, relay)
		peer.peer.window = 100
		peer.peer.opened = nil
		update := ask(t, peer, request(v, lite.StreamSubscribe, lite.Subscribe{
			ID: 0, Broadcast: camera, Track: "v", Preferences: lite.Preferences{Priority: 1, MaxAge: time.Minute},
		}))
		ask(t, peer, request(v, lite.StreamSubscribe, lite.Subscribe{
			ID: 1, Broadcast: camera, Track: "a", Preferences: lite.Preferences{Priority: 200, MaxAge: time.Minute},
		}))
		synctest.Wait()
		group := make([]moq.Frame, frames)
		for i := range group {
			group[i].Payload = make([]byte, 1000)
		}
		for _, g := range []struct {
			w *moq.TrackWriter
			n uint64
		}{{video, 0}, {video, 1}, {audio, 0}} {
			if err := g.w.WriteGroup(g.n, group...); err != nil {
				t.Fatal(err)
			}
			synctest.Wait()
		}
		streams := peer.peer.opened
		if len(streams) != 3 {
			t.Fatalf("%d group streams, want 3", len(streams))
		}
		if sound, a, b := streams[2].urgency, streams[first].urgency, streams[second].urgency; !(sound < a && a < b) {
			t.Errorf("urgencies: audio %d, video %d (group %d) and %d (group %d); want them to rise", sound, a, first, b, second)
		}
		update.Write(lite.SubscribeUpdate{Preferences: lite.Preferences{Priority: 255, MaxAge: time.Minute}}.Append(nil, v))
		synctest.Wait()
		if picture, sound := streams[first].urgency, streams[2].urgency; picture >= sound {
			t.Errorf("after the update: video %d, audio %d", picture, sound)
		}
		behind := streams[second]
		behind.change(func() { behind.window = 1 << 20 })
		synctest.Wait()
		if behind.urgency != streams[first].urgency {
			t.Errorf("group %d is written whole, but its end waits behind the others: urgency %d", second, behind.urgency)
		}
	})
}

// TestDroppedQueue: data that was queued for a viewer and discarded, because it stopped those
// groups, does not count as queued any more.
func TestDroppedQueue(t *testing.T) {
	eachVersionTo06(t, lite.V03, func(t *testing.T, v lite.Version) {
		relay := newSide(3)
		relay.conf.Limits.QueueBytes = 10_000
		w := relay.local(t, "v")
		peer, _ := serveRaw(t, v, relay)
		ask(t, peer, request(v, lite.StreamSubscribe, lite.Subscribe{
			Broadcast: camera, Track: "v", Preferences: lite.Preferences{MaxAge: time.Minute},
		}))
		synctest.Wait()
		for n := range uint64(20) {
			write(t, w, n, strings.Repeat("x", 1000))
		}
		synctest.Wait()
		peer.peer.mu.Lock()
		begun := len(peer.peer.opened)
		peer.peer.mu.Unlock()
		if begun >= 20 {
			t.Fatalf("all %d groups were begun for a viewer that reads nothing", begun)
		}
		for range begun {
			stream, err := peer.AcceptUniStream(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			stream.Stop(core.StreamCancelled)
		}
		time.Sleep(2 * time.Second)
		peer.mu.Lock()
		defer peer.mu.Unlock()
		if len(peer.uni) == 0 {
			t.Error("the viewer gets no more groups")
		}
	})
}
