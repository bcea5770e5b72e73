//go:build interop

package interop

import (
	"context"
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	model "github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/protocol"
)

// TestOurClient publishes and subscribes with our library through each relay, over
// each transport and in each version that both speak.
func TestOurClient(t *testing.T) {
	t.Parallel()
	run, wait := testproc.SideBySide(t, 3)
	defer wait()
	for _, name := range []string{"ours", "rust", "rust-0.14.12"} {
		run(name, func(t *testing.T) { ourClientCells(t, testrelay.Kinds[name]) })
	}
}

// TestOurClientAtMoqRelay is one case of [TestOurClient], as a canary for the gate.
func TestOurClientAtMoqRelay(t *testing.T) {
	t.Parallel()
	ourClientCell(t, testrelay.StartKind(t, testrelay.Kinds["rust"], testrelay.Config{}), "https", "moq-lite-06")
}

func ourClientCells(t *testing.T, k testrelay.Kind) {
	all := append(slices.Clone(k.Versions), k.OptIn...)
	ietf := testrelay.Drafts(14, k.Newest)
	r := testrelay.StartKind(t, k, testrelay.Config{Versions: append(slices.Clone(all), ietf...)})
	run, wait := testproc.SideBySide(t, 8)
	defer wait()
	for _, scheme := range []string{"moqt", "https", "ws", "tcp", "unix"} {
		for _, version := range all {
			if (scheme == "tcp" || scheme == "unix") && version != "moq-lite-05" && version != "moq-lite-06" {
				continue // the versions differ in nothing that those carry
			}
			run(scheme+"/"+version, func(t *testing.T) { ourClientCell(t, r, scheme, version) })
		}
	}
	for _, version := range ietf {
		run("moqt/"+version, func(t *testing.T) { ourClientCell(t, r, "moqt", version) })
	}
}

func ourClientCell(t *testing.T, r *testrelay.Relay, scheme, version string) {
	v, err := protocol.ParseVersions([]string{version})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), testproc.Timeout)
	defer cancel()
	url := r.URL(scheme)
	name := testproc.Unique("room") + "/cam"

	pub := connectOurs(t, ctx, r, url, v, lite.RolePublisher)
	b := model.NewBroadcast(pub.Cache(), nil)
	track, err := b.Create("data", model.TrackInfo{Priority: 3, MaxAge: 5 * time.Second, Timescale: 1000})
	if err != nil {
		t.Fatal(err)
	}
	pub.Publish(name, b)

	sub := connectOurs(t, ctx, r, url, v, lite.RoleSubscriber)
	w := sub.Watch(name, model.Reader{})
	defer w.Close()
	ev, err := w.Wait(ctx)
	if err != nil {
		t.Fatalf("announcement of %s: %v", name, err)
	}
	// moq-relay 0.14.12 passes an announcement on before it can serve its tracks, and answers "not found" in between
	// (start_announce in moq-net's lite/subscriber.rs). It takes announcements one by one, so the next shows that it is done.
	pub.Publish(name+"-next", model.NewBroadcast(pub.Cache(), nil))
	next := sub.Watch(name+"-next", model.Reader{})
	defer next.Close()
	if _, err := next.Wait(ctx); err != nil {
		t.Fatalf("second announcement: %v", err)
	}
	if err := track.WriteGroup(0, model.Frame{Timestamp: 5, Payload: []byte("first")}); err != nil {
		t.Fatal(err)
	}
	s, err := ev.Broadcast.Subscribe(model.TrackKey{Suffix: "", Name: "data"}, model.SubscribeOptions{MaxAge: 5 * time.Second}, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	expectGroup(t, ctx, s, 0, "first")
	large := string(make([]byte, 60_000))
	if err := track.WriteGroup(1, model.Frame{Timestamp: 10, Payload: []byte(large)}, model.Frame{Timestamp: 20, Payload: []byte("tail")}); err != nil {
		t.Fatal(err)
	}
	expectGroup(t, ctx, s, 1, large, "tail")
	if len(v.Moqt) > 0 || v.Lite[0].HasFetch() {
		fetchOurs(t, ctx, ev.Broadcast, 0, "first")
	}
	track.Finish()
	if _, ok, err := s.NextGroup(ctx); ok || err != nil {
		t.Fatalf("end of track: ok %v, err %v, want a clean end", ok, err)
	}
}

// connectOurs keeps a session of our library up for the test.
func connectOurs(t *testing.T, ctx context.Context, r *testrelay.Relay, url string, v protocol.Versions, role lite.Role) *model.Origin {
	t.Helper()
	tlsConf, err := certs.ClientTLS(ctx, certs.ClientConfig{Fingerprints: []string{r.Fingerprint}})
	if err != nil {
		t.Fatal(err)
	}
	origin := model.NewOrigin(session.RandomID(), model.NewCache(0))
	c, err := client.Dial(ctx, url, client.Config{
		Dial:     transport.DialConfig{TLS: tlsConf, WebSocketDelay: -1},
		Versions: v, Origin: origin, Role: role,
	})
	if err != nil {
		t.Fatal(err)
	}
	if got := c.Protocol(); len(v.Moqt) > 0 && got != v.Moqt[0].String() || len(v.Lite) > 0 && got != v.Lite[0].String() {
		t.Fatalf("negotiated %s, want %v", got, v)
	}
	running, stop := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		c.Run(running)
	}()
	t.Cleanup(func() { stop(); <-done })
	return origin
}

func expectGroup(t *testing.T, ctx context.Context, s *model.Subscription, sequence uint64, payloads ...string) {
	t.Helper()
	g, ok, err := s.NextGroup(ctx)
	if err != nil || !ok || g.Sequence() != sequence {
		t.Fatalf("next group: %d, ok %v, err %v, want %d", sequenceOf(g, ok), ok, err, sequence)
	}
	expectFrames(t, ctx, &g, payloads...)
}

func sequenceOf(g model.GroupReader, ok bool) uint64 {
	if !ok {
		return 0
	}
	return g.Sequence()
}

func expectFrames(t *testing.T, ctx context.Context, g *model.GroupReader, payloads ...string) {
	t.Helper()
	for i, want := range payloads {
		f, ok, err := g.ReadFrame(ctx)
		if err != nil || !ok || string(f.Payload) != want {
			t.Fatalf("frame %d: %d bytes, ok %v, err %v, want %d bytes", i, len(f.Payload), ok, err, len(want))
		}
	}
	if _, ok, err := g.ReadFrame(ctx); ok || err != nil {
		t.Fatalf("after the last frame: ok %v, err %v", ok, err)
	}
}

func fetchOurs(t *testing.T, ctx context.Context, b *model.Broadcast, sequence uint64, payload string) {
	t.Helper()
	track, err := b.Hold(model.TrackKey{Name: "data"})
	if err != nil {
		t.Fatal(err)
	}
	defer track.Drop()
	f, err := track.Fetch(ctx, sequence, 0, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	expectFrames(t, ctx, &f.GroupReader, payload)
	missing, err := track.Fetch(ctx, 999, 0, 0)
	if err == nil {
		defer missing.Close()
		_, _, err = missing.ReadFrame(ctx)
	}
	if !errors.Is(err, model.ErrNotFound) {
		t.Fatalf("fetch of a group that never was: %v, want not found", err)
	}
}
