package moqlite_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/sessiontest"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// TestJoinAndFollow: a late viewer starts at the newest group or at the one it requests, receives
// the following ones, complete or in parts, and the end of the track.
func TestJoinAndFollow(t *testing.T) {
	eachVersion(t, lite.V01, func(t *testing.T, v lite.Version) {
		m := newMesh(t, v)
		w := m.create(t)
		for n := range uint64(3) {
			write(t, w, n, fmt.Sprintf("old %d", n))
		}
		s := m.viewer.subscribe(t, moq.SubscribeOptions{MaxAge: time.Second, Start: moq.Start{Kind: moq.StartFresh}})
		want := []string{"old 2"}
		if v >= lite.V06 {
			want = []string{"old 0", "old 1", "old 2"}
		}
		if diff := cmp.Diff(want, sorted(groups(t, s))); diff != "" {
			t.Errorf("at first (-want +got):\n%s", diff)
		}
		g, err := w.Group(3)
		if err != nil {
			t.Fatal(err)
		}
		g.WriteFrame(moq.Frame{Timestamp: 300, Payload: []byte("a")})
		synctest.Wait()
		r, ok := s.Next()
		if !ok {
			t.Fatal("an open group does not arrive")
		}
		if f, ok, err := r.ReadFrame(t.Context()); !ok || err != nil || string(f.Payload) != "a" {
			t.Errorf("first frame of an open group: %v, %v, %v", f, ok, err)
		}
		g.BeginFrame(301, 2)
		g.Write([]byte("b"))
		g.Flush()
		synctest.Wait()
		if p, _, ok, _ := r.Next(); v >= lite.V05 && (!ok || string(p.Payload) != "b" || p.Size != 2) {
			t.Errorf("half a frame: %+v, %v", p, ok)
		}
		g.Write([]byte("c"))
		g.Close()
		w.Finish()
		synctest.Wait()
		time.Sleep(3 * time.Second) // before 05 the number of groups is not sent
		if got := groups(t, s); len(got) != 0 {
			t.Errorf("more groups: %q", got)
		}
		if _, _, complete, err := s.End(); !complete || err != nil {
			t.Errorf("complete %v, %v", complete, err)
		}
	})
}

// TestCutGroupsAreReset: an incomplete group is never delivered as a complete one.
func TestCutGroupsAreReset(t *testing.T) {
	for name, cut := range map[string]func(m *mesh, w *moq.TrackWriter, g *moq.GroupWriter){
		"session lost":    func(m *mesh, _ *moq.TrackWriter, _ *moq.GroupWriter) { m.up.conn.Close(core.CodeInternal, "") },
		"group aborted":   func(_ *mesh, _ *moq.TrackWriter, g *moq.GroupWriter) { g.Abort(moq.ErrCancelled) },
		"frame too short": func(_ *mesh, _ *moq.TrackWriter, g *moq.GroupWriter) { g.Close() },
		"track aborted":   func(_ *mesh, w *moq.TrackWriter, _ *moq.GroupWriter) { w.Abort(moq.ErrNotFound) },
	} {
		t.Run(name, func(t *testing.T) {
			eachVersion(t, lite.V01, func(t *testing.T, v lite.Version) {
				m := newMesh(t, v)
				w := m.create(t)
				s := m.viewer.subscribe(t, moq.SubscribeOptions{MaxAge: time.Second})
				g, err := w.Group(0)
				if err != nil {
					t.Fatal(err)
				}
				g.WriteFrame(moq.Frame{Payload: []byte("whole")})
				g.BeginFrame(1, 10)
				g.Write([]byte("half"))
				g.Flush()
				synctest.Wait()
				r, ok := s.Next()
				if !ok {
					t.Fatal("no group")
				}
				cut(m, w, g)
				synctest.Wait()
				if r.Err() == nil {
					t.Errorf("a cut group reads %q", text(&r))
				}
			})
		})
	}
}

// TestLeavingStopsThePublisher: when the last viewer leaves, the publisher's subscribe stream and
// all open groups are stopped.
func TestLeavingStopsThePublisher(t *testing.T) {
	eachVersionTo06(t, lite.V03, func(t *testing.T, v lite.Version) {
		relay := newSide(3)
		peer := relay.announcer(t, v)
		s := relay.subscribe(t, moq.SubscribeOptions{})
		if v.HasTrackInfo() {
			info, _ := accept(t, peer)
			info.Write(lite.TrackInfo{Timescale: 1000}.Append(nil, v))
			info.Close()
		}
		answers, _ := accept(t, peer)
		g, err := peer.OpenUniStream()
		if err != nil {
			t.Fatal(err)
		}
		g.Write(lite.AppendFrameHeader(lite.AppendGroupStream(nil, v, lite.GroupHeader{}), v, 0, 1000))
		synctest.Wait()
		if _, ok := s.Next(); !ok {
			t.Fatal("no group")
		}
		s.Close()
		synctest.Wait()
		if _, err := g.Write([]byte("x")); code(err) != int(core.StreamCancelled) {
			t.Errorf("group stream: %v, want cancelled", err)
		}
		if b, err := io.ReadAll(answers); err != nil || len(b) > 0 {
			t.Errorf("subscribe stream: %x, %v, want FIN", b, err)
		}
		// A group that was in flight costs only its stream.
		late := say(t, peer, lite.AppendGroupStream(nil, v, lite.GroupHeader{Sequence: 1}))
		synctest.Wait()
		if late.stopped == nil && len(late.buf) > 0 {
			t.Error("a group of the left subscription is not stopped")
		}
		if peer.Context().Err() != nil {
			t.Error("the session has ended")
		}
	})
}

// TestRefetchAfterLeaving: a group that was cut short because nobody read it can be fetched
// completely.
func TestRefetchAfterLeaving(t *testing.T) {
	eachVersion(t, lite.V05, func(t *testing.T, v lite.Version) {
		m := newMesh(t, v)
		w := m.create(t)
		s := m.viewer.subscribe(t, moq.SubscribeOptions{MaxAge: time.Second})
		g, err := w.Group(0)
		if err != nil {
			t.Fatal(err)
		}
		g.WriteFrame(moq.Frame{Payload: []byte("a")})
		synctest.Wait()
		if _, ok := s.Next(); !ok {
			t.Fatal("no group")
		}
		s.Close()
		synctest.Wait()
		g.WriteFrame(moq.Frame{Timestamp: 1, Payload: []byte("b")})
		g.Close()
		track, err := m.viewer.remote(t).Hold(moq.TrackKey{Name: "v"})
		if err != nil {
			t.Fatal(err)
		}
		defer track.Drop()
		f, err := track.Fetch(t.Context(), 0, 0, 0)
		if err != nil {
			t.Fatal(err)
		}
		defer f.Close()
		if got := text(&f.GroupReader); got != "ab" {
			t.Errorf("fetched %q, want ab", got)
		}
	})
}

// TestReturningViewer: a returning viewer does not get groups that were live when the last viewer
// left.
func TestReturningViewer(t *testing.T) {
	eachVersion(t, lite.V01, func(t *testing.T, v lite.Version) {
		m := newMesh(t, v)
		sessiontest.Return(t, m.viewer.origin, m.create(t))
	})
}

// TestEndSurvivesTheSession: a finished track can be read to its end after the publisher has left.
func TestEndSurvivesTheSession(t *testing.T) {
	eachVersion(t, lite.V01, func(t *testing.T, v lite.Version) {
		m := newMesh(t, v)
		w := m.create(t)
		write(t, w, 0, "a")
		s := m.viewer.subscribe(t, moq.SubscribeOptions{MaxAge: time.Second})
		write(t, w, 1, "b")
		w.Finish()
		time.Sleep(3 * time.Second)
		m.down.conn.Close(core.CodeInternal, "lost")
		m.up.conn.Close(core.CodeInternal, "lost")
		synctest.Wait()
		if diff := cmp.Diff([]string{"a", "b"}, groups(t, s)); diff != "" {
			t.Errorf("groups (-want +got):\n%s", diff)
		}
		if _, ok, err := s.NextGroup(t.Context()); ok || err != nil {
			t.Errorf("end: %v, %v", ok, err)
		}
	})
}

// TestPublisherIsReplaced: after a crash another publisher takes the name, and readers only get its
// groups.
func TestPublisherIsReplaced(t *testing.T) {
	eachVersion(t, lite.V01, func(t *testing.T, v lite.Version) {
		m := newMesh(t, v)
		w := m.create(t)
		write(t, w, 0, "old")
		s := m.viewer.subscribe(t, moq.SubscribeOptions{MaxAge: time.Second})
		if diff := cmp.Diff([]string{"old"}, groups(t, s)); diff != "" {
			t.Fatalf("groups (-want +got):\n%s", diff)
		}
		m.up.conn.Close(core.CodeInternal, "crash")
		synctest.Wait()
		if _, _, err := m.viewer.origin.Find(camera, moq.Reader{}); !errors.Is(err, moq.ErrUnroutable) {
			t.Errorf("after the crash: %v, want unroutable", err)
		}
		if _, _, _, err := s.End(); err == nil {
			t.Error("the subscription goes on without a publisher")
		}
		second := newSide(7)
		join(t, v, second, m.relay)
		m.b = moq.NewBroadcast(second.origin.Cache(), nil)
		second.origin.Publish(camera, m.b)
		write(t, m.create(t), 0, "new")
		if diff := cmp.Diff([]string{"new"}, groups(t, m.viewer.subscribe(t, moq.SubscribeOptions{MaxAge: time.Second}))); diff != "" {
			t.Errorf("groups (-want +got):\n%s", diff)
		}
	})
}

// TestIdleSessionsRest: an idle session does not use its connection.
func TestIdleSessionsRest(t *testing.T) {
	eachVersion(t, lite.V01, func(t *testing.T, v lite.Version) {
		m := newMesh(t, v)
		w := m.create(t)
		write(t, w, 0, "x")
		s := m.viewer.subscribe(t, moq.SubscribeOptions{MaxAge: time.Second})
		groups(t, s)
		time.Sleep(time.Minute)
		before := m.down.conn.touched.Load() + m.down.conn.peer.touched.Load()
		time.Sleep(10 * time.Minute)
		if n := m.down.conn.touched.Load() + m.down.conn.peer.touched.Load() - before; n != 0 {
			t.Errorf("the connection of an idle viewer was touched %d times in 10 minutes", n)
		}
	})
}

// inBubble returns the number of goroutines in the running bubble. runtime.NumGoroutine would
// include those of the runtime, which vary.
func inBubble() int {
	b := make([]byte, 4<<20)
	return bytes.Count(b[:runtime.Stack(b, true)], []byte("synctest bubble"))
}

// TestGoroutineBudget limits the goroutines of a session and of a subscription.
func TestGoroutineBudget(t *testing.T) {
	eachVersion(t, lite.V01, func(t *testing.T, v lite.Version) {
		relay, viewer := newSide(3), newSide(2)
		count := func() int { synctest.Wait(); return inBubble() }
		start := count()
		c, _ := join(t, v, viewer, relay)
		// On each side: the caller, the sender, two that accept streams, one that reads
		// announcements, and two that send them. On 01 and 02 also one for the SETUP stream.
		idle := count()
		if n, most := idle-start, 2*7; n > most {
			t.Errorf("a session costs %d goroutines at both ends, want at most %d", n, most)
		}
		const subscriptions = 10
		for n := range subscriptions {
			relay.local(t, fmt.Sprint(n))
		}
		synctest.Wait()
		var subs []*moq.Subscription
		for n := range subscriptions {
			s, err := viewer.remote(t).Subscribe(moq.TrackKey{Name: fmt.Sprint(n)}, moq.SubscribeOptions{}, nil)
			if err != nil {
				t.Fatal(err)
			}
			subs = append(subs, s)
		}
		// One that serves and one that reads updates; one that subscribes and one that reads
		// answers.
		if n, most := count()-idle, 4*subscriptions+1; n > most {
			t.Errorf("%d subscriptions cost %d goroutines, want at most %d", subscriptions, n, most)
		}
		for _, s := range subs {
			s.Close()
		}
		time.Sleep(time.Minute)         // longer than tracks are kept
		if n := count() - idle; n > 1 { // the one that receives datagrams remains
			t.Errorf("%d goroutines are left of the subscriptions", n)
		}
		c.conn.Close(core.CodeNoError, "")
		if n := count() - start; n > 0 {
			t.Errorf("%d goroutines are left of the session", n)
		}
	})
}

// TestDatagramsKeepTheirNumbers: datagrams arrive in order and with their sequence numbers.
func TestDatagramsKeepTheirNumbers(t *testing.T) {
	eachVersionTo06(t, lite.V05, func(t *testing.T, v lite.Version) {
		m := newMesh(t, v)
		w := m.create(t)
		s := m.viewer.subscribe(t, moq.SubscribeOptions{})
		want := []moq.Datagram{{Sequence: 3, Timestamp: 30, Payload: []byte("c")}, {Sequence: 9, Timestamp: 90, Payload: bytes.Repeat([]byte("i"), 1100)}}
		for _, d := range want {
			w.WriteDatagram(d)
		}
		synctest.Wait()
		var got []moq.Datagram
		for d, ok := s.NextDatagram(); ok; d, ok = s.NextDatagram() {
			got = append(got, d)
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("datagrams (-want +got):\n%s", diff)
		}
		if n := m.relay.counters.Egress.Datagrams.Load(); n != 2 {
			t.Errorf("%d datagrams counted, want 2", n)
		}
	})
}
