package relay

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"io/fs"
	"runtime"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/admission"
	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
	"github.com/moqmesh/moqmesh/moq/wire/protocol"
	"github.com/moqmesh/moqmesh/relay/conf"
	"github.com/moqmesh/moqmesh/relay/internal/ops"
	"github.com/moqmesh/moqmesh/token"
)

// judging lets a relay judge how busy it is, but change its mind only when a test says so.
func judging(c *conf.Relay) {
	c.Admission.Enabled = true
	c.Admission.Busy = 1 // so that joins are not paced, however busy the machine is
	c.Admission.BusyFor, c.Admission.ClearFor = time.Hour, time.Hour
}

// lively keeps sessions from being silent for as long as two share a place in tests.
func lively(c *conf.Relay) { c.QUIC.KeepAlive = 100 * time.Millisecond }

// verdict makes a relay full, or not.
func (n *node) verdict(t *testing.T, full bool) {
	t.Helper()
	busy := 0.0
	if full {
		busy = 1
	}
	rule := conf.Default().Admission
	rule.BusyFor, rule.ClearFor = 0, 0
	n.sessions.ObserveLoad(time.Now(), busy, admission.CPU, &rule)
	if got := n.sessions.State(); got.Saturated != full || !got.Enabled {
		t.Fatalf("admission is %+v, want saturated = %v", got, full)
	}
}

// mustBeFull opens a viewer's session and expects that there is no place for it.
func mustBeFull(t *testing.T, url string, edits ...func(*client.Config)) {
	t.Helper()
	closed := new(session.CloseError)
	if p, err := tryDial(t, url, append(edits, as(lite.RoleSubscriber))...); err == nil {
		ctx, stop := context.WithCancel(t.Context())
		var browsing sync.WaitGroup
		browsing.Go(func() { p.browse(ctx) }) // some can only say so what they want
		closed = p.closedWith(t)
		stop()
		browsing.Wait()
	} else if !errors.As(err, &closed) {
		t.Fatal(err)
	}
	if closed.Code != 567 || closed.Reason != "full; retry-ms=2000" {
		t.Errorf("closed with %d %q, want 567 with the time to wait", closed.Code, closed.Reason)
	}
}

// Every client can read that the relay is full, whatever it speaks, and leaves nothing
// behind. Who is there stays; publishers come in.
func TestFullRelay(t *testing.T) {
	n := start(t, judging)
	seated := dial(t, n.url("https", "/"), as(lite.RoleSubscriber))
	w := dial(t, n.url("moqt", "/"), as(lite.RolePublisher)).publish(t, "x", "video")
	s := seated.view(t, "x", "video")
	write(t, w, 0, "before")
	expect(t, s, 0, "before")
	n.settled(t, 2)

	n.verdict(t, true)
	refusals := 0
	for _, v := range []lite.Version{lite.V01, lite.V02, lite.V03, lite.V04, lite.V05, lite.V06} {
		for _, scheme := range allTransports {
			if v < lite.V05 && (scheme == "tls" || scheme == "tcp" || scheme == "unix") {
				continue // these have no way to say a path there
			}
			t.Run(v.String()+"/"+scheme, func(t *testing.T) { mustBeFull(t, n.url(scheme, "/"), speaking(v)) })
			refusals++
		}
	}
	for _, v := range protocol.Finished.Moqt {
		t.Run(v.String(), func(t *testing.T) { mustBeFull(t, n.url("https", "/"), speakingDraft(v)) })
		refusals++
	}
	n.settled(t, 2)
	if got := n.refused("full"); got != uint64(refusals) {
		t.Errorf("%d refusals are counted, want %d", got, refusals)
	}
	w2 := dial(t, n.url("moqt", "/"), as(lite.RolePublisher)).publish(t, "y", "video")
	write(t, w2, 0, "late")
	expect(t, seated.view(t, "y", "video"), 0, "late")
	write(t, w, 1, "during")
	expect(t, s, 1, "during")

	n.verdict(t, false)
	reach(t, dial(t, n.url("https", "/"), as(lite.RoleSubscriber)).view(t, "x", "video"), 1, "during")
	n.logged(t, `msg="relay is too busy: new viewers are refused, those that it has stay" busy=1 reason=cpu`,
		`msg="relay takes new viewers again" busy=0 refused=`)
}

// viewing is the query with the token of a viewer.
func viewing(t *testing.T, k *token.Key, holder, id string) string {
	t.Helper()
	everything, err := token.ParsePatterns([]string{"**"})
	if err != nil {
		t.Fatal(err)
	}
	s, err := k.Sign(token.Claims{Scope: token.Scope{Root: "tn_a", Subscribe: everything}, Subject: holder, ID: id})
	if err != nil {
		t.Fatal(err)
	}
	return "?jwt=" + s
}

// A viewer whose token is renewed moves to a new session on a full relay, and one that
// left comes back; a place is never doubled for longer than that takes.
func TestPlacesAreKept(t *testing.T) {
	k, file := signer(t, "root")
	n := start(t, judging, withKey(file), lively)
	n.sessions.Overlap = 2 * time.Second // enough for the first to leave in
	url := func(holder, id string) string { return n.url("moqt", "/tn_a"+viewing(t, k, holder, id)) }
	first := dial(t, url("ann", "1"))
	n.settled(t, 1)
	n.verdict(t, true)
	mustBeFull(t, url("bob", "1"))

	second := dial(t, url("ann", "2"))
	n.settled(t, 2)
	first.leave()
	n.settled(t, 1)

	third := dial(t, url("ann", "3")) // and the second stays
	if closed := third.closedWith(t); closed.Code != 567 {
		t.Errorf("two sessions in one place: the later is closed with %v", closed)
	}
	n.settled(t, 1)
	second.leave()
	n.settled(t, 0)
	dial(t, url("ann", "4"))
	n.settled(t, 1)
	mustBeFull(t, url("bob", "2"))
	if got := n.metric(t, prefix+"kept_places_total"); got != "3" {
		t.Errorf("%s places were kept, want 3", got)
	}
}

// Who only measures the way to a relay opens no stream. It is not refused, and its time is bounded.
func TestProbesAreNotRefused(t *testing.T) {
	n := start(t, judging, withTimeout(lateness))
	n.verdict(t, true)
	for _, v := range []lite.Version{lite.V03, lite.V04, lite.V06} {
		d, err := transport.Dial(bounded(t), n.url("https", "/"), transport.DialConfig{
			ALPNs: []string{v.ALPN()}, TLS: &tls.Config{InsecureSkipVerify: true}, WebSocketDelay: -1,
		})
		if err != nil {
			t.Fatal(err)
		}
		<-d.Conn.Context().Done()
		var closed *session.CloseError
		if err := context.Cause(d.Conn.Context()); !errors.As(err, &closed) || closed.Code != session.CodeControlTimeout {
			t.Errorf("%v: closed with %v, want %v", v, err, session.CodeControlTimeout)
		}
	}
	if got := n.refused("full"); got != 0 {
		t.Errorf("%d probes were refused", got)
	}
}

func TestCordon(t *testing.T) {
	n := start(t)
	dial(t, n.url("ws", "/"), as(lite.RoleSubscriber))
	n.settled(t, 1)
	n.sessions.Cordon(true)
	mustBeFull(t, n.url("moqt", "/"))
	n.settled(t, 1)
	_, body := get(t, n.url("internal", "/sessions?kind=viewer"))
	var shown struct {
		Sessions  []ops.SessionInfo
		Admission struct{ Cordoned, Saturated bool }
	}
	if err := json.Unmarshal([]byte(body), &shown); err != nil || len(shown.Sessions) != 1 || !shown.Admission.Cordoned || shown.Admission.Saturated {
		t.Errorf("/sessions = %s, %v; want one viewer and the cordon", body, err)
	}
	n.sessions.Cordon(false)
	dial(t, n.url("moqt", "/"), as(lite.RoleSubscriber))
	n.settled(t, 2)
}

// The relay sees its own work: busy rises with it, and the figure is in the metrics. How much CPU time the work gets is up to the
// machine, so the test compares busy with the share that this process has really had.
func TestBusyIsMeasured(t *testing.T) {
	cpus := proc.FindCPUs()
	if _, err := cpus.Read(); errors.Is(err, fs.ErrNotExist) {
		testtool.Missing(t, "/proc", "run this test on Linux")
	}
	used := func() time.Duration {
		reading, err := cpus.Read()
		if err != nil {
			t.Fatal(err)
		}
		return reading.Used
	}
	n := start(t, judging)
	var (
		stop atomic.Bool
		wg   sync.WaitGroup
	)
	began, before := time.Now(), used()
	wg.Go(func() {
		for !stop.Load() {
		}
	})
	defer wg.Wait()
	defer stop.Store(true)
	eventually(t, "busy in the state and in the metrics is at least half the share of the CPUs that the work has had", func() bool {
		worked := used() - before
		least := worked.Seconds() / time.Since(began).Seconds() / float64(runtime.GOMAXPROCS(0)) / 2
		if worked < 100*time.Millisecond || n.sessions.State().Busy < least { // CPU time comes in steps of 10 ms
			return false
		}
		shown, err := strconv.ParseFloat(n.metric(t, prefix+"busy"), 64)
		if err != nil {
			t.Fatal(err)
		}
		return shown >= least
	})
}

// oneHandshake is what a full relay has time for in a second.
func oneHandshake(c *conf.Relay) { c.Admission.Handshakes = 1 }

// While a relay is full only so many clients a second get a handshake: the others have to
// prove their address, then are turned away.
func TestHandshakesOfAFullRelay(t *testing.T) {
	n := start(t, judging, oneHandshake)
	n.verdict(t, true)
	// Viewers, because the address of a publisher gets reserved handshakes, more than a busy machine makes.
	eventually(t, "a second handshake in one second is refused and counted", func() bool {
		before := n.refused("limit_handshakes")
		_, err := tryDial(t, n.url("moqt", "/"), as(lite.RoleSubscriber))
		return err != nil && n.refused("limit_handshakes") > before
	})
	// Only a client that comes within half a second of the last handshake has to prove its address, so it can take several.
	eventually(t, "a client has to prove its address", func() bool {
		_, _ = tryDial(t, n.url("moqt", "/"), as(lite.RoleSubscriber)) // it may get in or not
		return n.sessions.State().Retries > 0
	})
	n.verdict(t, false)
	dial(t, n.url("moqt", "/"), as(lite.RolePublisher))
}

// Relays are no clients: they come in when the limits are reached, and do not count.
func TestPeersAreNotCounted(t *testing.T) {
	a := hub(t, func(c *conf.Relay) { c.Limits.Sessions = 1 })
	start(t, dialling(a))
	start(t, dialling(a))
	a.settled(t, 2)
	dial(t, a.url("unix", "/")) // all of loopback counts as peers there
	a.settled(t, 3)
	mustBeFull(t, a.url("unix", "/"))
}

// All clients together hold so many subscriptions, whatever they speak. Further ones are
// refused with a code of their own, and the sessions live.
func TestSubscriptionsOfAll(t *testing.T) {
	t.Run("moq-lite", func(t *testing.T) { subscriptionsOfAll(t, speaking(lite.V06)) })
	t.Run("moq-transport", func(t *testing.T) { subscriptionsOfAll(t, speakingDraft(moqt.Draft18)) })
}

func subscriptionsOfAll(t *testing.T, protocol func(*client.Config)) {
	n := start(t, func(c *conf.Relay) { c.Limits.Subscriptions = 2 })
	w := dial(t, n.url("moqt", "/"), as(lite.RolePublisher)).publish(t, "x", "video")
	write(t, w, 0, "hello")
	viewers := make([]*party, 3)
	for i := range viewers {
		viewers[i] = dial(t, n.url("https", "/"), as(lite.RoleSubscriber), protocol)
	}
	expect(t, viewers[0].view(t, "x", "video"), 0, "hello")
	second := viewers[1].view(t, "x", "video")
	expect(t, second, 0, "hello")
	if _, _, err := viewers[2].view(t, "x", "video").NextGroup(bounded(t)); err == nil {
		t.Error("a third subscription was served")
	}
	if got := n.metric(t, prefix+`limited_total{limit="subscriptions",tier=""}`); got == "0" {
		t.Error("no refusal is counted")
	}
	second.Close()
	eventually(t, "a slot is free", func() bool { return n.sessions.Subscriptions.Taken() == 1 })
	expect(t, viewers[2].view(t, "x", "video"), 0, "hello")
}

// A viewer whose token is renewed moves to its new session also where limits leave no room
// for another.
func TestRenewalAtTheLimits(t *testing.T) {
	k, file := signer(t, "root")
	for _, limit := range []edit{
		func(c *conf.Relay) { c.Limits.Sessions = 1 },
		func(c *conf.Relay) { c.Limits.SessionsPerAddress = 1 },
	} {
		n := start(t, limit, withKey(file), lively)
		n.sessions.Overlap = 2 * time.Second // enough for the first to leave in
		url := n.url("moqt", "/tn_a"+viewing(t, k, "ann", "1"))
		first := dial(t, url)
		n.settled(t, 1)
		second := dial(t, url)
		n.settled(t, 2)
		first.leave()
		n.settled(t, 1)
		third := dial(t, url)
		if closed := third.closedWith(t); closed.Code != 567 {
			t.Errorf("two sessions where one may be: the later is closed with %v", closed)
		}
		n.settled(t, 1)
		second.leave()
	}
}
