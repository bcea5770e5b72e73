package relay

import (
	"context"
	"log/slog"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testlog"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
	"github.com/moqmesh/moqmesh/moq/wire/protocol"
	"github.com/moqmesh/moqmesh/relay/conf"
)

// withDrain sets how long sessions may stay after a stop.
func withDrain(d time.Duration) edit { return func(c *conf.Relay) { c.DrainTimeout = d } }

// hearing tells of each GOAWAY.
func hearing(to chan<- string) func(*client.Config) {
	return func(c *client.Config) { c.OnGoaway = func(uri string) { to <- uri } }
}

func heard(t *testing.T, from <-chan string) string {
	t.Helper()
	select {
	case uri := <-from:
		return uri
	case <-bounded(t).Done():
		t.Fatal("no GOAWAY")
		return ""
	}
}

// runOut waits for the relay's end and says how long that took.
func (n *node) runOut(t *testing.T) time.Duration {
	t.Helper()
	began := time.Now()
	select {
	case <-n.over:
	case <-bounded(t).Done():
		t.Fatal("the relay never ends")
	}
	return time.Since(began)
}

func (n *node) logged(t *testing.T, lines ...string) {
	t.Helper()
	log := n.log.String()
	for _, line := range lines {
		if !strings.Contains(log, line) {
			t.Errorf("the log does not say %q", line)
		}
	}
}

// Every version with GOAWAY hears it on every transport, once and
// without a URI; when all have left the relay ends at once.
func TestGoawayOnEveryVersion(t *testing.T) {
	for _, v := range []lite.Version{lite.V04, lite.V05, lite.V06WIP, lite.V06, lite.V07} {
		t.Run(v.String(), func(t *testing.T) {
			t.Parallel()
			n := start(t, withVersions(v), withDrain(time.Minute))
			said := make(chan string, 8)
			var all []*party
			for _, scheme := range allTransports {
				all = append(all, dial(t, n.url(scheme, "/"), speaking(v), hearing(said)))
			}
			n.settled(t, len(all))
			n.drain()
			for range all {
				if uri := heard(t, said); uri != "" {
					t.Errorf("GOAWAY to %q, want no URI", uri)
				}
			}
			if status, body := get(t, n.url("http", "/ready")); status != 503 || body != "draining\n" {
				t.Errorf("/ready = %d %q", status, body)
			}
			if got := n.metric(t, "moqmesh_relay_draining_sessions"); got != strconv.Itoa(len(all)) {
				t.Errorf("draining_sessions = %s, want %d", got, len(all))
			}
			for _, p := range all {
				p.leave()
			}
			n.runOut(t)
			if len(said) > 0 {
				t.Error("a second GOAWAY was sent")
			}
			n.logged(t, "shutdown requested; draining sessions", "drain complete: every session left; exiting")
		})
	}
}

// A version without GOAWAY is told nothing and closed on time; who
// overstays is closed by force, with the code that says so.
func TestOverstayingIsClosedByForce(t *testing.T) {
	const window = 300 * time.Millisecond
	for _, v := range []lite.Version{lite.V02, lite.V03, lite.V04, lite.V06} {
		t.Run(v.String(), func(t *testing.T) {
			t.Parallel()
			n := start(t, withVersions(v), withDrain(window))
			var all []*party
			for _, scheme := range allTransports {
				all = append(all, dial(t, n.url(scheme, "/"), speaking(v)))
			}
			n.settled(t, len(all))
			n.drain()
			if took := n.runOut(t); took < window {
				t.Errorf("ended after %v, want the window of %v", took, window)
			}
			for i, p := range all {
				if closed := p.closedWith(t); closed.Code != session.CodeGoawayTimeout {
					t.Errorf("%s: closed with %v, want %v", allTransports[i], closed, session.CodeGoawayTimeout)
				}
			}
			n.logged(t, "drain deadline force-closed sessions; exiting")
		})
	}
}

// TestDrainIsExact: a drain ends with its window, with the second signal, or when the
// last session leaves, and at that moment.
func TestDrainIsExact(t *testing.T) {
	const window = 10 * time.Second
	for _, tt := range []struct {
		name  string
		end   func(b *bubble, kill func(), p *party) // 4 s after the beginning
		took  time.Duration
		heard session.SessionCode // by a client that does not leave
	}{
		{"window", func(*bubble, func(), *party) {}, window, session.CodeGoawayTimeout},
		{"second signal", func(_ *bubble, kill func(), _ *party) { kill() }, 4 * time.Second, 0},
		{"last leaves", func(_ *bubble, _ func(), p *party) { p.leave() }, 4*time.Second + linkDelay, 0},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := inBubble(t, withDrain(window))
				p := dial(t, "moqt://10.0.0.1/", b.link)
				time.Sleep(time.Second) // it is admitted
				kill, killNow := context.WithCancel(t.Context())
				defer killNow()
				time.AfterFunc(4*time.Second, func() { tt.end(b, killNow, p) })
				began := time.Now()
				b.drain(kill)
				if took := time.Since(began); took != tt.took {
					t.Errorf("drained for %v, want %v", took, tt.took)
				}
				if tt.heard != 0 {
					if closed := p.closedWith(t); closed.Code != tt.heard {
						t.Errorf("closed with %v, want %v", closed, tt.heard)
					}
				}
			})
		})
	}
}

// What runs goes on during a drain, and nothing new begins.
func TestRunningSubscriptionsGoOn(t *testing.T) {
	n := start(t, withDrain(time.Minute))
	said := make(chan string, 8)
	w := dial(t, n.url("moqt", "/"), hearing(said)).publish(t, "x", "video")
	write(t, w, 0, "before")
	viewer := dial(t, n.url("https", "/"), hearing(said))
	b := viewer.await(t, "x")
	running := subscribe(t, b, "video")
	expect(t, running, 0, "before")
	n.drain()
	heard(t, said)
	heard(t, said)
	write(t, w, 1, "during")
	expect(t, running, 1, "during")
	late, err := b.Subscribe(moq.TrackKey{Name: "audio"}, moq.SubscribeOptions{}, nil)
	if err == nil {
		defer late.Close()
		_, _, err = late.NextGroup(bounded(t))
	}
	if err == nil {
		t.Error("a new subscription was served while draining")
	}
}

// Who comes during a drain is let in and told to leave again.
func TestLateArrivalsGetGoaway(t *testing.T) {
	n := start(t, withDrain(time.Minute))
	said := make(chan string, 8)
	first := dial(t, n.url("moqt", "/"), hearing(said))
	n.settled(t, 1)
	n.drain()
	heard(t, said)
	for _, scheme := range allTransports {
		late := dial(t, n.url(scheme, "/"), hearing(said))
		heard(t, said)
		late.leave()
	}
	n.settled(t, 1)
	first.leave()
	n.runOut(t)
}

// They are told how much time is left, and not how much there was.
func TestLateArrivalsGetTheTimeLeft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := inBubble(t, withDrain(8*time.Second))
		var log testlog.Log
		late := func(c *client.Config) {
			c.Versions = protocol.Versions{Moqt: []moqt.Version{moqt.Draft18}}
			c.Log = slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelDebug}))
		}
		dial(t, "moqt://10.0.0.1/", b.link)
		time.Sleep(time.Second)
		time.AfterFunc(4*time.Second, func() { dial(t, "moqt://10.0.0.1/", b.link, late) })
		b.drain(t.Context())
		_, wait, _ := strings.Cut(log.String(), `msg="peer is going away" wait=`)
		wait, _, _ = strings.Cut(wait, "\n")
		left, err := time.ParseDuration(wait)
		if err != nil || left > 4*time.Second || left < 3*time.Second {
			t.Errorf("told %v of 4 s that are left, %v, in\n%s", left, err, log.String())
		}
	})
}

func TestWithoutATimeoutAllCloseAtOnce(t *testing.T) {
	n := start(t, withDrain(0))
	said := make(chan string, 1)
	var all []*party
	for _, scheme := range allTransports {
		all = append(all, dial(t, n.url(scheme, "/"), hearing(said)))
	}
	n.settled(t, len(all))
	n.drain()
	n.runOut(t)
	for i, p := range all {
		if closed := p.closedWith(t); closed.Code != session.CodeNoError {
			t.Errorf("%s: closed with %v, want no error", allTransports[i], closed)
		}
	}
	if len(said) > 0 {
		t.Error("a GOAWAY was sent")
	}
}

func TestSecondSignal(t *testing.T) {
	n := start(t, withDrain(time.Minute))
	said := make(chan string, 1)
	dial(t, n.url("moqt", "/"), hearing(said))
	n.settled(t, 1)
	n.drain()
	heard(t, said)
	n.kill()
	n.runOut(t)
	n.logged(t, "second shutdown signal; exiting immediately")
}

// A relay does not wait for those that dialled it and pull nothing: they stay until it has gone.
func TestDrainDoesNotWaitForIdlePeers(t *testing.T) {
	n := hub(t, withDrain(time.Hour))
	hub(t, dialling(n)).linked(t, 1)
	n.settled(t, 1)
	n.drain()
	n.runOut(t)
	n.logged(t, "drain complete: those left are relays that pull nothing; exiting")
}

// Relays that dial each other and stop together do not each wait for the other to leave.
func TestRelaysThatStopTogether(t *testing.T) {
	a := hub(t, withDrain(time.Hour))
	b := hub(t, withDrain(time.Hour), dialling(a))
	if err := a.reload(dialling(b)); err != nil {
		t.Fatal(err)
	}
	for _, n := range []*node{a, b} {
		n.settled(t, 1)
		n.linked(t, 1)
	}
	a.drain()
	b.drain()
	a.runOut(t)
	b.runOut(t)
}

// A relay that dialled those on both sides of it goes on serving them, though nobody has
// dialled it: until nothing is pulled through it, not a moment longer.
func TestDrainServesDialledPeers(t *testing.T) {
	source, edge := hub(t), hub(t)
	between := hub(t, withDrain(time.Hour), dialling(source, edge))
	between.linked(t, 2)
	w := dial(t, source.url("moqt", "/")).publish(t, "x", "video")
	viewer := dial(t, edge.url("moqt", "/")).view(t, "x", "video")
	write(t, w, 0, "before")
	expect(t, viewer, 0, "before")
	between.drain()
	eventually(t, "the edge is told", func() bool {
		routes := edge.origin.Explain("x")
		return len(routes) == 1 && routes[0].Link.Leaving
	})
	write(t, w, 1, "during")
	expect(t, viewer, 1, "during")
	viewer.Close()
	between.runOut(t)
	between.logged(t, "drain complete: every session left; exiting")
}

// A relay that is told to stop before it runs takes nobody in.
func TestStoppedBeforeItRuns(t *testing.T) {
	r, err := New(testConfig(), Options{})
	if err == nil {
		err = r.Listen(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
	ctx := cancelled(t)
	if err := r.Run(ctx, ctx); err != nil {
		t.Errorf("Run = %v", err)
	}
}
