package cluster

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

func seconds(n ...float64) (d []time.Duration) {
	for _, s := range n {
		d = append(d, time.Duration(s*float64(time.Second)))
	}
	return d
}

func (w *world) expectDials(want []time.Duration) {
	w.t.Helper()
	if got := w.dialledAt(); !slices.Equal(got, want) {
		w.t.Errorf("dials at %v, want %v", got, want)
	}
}

// The credential goes where the URL has none, the price is used and declared, and nothing of it is shown.
func TestDialRequest(t *testing.T) {
	cfg := static(t, "https://a.example/x?cost=4&v=1", "https://b.example/?jwt=s3cret", "https://c.example/?jwt=")
	cfg.Static[1].Egress, cfg.Static[1].ID = peers.Fixed(7), 99
	cfg.Token = func() string { return "c0mmon" }
	run(t, cfg, func(t *testing.T, w *world) {
		want := map[peers.Key]Request{
			"https://a.example/x": {URL: "https://a.example/x?v=1&jwt=c0mmon", LinkCost: lite.Some(4), Declare: lite.Some(4)},
			"https://b.example/":  {URL: "https://b.example/?jwt=s3cret", Declare: lite.Some(7), PeerID: 99},
			"https://c.example/":  {URL: "https://c.example/?jwt=c0mmon"},
		}
		for n := range 3 {
			got := w.request(n)
			exp := want[got.Peer]
			if got.URL != exp.URL || got.LinkCost != exp.LinkCost || got.Declare != exp.Declare || got.PeerID != exp.PeerID {
				t.Errorf("dial of %s: %+v, want %+v", got.Peer, got, exp)
			}
		}
		w.expectSaid(3, "dialing cluster peer")
		w.expectSaid(0, "s3cret")
		w.expectSaid(0, "c0mmon")
	})
}

// A relay that is just starting misses QUIC's first packet: who reached it with QUIC waits longer for that.
func TestPeerIsDialledAsItWasReached(t *testing.T) {
	run(t, static(t, "https://a.example/"), func(t *testing.T, w *world) {
		w.session(0).end <- errors.New("stateless reset")
		w.answers(func(*fakeSession) error { return errors.New("connection refused") })
		time.Sleep(5 * time.Second)
		w.expectDials(seconds(0, 1, 3))
		for n, want := range []string{"", "quic", "quic"} {
			if got := w.request(n).Reached; got != want {
				t.Errorf("dial %d: reached over %q before, want %q", n, got, want)
			}
		}
	})
}

// TestPeerIsDown: retries for ever, waits under the ceiling, one line for each.
func TestPeerIsDown(t *testing.T) {
	run(t, static(t, "https://a.example/?jwt=s3cret"), func(t *testing.T, w *world) {
		w.answers(func(*fakeSession) error { return errors.New("no route to https://a.example/?jwt=s3cret") })
		w.session(0).end <- errors.New("timeout") // the first one was well
		time.Sleep(time.Minute)
		w.expectDials(seconds(0, 1, 3, 7, 15, 25, 35, 45, 55))
		w.expectSaid(9, "cluster peer error; will retry", "https://a.example/", "rejected=false")
		w.expectSaid(0, "s3cret")
		w.expectState(Waiting)
		if s := w.link(); s.Attempts != 9 || s.Err != "no route to https://a.example/?jwt=(hidden)" {
			t.Errorf("status %+v", s)
		}
		w.answers(nil)
		time.Sleep(5 * time.Second)
		w.expectState(Connected)
	})
}

// TestRejected: the peer says no, which is visible, and does not stop us.
func TestRejected(t *testing.T) {
	run(t, static(t, "https://a.example/"), func(t *testing.T, w *world) {
		no := &session.CloseError{Code: session.CodeUnauthorized, Reason: "expired", Remote: true}
		w.answers(func(s *fakeSession) error { s.end <- no; return nil })
		w.session(0).end <- no
		time.Sleep(time.Minute)
		w.expectState(Rejected)
		w.expectSaid(9, "cluster peer error; will retry", "rejected=true", "unauthorized (expired)")
		if got := w.count.Rejections.Load(); got != 9 {
			t.Errorf("%d rejections counted, want 9", got)
		}
		time.Sleep(time.Minute)
		w.expectSaid(0, "cluster peer connected")
		if alone := w.cluster.Alone(time.Now()); alone != 2*time.Minute || w.count.Alarms.Load() == 0 {
			t.Errorf("alone for %v, %d alarms; want two minutes and some", alone, w.count.Alarms.Load())
		}
		w.answers(nil)
		time.Sleep(10*time.Second + probation)
		w.expectState(Connected)
		w.expectSaid(1, "cluster peer connected")
	})
}

// TestClosesQuickly: a peer that accepts and closes is not dialled once a second.
func TestClosesQuickly(t *testing.T) {
	run(t, static(t, "https://a.example/"), func(t *testing.T, w *world) {
		bye := &session.CloseError{Code: session.CodeNoError, Remote: true}
		w.session(0).end <- bye
		for n := 1; n <= 3; n++ {
			time.Sleep(11 * time.Second)
			w.session(n).end <- bye
		}
		w.expectSaid(4, "cluster peer session closed; reconnecting")
		w.expectDials(seconds(0, 1, 12, 23)) // sessions of 10 s and more start anew
		w.answers(func(s *fakeSession) error { s.end <- bye; return nil })
		time.Sleep(time.Minute)
		w.expectDials(seconds(0, 1, 12, 23, 34, 36, 40, 48, 58, 68, 78, 88))
		if n := w.count.Failures.Load(); n != 0 {
			t.Errorf("%d failures counted, want none", n)
		}
	})
}

func TestPeerNeverSaysWhatItIs(t *testing.T) {
	cfg := static(t, "https://a.example/")
	run(t, cfg, func(t *testing.T, w *world) {
		w.answers(func(s *fakeSession) error { s.mute = true; return nil })
		w.session(0).end <- errors.New("x")
		time.Sleep(time.Second)
		s := w.session(1)
		w.expectState(Connecting)
		time.Sleep(setupTime)
		w.expectOpen(s, false)
		w.expectSaid(1, "cluster peer error; will retry", "control message timeout (no setup)")
	})
}

func TestHangingDial(t *testing.T) {
	cfg := static(t, "https://a.example/")
	run(t, cfg, func(t *testing.T, w *world) {
		w.answers(func(s *fakeSession) error { time.Sleep(dialTime + 1); return nil })
		w.session(0).end <- errors.New("x")
		time.Sleep(dialTime + 2*time.Second)
		w.expectSaid(1, "cluster peer error; will retry", "deadline exceeded")
	})
}

// A peer that says nothing is dialled every ten seconds at least, however long each dial takes.
func TestSilentPeerIsDialledOften(t *testing.T) {
	cfg := static(t, "https://a.example/")
	run(t, cfg, func(t *testing.T, w *world) {
		w.answers(func(s *fakeSession) error { time.Sleep(dialTime / 2); return errors.New("nobody answers") })
		w.session(0).end <- errors.New("x")
		time.Sleep(2 * time.Minute)
		at := w.dialledAt()
		for i := 1; i < len(at); i++ {
			if at[i]-at[i-1] > peers.LastWait {
				t.Errorf("dials at %v, want no more than %v between them", at, peers.LastWait)
				break
			}
		}
	})
}

// A changed price counts at once. The peer is told with another session, and the old one serves until that is up,
// however long it takes.
func TestReprice(t *testing.T) {
	run(t, static(t, "https://a.example/?cost=4"), func(t *testing.T, w *world) {
		old := w.session(0)
		if got := w.link(); got.Price != 4 || got.PriceFrom != OwnPrice {
			t.Errorf("price %d, %s, want 4 of our own", got.Price, got.PriceFrom)
		}
		w.answers(func(*fakeSession) error { return errors.New("nobody there") })
		w.replace("https://a.example/?cost=9")
		if got := old.price(); got != lite.Some(9) {
			t.Errorf("price of the session %+v, want 9", got)
		}
		time.Sleep(time.Minute)
		w.expectState(Connected)
		w.expectOpen(old, true)
		w.answers(nil)
		time.Sleep(peers.LastWait)
		fresh := w.request(w.dials() - 1)
		if fresh.LinkCost != lite.Some(9) || fresh.Declare != lite.Some(9) || w.link().Price != 9 {
			t.Errorf("the new session pulls for %+v and declares %+v, want 9", fresh.LinkCost, fresh.Declare)
		}
		time.Sleep(overlap)
		w.expectOpen(old, false)
		w.expectOpen(w.session(1), true)
	})
}

// Where the peer need not be told, the session stays.
func TestRepriceInPlace(t *testing.T) {
	cfg := static(t, "https://a.example/?cost=4")
	cfg.Static[0].Egress = peers.Fixed(2)
	run(t, cfg, func(t *testing.T, w *world) {
		next := cfg.Static[0]
		next.Cost = peers.Fixed(9)
		if err := w.cluster.SetStatic([]peers.Entry{next}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		if got := w.session(0).price(); got != lite.Some(9) || w.dials() != 1 || w.count.Reprices.Load() != 1 {
			t.Errorf("price of the session %+v, %d dials, %d new prices, want 9 with the first", got, w.dials(), w.count.Reprices.Load())
		}
	})
}

func TestDeclaredPrice(t *testing.T) {
	run(t, static(t, "https://a.example/"), func(t *testing.T, w *world) {
		if got := w.link(); got.Price != 1 || got.PriceFrom != DefaultPrice {
			t.Errorf("price %d, %s, want 1 by default", got.Price, got.PriceFrom)
		}
		w.answers(func(s *fakeSession) error { s.setup.Cost = lite.Some(6); return nil })
		w.session(0).end <- errors.New("x")
		time.Sleep(time.Second)
		if got := w.link(); got.Price != 6 || got.PriceFrom != DeclaredPrice {
			t.Errorf("price %d, %s, want 6 as declared", got.Price, got.PriceFrom)
		}
	})
}

// TestMeasuredPrice is "?cost=auto": priced from the first figures on, in place.
func TestMeasuredPrice(t *testing.T) {
	run(t, static(t, "https://a.example/?cost=auto"), func(t *testing.T, w *world) {
		measure := func(s *fakeSession, rtt time.Duration) {
			s.mu.Lock()
			defer s.mu.Unlock()
			s.stats.RTT = rtt
		}
		s := w.session(0)
		measure(s, 50*time.Millisecond)
		time.Sleep(peers.AutoEvery)
		synctest.Wait()
		if got := w.link(); s.price() != lite.Some(10) || got.Price != 10 || got.PriceFrom != MeasuredPrice {
			t.Errorf("price %+v, status %d %s, want 10 as measured", s.price(), got.Price, got.PriceFrom)
		}
		measure(s, 100*time.Millisecond)
		time.Sleep(2 * time.Minute)
		synctest.Wait()
		if s.price() != lite.Some(20) || w.dials() != 1 {
			t.Errorf("price %+v, %d dials, want 20 in place", s.price(), w.dials())
		}
		s.end <- errors.New("x")
		time.Sleep(time.Second)
		if r := w.request(1); r.LinkCost != lite.Some(20) || r.Declare != lite.Some(20) {
			t.Errorf("next dial at %+v, declares %+v, want the last measure", r.LinkCost, r.Declare)
		}
		w.replace("https://a.example/?cost=3")
		if r := w.request(2); r.Declare != lite.Some(3) || w.link().Price != 3 {
			t.Errorf("price %d, declares %+v, want 3", w.link().Price, r.Declare)
		}
		w.expectSaid(2, "cluster link measured; cost changed")
	})
}

// capacity is a peer that reports so many bit/s, until the test ends.
type capacity struct {
	rate uint64
	over <-chan struct{}
}

func (c capacity) Probe(report func(lite.Probe)) error {
	report(lite.Probe{Bitrate: c.rate})
	<-c.over
	return errors.New("over")
}

// TestFullLinkDialledAgain: its load changes neither our price nor the declared one. Its capacity deals with that.
func TestFullLinkDialledAgain(t *testing.T) {
	run(t, static(t, "https://a.example/?cost=auto"), func(t *testing.T, w *world) {
		over := make(chan struct{})
		defer close(over)
		w.answers(func(s *fakeSession) error {
			s.prober, s.stats.RTT = capacity{8_000_000, over}, 50*time.Millisecond
			return nil
		})
		w.session(0).end <- errors.New("x")
		time.Sleep(time.Second)
		s := w.session(1)
		for range 30 {
			s.mu.Lock()
			s.stats.BytesReceived += 1_000_000
			s.mu.Unlock()
			time.Sleep(time.Second)
			synctest.Wait() // a sample that is due now comes first: each interval must hold five additions
		}
		s.end <- errors.New("x")
		time.Sleep(10 * time.Second)
		if r := w.request(2); r.Declare != lite.Some(10) || w.link().Price != 10 {
			t.Errorf("price %d, declares %+v, want 10 and 10", w.link().Price, r.Declare)
		}
	})
}

// TestOwnHopID: one loud line that names both, and no session.
func TestOwnHopID(t *testing.T) {
	cfg := static(t, "https://a.example/")
	cfg.Node = "https://me.example"
	run(t, cfg, func(t *testing.T, w *world) {
		w.answers(func(s *fakeSession) error { s.setup.Hop = ownID; return nil })
		w.session(0).end <- errors.New("x")
		time.Sleep(time.Minute)
		w.expectSaid(1, "level=ERROR", "cluster peer has this relay's own hop id", "node=https://me.example/", "peer=https://a.example/", "hop_id=1000")
		w.expectSaid(8, "cluster peer error; will retry", "rejected=true", "own hop id")
		w.expectState(Rejected)
		if _, err := w.cluster.Join(Inbound{Remote: "192.0.2.1:5", Setup: lite.Setup{Hop: ownID}}); err == nil {
			t.Error("a peer with our hop id may join")
		}
		w.cluster.Join(Inbound{Remote: "192.0.2.1:6", Setup: lite.Setup{Hop: ownID}}) // it tries again
		w.expectSaid(1, "level=ERROR", "peer=192.0.2.1:")
	})
}

func TestTwoPeersShareAHopID(t *testing.T) {
	run(t, Config{}, func(t *testing.T, w *world) {
		w.answers(func(s *fakeSession) error { s.setup.Hop = 7; return nil })
		w.replace("https://a.example/", "https://b.example/")
		time.Sleep(time.Minute)
		w.expectSaid(1, "level=ERROR", "two cluster peers share one hop id", "https://a.example/", "https://b.example/", "hop_id=7")
	})
}

// A peer that comes up costs the same however many there are: nobody looks at all the others.
func TestManyPeersComeUp(t *testing.T) {
	const many = 100
	var urls []string
	for n := range many {
		urls = append(urls, fmt.Sprintf("https://r%d.example/", n))
	}
	run(t, Config{}, func(t *testing.T, w *world) {
		var ids atomic.Uint64
		w.answers(func(s *fakeSession) error { s.setup.Hop = 2000 + ids.Add(1); return nil })
		w.replace(urls...)
		asked := 0
		for n := range many {
			s := w.session(n)
			s.mu.Lock()
			asked += s.asked
			s.mu.Unlock()
		}
		if asked > many {
			t.Errorf("%d looks at sessions for %d peers, want one for each at most", asked, many)
		}
		// a twin is noticed all the same, and when the other has gone there is none
		w.answers(func(s *fakeSession) error { s.setup.Hop = 2001; return nil })
		w.replace(append(urls, "https://twin.example/")...)
		w.expectSaid(1, "level=ERROR", "two cluster peers share one hop id", "https://twin.example/", "hop_id=2001")
	})
}

// Two that dial us have one hop id. A relay that was killed and is back has two sessions as well, but not for long.
func TestTwinsDialUs(t *testing.T) {
	run(t, Config{}, func(t *testing.T, w *world) {
		join := func(from string) (leave func()) {
			leave, err := w.cluster.Join(Inbound{Remote: from, Since: time.Now(), Setup: lite.Setup{Hop: 7}})
			if err != nil {
				t.Fatal(err)
			}
			return leave
		}
		killed := join("192.0.2.1:5")
		time.Sleep(2 * time.Minute)
		join("192.0.2.1:6")
		time.Sleep(30 * time.Second)
		killed()
		time.Sleep(2 * time.Minute)
		w.expectSaid(0, "level=ERROR", "share one hop id")
		join("192.0.2.9:5")
		time.Sleep(5 * time.Minute)
		w.expectSaid(1, "level=ERROR", "two cluster peers share one hop id", "peer=192.0.2.1:6", "other=192.0.2.9:5", "hop_id=7")
		if n := w.count.Twins.Load(); n != 1 {
			t.Errorf("%d meetings counted, want 1", n)
		}
	})
}

// The two of a chain: we dial one, the other dials us. One relay that dials back is no news.
func TestTwinsOnBothSides(t *testing.T) {
	for from, lines := range map[string]int{"192.0.2.1:7": 0, "192.0.2.9:7": 1} {
		run(t, Config{}, func(t *testing.T, w *world) {
			w.answers(func(s *fakeSession) error { s.setup.Hop = 7; return nil })
			w.replace("https://a.example/")
			if _, err := w.cluster.Join(Inbound{Remote: from, Since: time.Now(), Setup: lite.Setup{Hop: 7}}); err != nil {
				t.Fatal(err)
			}
			time.Sleep(5 * time.Minute)
			w.expectSaid(lines, "level=ERROR", "two cluster peers share one hop id", "peer=https://a.example/", "other="+from, "hop_id=7")
		})
	}
}

func TestSecretsAreTakenOut(t *testing.T) {
	long := strings.Repeat("x", 1000)
	if got := redact("a s3cret b s3cret", "", "s3cret"); got != "a (hidden) b (hidden)" {
		t.Errorf("got %q", got)
	}
	if got := redact("at ?jwt=a%2Bb: a+b", "a+b"); got != "at ?jwt=(hidden): (hidden)" {
		t.Errorf("got %q", got)
	}
	if got := redact(long); len(got) > 600 {
		t.Errorf("%d bytes of a message of %d", len(got), len(long))
	}
}
