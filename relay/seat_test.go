package relay

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testcert"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/protocol"
)

// deadEnd stands between clients and a TCP address. From cut on it passes nothing to the
// other side, and tells nobody.
func deadEnd(t *testing.T, addr string) (at string, cut func()) {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var (
		dead    atomic.Bool
		passing sync.WaitGroup
		open    = make(chan net.Conn, 100)
	)
	pass := func(to, from net.Conn) {
		b := make([]byte, 4<<10)
		for {
			n, err := from.Read(b)
			if err != nil {
				return
			}
			if !dead.Load() {
				to.Write(b[:n])
			}
		}
	}
	passing.Go(func() {
		for {
			near, err := ln.Accept()
			if err != nil {
				return
			}
			far, err := net.Dial("tcp", addr)
			if err != nil {
				near.Close()
				continue
			}
			open <- near
			open <- far
			passing.Go(func() { pass(near, far) })
			passing.Go(func() { pass(far, near) })
		}
	})
	t.Cleanup(func() {
		ln.Close()
		for len(open) > 0 {
			(<-open).Close()
		}
		passing.Wait()
	})
	return ln.Addr().String(), func() { dead.Store(true) }
}

// A viewer that has moved keeps its place on a full relay, though nobody has told that its
// old session is dead.
func TestMovedViewerKeepsItsPlace(t *testing.T) {
	k, file := signer(t, "root")
	n := start(t, judging, withKey(file))
	n.sessions.Overlap = 100 * time.Millisecond // the old one is silent for longer
	at, cut := deadEnd(t, n.Addrs()["http"].String())
	ann := func(id string) string { return "/tn_a" + viewing(t, k, "ann", id) }
	dial(t, "ws://"+at+ann("1"))
	n.settled(t, 1)
	n.verdict(t, true)
	cut()
	moved := dial(t, n.url("ws", ann("2")))
	eventually(t, "only the new session is there", func() bool {
		list := n.sessions.List()
		return len(list) == 1 && list[0].ID == 2
	})
	if taken := n.sessions.State().Places; taken != 1 {
		t.Errorf("%d places are taken, want 1", taken)
	}
	select {
	case <-moved.gone:
		t.Errorf("the new session is closed with %v", moved.why)
	default:
	}
	moved.leave()
	n.settled(t, 0)
	dial(t, n.url("moqt", ann("3")))
	mustBeFull(t, n.url("moqt", "/tn_a"+viewing(t, k, "bob", "4")))
}

// By rules for everybody, whoever does not say what it wants may publish on a full relay;
// who reads there needs a place.
func TestPublishersOfEverybody(t *testing.T) {
	n := start(t, judging)
	n.verdict(t, true)
	speak := map[string]func(*client.Config){}
	for _, v := range []lite.Version{lite.V01, lite.V04, lite.V06} {
		speak[v.String()] = speaking(v)
	}
	for _, v := range protocol.Finished.Moqt {
		speak[v.String()] = speakingDraft(v)
	}
	for name, speaks := range speak {
		t.Run(name, func(t *testing.T) {
			pub := dial(t, n.url("moqt", "/"), speaks)
			write(t, pub.publish(t, name, "video"), 0, "hello")
			eventually(t, "the broadcast is announced", func() bool { return len(n.Origin().Paths("", moq.Reader{})) == 1 })
			pub.leave()
			eventually(t, "it has ended", func() bool { return len(n.Origin().Paths("", moq.Reader{})) == 0 })
		})
	}
	n.verdict(t, false)
	both := dial(t, n.url("moqt", "/"))
	write(t, both.publish(t, "x", "video"), 0, "hello")
	n.settled(t, 1)
	if got := n.ops.State().Viewers; got != 0 {
		t.Errorf("a session that only publishes counts as %d viewers", got)
	}
	reader := dial(t, n.url("moqt", "/"))
	expect(t, reader.view(t, "x", "video"), 0, "hello")
	if got := n.ops.State().Viewers; got != 1 {
		t.Errorf("with one that reads there are %d viewers, want 1", got)
	}
}

// Who reads without a session is a viewer too.
func TestFetchOfAFullRelay(t *testing.T) {
	n := start(t, judging)
	write(t, dial(t, n.url("moqt", "/"), as(lite.RolePublisher)).publish(t, "x", "video"), 0, "hello")
	fetch := func(want int) *http.Response {
		t.Helper()
		res, err := webClient.Get(n.url("http", "/fetch/x/video"))
		if err != nil {
			t.Fatal(err)
		}
		res.Body.Close()
		if res.StatusCode != want {
			t.Errorf("GET /fetch: %s, want %d", res.Status, want)
		}
		return res
	}
	fetch(200)
	n.verdict(t, true)
	if got := fetch(503).Header.Get("Retry-After"); got != "3" {
		t.Errorf("Retry-After: %q, want 3, whole seconds beyond admission.retry_ms", got)
	}
	n.verdict(t, false)
	seated := dial(t, n.url("moqt", "/"), as(lite.RoleSubscriber))
	n.settled(t, 2)
	n.verdict(t, true)
	fetch(200) // from the address of one that has a place
	seated.leave()
	fetch(200) // which waits for it
}

// TLS over TCP takes its share of the handshakes that a full relay has time for.
func TestHandshakesOverTCPOfAFullRelay(t *testing.T) {
	ca := testcert.NewCA(t, "test CA")
	n := start(t, judging, oneHandshake, withCerts(t, ca, "relay"))
	health := func() error {
		web := &http.Client{Transport: &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{RootCAs: ca.Pool()}}}
		res, err := web.Get("https://" + n.Addrs()["https"].String() + "/health")
		if err == nil {
			res.Body.Close()
		}
		return err
	}
	n.verdict(t, true)
	if err := health(); err != nil {
		t.Errorf("the handshake that is left: %v", err)
	}
	eventually(t, "a second handshake in one second is refused", func() bool { return health() != nil })
	if n.refused("limit_handshakes") == 0 {
		t.Error("nobody is counted as turned away")
	}
	if status, _ := get(t, n.url("http", "/health")); status != 200 {
		t.Errorf("GET /health in plain text: %d", status)
	}
	n.verdict(t, false)
	if err := health(); err != nil {
		t.Error(err)
	}
}

// browse subscribes to all that is announced, as a viewer does, until ctx ends.
func (p *party) browse(ctx context.Context) {
	w := p.Watch("", moq.Reader{Hidden: true})
	defer w.Close()
	for {
		ev, err := w.Wait(ctx)
		if err != nil {
			return
		}
		if ev.Change == moq.Ended {
			continue
		}
		if s, err := ev.Broadcast.Subscribe(moq.TrackKey{Name: "video"}, moq.SubscribeOptions{}, nil); err == nil {
			defer s.Close()
		}
	}
}
