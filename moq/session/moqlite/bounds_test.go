package moqlite_test

import (
	"errors"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// serveRaw serves a peer whose bytes the test writes. Its SETUP has been sent.
func serveRaw(t *testing.T, v lite.Version, s *side) (peer *fakeConn, r *running) {
	t.Helper()
	peer, conn := newFakeConns()
	r = s.run(t, conn, v, true)
	if v.HasSetup() {
		b := lite.Setup{Hop: 8}.Append(lite.StreamSetup.Append(nil, v), v)
		say(t, peer, b)
	}
	if v < lite.V03 {
		ask(t, peer, lite.ClientSetup{Versions: []uint64{v.Code()}}.Append(nil))
	}
	synctest.Wait()
	if r.Session == nil {
		t.Fatal("no session")
	}
	return peer, r
}

// say sends a unidirectional stream.
func say(t *testing.T, c *fakeConn, b []byte) *fakeStream {
	t.Helper()
	s, err := c.OpenUniStream()
	if err != nil {
		t.Fatal(err)
	}
	s.Write(b)
	s.Close()
	return s.(*fakeStream)
}

// ask opens a request stream and leaves it open.
func ask(t *testing.T, c *fakeConn, b []byte) core.Stream {
	t.Helper()
	s, err := c.OpenStream(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.Write(b); err != nil {
		t.Fatal(err)
	}
	return s
}

// request returns a stream type followed by a message.
func request(v lite.Version, kind lite.BidiStream, m interface {
	Append([]byte, lite.Version) []byte
}) []byte {
	return m.Append(kind.Append(nil, v), v)
}

// code returns the stream code of err, or -1.
func code(err error) int {
	var e *core.StreamError
	if !errors.As(err, &e) {
		return -1
	}
	return int(e.Code)
}

// accept returns the next request of the peer under test and its first bytes.
func accept(t *testing.T, c *fakeConn) (core.Stream, []byte) {
	t.Helper()
	s, err := c.AcceptStream(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	b := make([]byte, 1024)
	n, err := s.Read(b)
	if err != nil {
		t.Fatal(err)
	}
	return s, b[:n]
}

// announcer is a raw peer that has announced the camera.
func (s *side) announcer(t *testing.T, v lite.Version) (peer *fakeConn) {
	t.Helper()
	peer, _ = serveRaw(t, v, s)
	stream, _ := accept(t, peer)
	var b []byte
	if v.HasAnnounceOK() {
		b = lite.AnnounceOK{Hop: 9, Active: 1}.Append(b, v)
	}
	switch {
	case v.HasAnnounceInit():
		b = lite.AnnounceInit{Suffixes: []string{camera}}.Append(b, v)
	case v.HasAnnounceIDs():
		b = lite.AnnounceStart{Suffix: camera}.Append(b, v)
	case v.HasSetup():
		b = lite.Announce{Active: true, Suffix: camera}.Append(b, v)
	default: // the sender appends itself
		b = lite.Announce{Active: true, Suffix: camera, Hops: []uint64{9}}.Append(b, v)
	}
	stream.Write(b)
	synctest.Wait()
	return peer
}

// TestAnsweredRequestsEnd: a peer that does not close its half after the answer keeps no request
// running.
func TestAnsweredRequestsEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const v = lite.V06
		relay := newSide(3)
		peer, _ := serveRaw(t, v, relay)
		b := moq.NewBroadcast(relay.origin.Cache(), nil)
		w, err := b.Create("v", moq.TrackInfo{})
		if err != nil {
			t.Fatal(err)
		}
		relay.origin.Publish(camera, b)
		write(t, w, 0, "x")
		for _, q := range [][]byte{
			request(v, lite.StreamTrack, lite.Track{Broadcast: camera, Name: "v"}),
			request(v, lite.StreamFetch, lite.Fetch{Broadcast: camera, Track: "v"}),
		} {
			s := ask(t, peer, q)
			if _, err := io.ReadAll(s); err != nil {
				t.Fatalf("request %x: %v", q, err)
			}
			time.Sleep(11 * time.Second)
			if _, err := s.Write([]byte("more")); code(err) != int(core.StreamCancelled) {
				t.Errorf("request %x: %v, want the half to be stopped", q, err)
			}
		}
	})
}

// TestUnheardRequestEnds: the same for a peer that has stopped the answer.
func TestUnheardRequestEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const v = lite.V06
		relay := newSide(3)
		peer, _ := serveRaw(t, v, relay)
		s := ask(t, peer, request(v, lite.StreamAnnounce, lite.AnnounceRequest{}))
		synctest.Wait()
		s.Stop(core.StreamCancelled)
		relay.origin.Publish(camera, moq.NewBroadcast(relay.origin.Cache(), nil)) // triggers an announcement
		time.Sleep(11 * time.Second)
		if _, err := s.Write([]byte("more")); code(err) != int(core.StreamCancelled) {
			t.Errorf("the request goes on (%v), want it stopped", err)
		}
	})
}

// TestMutePublisher: a request to a publisher that does not answer fails in time.
func TestMutePublisher(t *testing.T) {
	for _, tt := range []struct {
		name string
		mute func(t *testing.T, peer *fakeConn)
	}{
		{"no answer", func(t *testing.T, peer *fakeConn) {}},
		{"no stream credit", func(t *testing.T, peer *fakeConn) { peer.peer.noBidi = true }},
		{"no data credit", func(t *testing.T, peer *fakeConn) { peer.peer.window = 3 }},
	} {
		for _, v := range []lite.Version{lite.V01, lite.V03, lite.V06} {
			t.Run(tt.name+"/"+v.String(), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					relay := newSide(3)
					peer := relay.announcer(t, v)
					tt.mute(t, peer)
					s := relay.subscribe(t, moq.SubscribeOptions{})
					start := time.Now()
					if _, _, err := s.NextGroup(t.Context()); !errors.Is(err, moq.ErrTimeout) {
						t.Errorf("NextGroup: %v, want a timeout", err)
					}
					if took := time.Since(start); took != 10*time.Second {
						t.Errorf("after %v, want 10s", took)
					}
					synctest.Wait()
					if n := relay.counters.TimedOut.Load(); n != 1 {
						t.Errorf("%d timeouts counted, want 1", n)
					}
				})
			})
		}
	}
}

// TestAcceptanceUpTo04: either an answer or a group accepts a subscription. After that nothing has
// to be sent.
func TestAcceptanceUpTo04(t *testing.T) {
	for v := lite.V01; v <= lite.V04; v++ {
		for name, do := range map[string]func(t *testing.T, peer *fakeConn, answers core.Stream){
			"answer": func(_ *testing.T, _ *fakeConn, answers core.Stream) {
				answers.Write(lite.SubscribeOK{}.Append(nil, v))
			},
			"group": func(t *testing.T, peer *fakeConn, _ core.Stream) { send(t, peer, v, []uint64{0}) },
		} {
			t.Run(v.String()+"/"+name, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					relay := newSide(3)
					peer := relay.announcer(t, v)
					s := relay.subscribe(t, moq.SubscribeOptions{})
					answers, _ := accept(t, peer)
					do(t, peer, answers)
					time.Sleep(time.Hour)
					if _, _, _, err := s.End(); err != nil {
						t.Errorf("the subscription has ended: %v", err)
					}
				})
			})
		}
	}
}

// TestGroupsBeforeTheRequest: a peer can guess the id of a subscription and send groups before it
// has received the request.
func TestGroupsBeforeTheRequest(t *testing.T) {
	eachVersionTo06(t, lite.V01, func(t *testing.T, v lite.Version) {
		relay := newSide(3)
		peer := relay.announcer(t, v)
		if !v.HasTrackInfo() {
			peer.peer.change(func() { peer.peer.noBidi = true })
		}
		s := relay.subscribe(t, moq.SubscribeOptions{})
		if v.HasTrackInfo() {
			peer.peer.change(func() { peer.peer.noBidi = true })
			answerTrack(t, peer, v)
			synctest.Wait()
		}
		send(t, peer, v, []uint64{0})
		peer.peer.change(func() { peer.peer.noBidi = false })
		synctest.Wait()
		if got := groups(t, s); len(got) != 1 {
			t.Errorf("groups %v, want the one that came", got)
		}
	})
}

// TestFetchIsAnsweredInTime: this includes publishers that do not answer, or whose version has no
// FETCH while nobody subscribes.
func TestFetchIsAnsweredInTime(t *testing.T) {
	for _, v := range []lite.Version{lite.V03, lite.V06} {
		t.Run(v.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				relay := newSide(3)
				peer := relay.announcer(t, v)
				viewer, _ := serveRaw(t, lite.V06, relay)
				start := time.Now()
				s := ask(t, viewer, request(lite.V06, lite.StreamFetch, lite.Fetch{Broadcast: camera, Track: "v", Group: 4}))
				if v.HasFetch() { // answer with the track's info and nothing else
					q, _ := accept(t, peer)
					q.Write(lite.TrackInfo{Timescale: 1000}.Append(nil, v))
					q.Close()
				}
				if _, err := io.ReadAll(s); code(err) != int(core.StreamControlTimeout) {
					t.Errorf("the answer is %v, want control timeout", err)
				}
				if took := time.Since(start); took != 10*time.Second {
					t.Errorf("after %v, want 10s", took)
				}
				synctest.Wait()
				if n := relay.counters.TimedOut.Load(); n == 0 {
					t.Error("no timeout counted")
				}
			})
		})
	}
}

// TestAnnounceRequestsAreBounded: each of them needs memory for every announced path.
func TestAnnounceRequestsAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const v = lite.V06
		relay := newSide(3)
		relay.conf.Limits.AnnounceRequests = 2
		peer, _ := serveRaw(t, v, relay)
		q := request(v, lite.StreamAnnounce, lite.AnnounceRequest{})
		first := ask(t, peer, q)
		ask(t, peer, q)
		synctest.Wait()
		if _, err := io.ReadAll(ask(t, peer, q)); code(err) != int(core.StreamNoCapacity) {
			t.Errorf("one too many: %v, want no capacity", err)
		}
		if n := relay.counters.Limited.Load(); n != 1 {
			t.Errorf("%d refusals counted, want 1", n)
		}
		first.Close()
		synctest.Wait()
		s := ask(t, peer, q)
		if _, err := s.Read(make([]byte, 8)); err != nil {
			t.Errorf("after one has ended: %v", err)
		}
	})
}

// TestGroupAfterTheEnd: from 06 on that ends the track, in earlier versions only the stream.
func TestGroupAfterTheEnd(t *testing.T) {
	eachVersionTo06(t, lite.V05, func(t *testing.T, v lite.Version) {
		relay := newSide(3)
		peer := relay.announcer(t, v)
		s := relay.subscribe(t, moq.SubscribeOptions{})
		info, _ := accept(t, peer)
		info.Write(lite.TrackInfo{Timescale: 1000}.Append(nil, v))
		info.Close()
		answers, _ := accept(t, peer)
		answers.Write(lite.SubscribeStart{Group: 0}.Append(nil, v))
		_, _ = answers.Write(lite.SubscribeEnd{Group: 1}.Append(nil, v))
		synctest.Wait()
		say(t, peer, lite.AppendGroupStream(nil, v, lite.GroupHeader{Sequence: 1}))
		synctest.Wait()
		_, _, _, err := s.End()
		if want := v >= lite.V06; errors.Is(err, moq.ErrMalformed) != want {
			t.Errorf("the track ends with %v, malformed is %v", err, want)
		}
	})
}

// TestHalfOpenStreams: incomplete streams of a peer occupy a limited number of slots. A slot
// becomes free when its stream is completed, reset, or times out.
func TestHalfOpenStreams(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		relay := newSide(3)
		relay.conf.Limits.Opening = 3
		peer, _ := serveRaw(t, lite.V05, relay)
		half := func() core.SendStream {
			s, err := peer.OpenUniStream()
			if err != nil {
				t.Fatal(err)
			}
			s.Write([]byte{0}) // a group without a header
			synctest.Wait()
			return s
		}
		refusals := func(when string, want uint64) {
			t.Helper()
			time.Sleep(200 * time.Millisecond) // for slots that do not become free
			if got := relay.counters.Limited.Load(); got != want {
				t.Errorf("%s: %d refused, want %d", when, got, want)
			}
		}
		first, second := half(), half()
		request := ask(t, peer, []byte{2}) // a subscription without a message
		refusals("three are half open", 0)
		half()
		refusals("a fourth", 1)
		if _, err := ask(t, peer, []byte{2}).Read(make([]byte, 1)); err == nil {
			t.Error("a request too many is not refused")
		}
		refusals("a fifth", 2)
		first.Reset(core.StreamCancelled)
		second.Write([]byte{2, 9, 0}) // for an unknown subscription
		request.Reset(core.StreamCancelled)
		synctest.Wait()
		for range 3 {
			half()
		}
		refusals("three slots are back", 2)
		half()
		refusals("and no more", 3)
		time.Sleep(time.Minute + time.Second)
		for range 3 {
			half()
		}
		refusals("silent ones are given up", 3)
	})
}

// TestStreamsForWhatIsAsked: the peer can open as many streams as we answer requests and expect
// groups for our subscriptions, plus some that are in flight.
func TestStreamsForWhatIsAsked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		publisher, relay := newSide(1), newSide(3)
		relay.conf.Limits = core.Limits{Subscriptions: 100, Requests: 10, Opening: 4, OpenGroups: 32}
		_, s := join(t, lite.V06, publisher, relay)
		if got, want := s.conn.bounds.Load(), [2]int{118, 8}; got != want {
			t.Errorf("a peer of which nothing is asked may have %v streams open, want %v", got, want)
		}
		publisher.local(t, "a")
		publisher.local(t, "b")
		synctest.Wait()
		for _, name := range []string{"a", "b"} {
			sub, err := relay.remote(t).Subscribe(moq.TrackKey{Name: name}, moq.SubscribeOptions{}, nil)
			if err != nil {
				t.Fatal(err)
			}
			synctest.Wait()
			sub.Close()
			time.Sleep(time.Minute) // the subscriptions ended long ago, but the limit remains, as groups may be in flight
		}
		if got, want := s.conn.bounds.Load(), [2]int{118, 40}; got != want {
			t.Errorf("with one subscription at a time it may have %v, want %v", got, want)
		}
		s.Close(core.CodeNoError, "")
		synctest.Wait()
	})
}

// TestBurstOfRequests: complete requests are served however many arrive at once, and however few
// may be half open.
func TestBurstOfRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		relay := newSide(3)
		relay.conf.Limits.Opening = 1
		peer, _ := serveRaw(t, lite.V05, relay)
		relay.local(t, "t")
		streams := make([]core.Stream, 500)
		for i := range streams {
			streams[i] = ask(t, peer, request(lite.V05, lite.StreamTrack, lite.Track{Broadcast: camera, Name: "t"}))
		}
		for i, s := range streams {
			if b, err := io.ReadAll(s); err != nil || len(b) == 0 {
				t.Fatalf("request %d: %x, %v", i, b, err)
			}
			s.Close()
		}
	})
}
