package client_test

import (
	"context"
	"crypto/tls"
	"fmt"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testquic"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/protocol"
)

// listen serves an origin on loopback, open to everybody.
func listen(t *testing.T, versions []lite.Version) (addr string) {
	t.Helper()
	return listenFor(t, moq.NewOrigin(session.RandomID(), moq.NewCache(0)), versions)
}

func listenFor(t *testing.T, origin *moq.Origin, versions []lite.Version) (addr string) {
	t.Helper()
	offered := protocol.Versions{Lite: versions}
	return testquic.Serve(t, offered.ALPNs(), func(ctx context.Context, in *transport.Incoming) {
		s, err := session.Open(ctx, in.Conn, in.ALPN, offered, session.Config{Server: true, Setup: lite.Setup{Hop: origin.ID()}})
		if err != nil {
			t.Log("handshake:", err)
			return
		}
		s.Run(ctx, session.Access{Origin: origin})
	}).String()
}

func dial(t *testing.T, url string, v lite.Version, role lite.Role) (*client.Client, *moq.Origin) {
	t.Helper()
	origin := moq.NewOrigin(session.RandomID(), moq.NewCache(0))
	c, err := client.Dial(t.Context(), url, client.Config{
		Dial:     transport.DialConfig{TLS: &tls.Config{InsecureSkipVerify: true}, WebSocketDelay: -1},
		Versions: protocol.Versions{Lite: []lite.Version{v}}, Origin: origin, Role: role,
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		c.Run(ctx)
	}()
	t.Cleanup(func() { cancel(); <-done })
	return c, origin
}

// TestThroughRelay sends a few groups from one client to another.
func TestThroughRelay(t *testing.T) {
	testtool.Slow(t)
	for _, v := range []lite.Version{lite.V01, lite.V02, lite.V03, lite.V04, lite.V05, lite.V06WIP, lite.V06, lite.V07} {
		for _, scheme := range []string{"moqt", "https"} {
			t.Run(fmt.Sprintf("%s/%s", v, scheme), func(t *testing.T) {
				t.Parallel()
				addr := listen(t, []lite.Version{v})
				throughRelay(t, scheme+"://"+addr+"/", v)
			})
		}
	}
}

func throughRelay(t *testing.T, url string, v lite.Version) {
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	_, pub := dial(t, url, v, lite.RolePublisher)
	b := moq.NewBroadcast(pub.Cache(), nil)
	track, err := b.Create("video", moq.TrackInfo{Priority: 1, MaxAge: 5 * time.Second, Timescale: 1000})
	if err != nil {
		t.Fatal(err)
	}
	if err := track.WriteGroup(0, moq.Frame{Timestamp: 1, Payload: []byte("hello")}); err != nil {
		t.Fatal(err)
	}
	pub.Publish("room/cam", b)

	_, sub := dial(t, url, v, lite.RoleSubscriber)
	w := sub.Watch("", moq.Reader{})
	defer w.Close()
	ev, err := w.Wait(ctx)
	if err != nil {
		t.Fatal("announcement:", err)
	}
	if ev.Path != "room/cam" || ev.Change != moq.Started {
		t.Fatalf("event = %+v, want room/cam started", ev)
	}
	s, err := ev.Broadcast.Subscribe(moq.TrackKey{Name: "video"}, moq.SubscribeOptions{MaxAge: 5 * time.Second}, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	expect(t, ctx, s, 0, "hello")
	big := make([]byte, 100_000)
	for i := range big {
		big[i] = byte(i)
	}
	if err := track.WriteGroup(1, moq.Frame{Timestamp: 2, Payload: big}, moq.Frame{Timestamp: 3, Payload: []byte("tail")}); err != nil {
		t.Fatal(err)
	}
	expect(t, ctx, s, 1, string(big), "tail")
	track.Finish()
	if _, ok, err := s.NextGroup(ctx); ok || err != nil {
		t.Fatalf("after the end: ok %v, err %v, want a clean end", ok, err)
	}
}

func expect(t *testing.T, ctx context.Context, s *moq.Subscription, sequence uint64, payloads ...string) {
	t.Helper()
	g, ok, err := s.NextGroup(ctx)
	if err != nil || !ok {
		t.Fatalf("next group: ok %v, err %v", ok, err)
	}
	if g.Sequence() != sequence {
		t.Fatalf("group %d, want %d", g.Sequence(), sequence)
	}
	for _, want := range payloads {
		f, ok, err := g.ReadFrame(ctx)
		if err != nil || !ok {
			t.Fatalf("frame: ok %v, err %v", ok, err)
		}
		if string(f.Payload) != want {
			t.Fatalf("payload of %d bytes, want %d", len(f.Payload), len(want))
		}
	}
	if _, ok, err := g.ReadFrame(ctx); ok || err != nil {
		t.Fatalf("after the last frame: ok %v, err %v", ok, err)
	}
}
