package relay

import (
	"context"
	"crypto/tls"
	"fmt"
	"testing"

	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/relay/conf"
)

// One client asks for 4,000 tracks at once and hangs up on none. What is over its
// limit is refused and counted, its session lives, and others miss nothing.
func TestFloodOfSubscriptions(t *testing.T) {
	const asked, granted = 4000, 100
	n := start(t, func(c *conf.Relay) { c.Limits.SubscriptionsPerSession = granted })
	w := dial(t, n.url("moqt", "/"), as(lite.RolePublisher)).publish(t, "x", "video")
	s := dial(t, n.url("https", "/"), as(lite.RoleSubscriber)).view(t, "x", "video")
	write(t, w, 0, "before")
	expect(t, s, 0, "before")

	flood := func(ctx context.Context, conn session.Conn) error {
		for id := range uint64(asked) {
			stream, err := conn.OpenStream(ctx)
			if err != nil {
				return fmt.Errorf("stream %d: %w", id, err)
			}
			ask := lite.Subscribe{ID: id, Broadcast: "x", Track: "video"}
			if _, err := stream.Write(ask.Append(lite.StreamSubscribe.Append(nil, lite.V06), lite.V06)); err != nil && conn.Context().Err() != nil {
				return fmt.Errorf("request %d: %w", id, err)
			}
		}
		return nil
	}
	d, err := transport.Dial(bounded(t), n.url("moqt", "/"), transport.DialConfig{
		ALPNs: []string{lite.V06.ALPN()}, TLS: &tls.Config{InsecureSkipVerify: true}, WebSocketDelay: -1,
	})
	if err != nil {
		t.Fatal(err)
	}
	defer d.Conn.Close(session.CodeNoError, "")
	setup, err := d.Conn.OpenUniStream()
	if err != nil {
		t.Fatal(err)
	}
	setup.Write(lite.Setup{Role: lite.RoleSubscriber}.Append(lite.StreamSetup.Append(nil, lite.V06), lite.V06))
	setup.Close()
	flooded := make(chan error, 1)
	go func() { flooded <- flood(bounded(t), d.Conn) }()
	for i := uint64(1); i <= 100; i++ {
		write(t, w, i, "during")
		expect(t, s, i, "during")
	}
	if err := <-flooded; err != nil {
		t.Fatalf("the session of the flood: %v", err)
	}
	refused := func() uint64 { return n.sessions.Tiers.Get("").Limited.Load() }
	eventually(t, "all but the granted are refused", func() bool { return refused() == asked-granted })
	if held := n.sessions.Subscriptions.Taken(); held != granted+1 {
		t.Errorf("%d subscriptions are held, want %d and that of the viewer", held, granted)
	}
}
