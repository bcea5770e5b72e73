//go:build interop

package interop

import (
	"context"
	"crypto/tls"
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	model "github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/protocol"
)

// TestEarlierGroups has two readers behind one session, as behind a relay of ours: the first begins at the live edge, the
// second comes from another relay and needs the two groups before. No relay sends those on a subscription that has begun.
func TestEarlierGroups(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"ours", testrelay.Rust, testrelay.RustOlder} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			r := testrelay.StartKind(t, testrelay.Kinds[kind], testrelay.Config{})
			testrelay.Publish(t, r, "cam")
			r.AwaitAnnounced(t, "cam")
			testrelay.Watch(t, r, "cam").Await(t, 6*testrelay.StreamGroup) // the relay has some groups now
			ctx, cancel := context.WithTimeout(t.Context(), testproc.Timeout)
			defer cancel()
			b := join(t, ctx, r, "cam")
			first := take(t, ctx, b, model.Start{}, 1)[0]
			got := take(t, ctx, b, model.Start{Kind: model.StartAt, Group: first - 2}, 4)
			slices.Sort(got)
			if want := []uint64{first - 2, first - 1, first}; !slices.Equal(got[:3], want) {
				t.Errorf("the second reader got groups %v, want %v first", got, want)
			}
		})
	}
}

// join is the broadcast as a session of ours with the relay has it, over moq-lite-05.
func join(t *testing.T, ctx context.Context, r *testrelay.Relay, name string) *model.Broadcast {
	t.Helper()
	o := model.NewOrigin(77, model.NewCache(0))
	c, err := client.Dial(ctx, r.URL("moqt"), client.Config{
		Versions: protocol.Versions{Lite: []lite.Version{lite.V05}}, Origin: o, Role: lite.RoleSubscriber,
		Dial: transport.DialConfig{TLS: &tls.Config{InsecureSkipVerify: true}, WebSocketDelay: -1},
	})
	if err != nil {
		t.Fatal(err)
	}
	running, stop := context.WithCancel(ctx)
	over := make(chan struct{})
	go func() {
		defer close(over)
		c.Run(running)
	}()
	t.Cleanup(func() { stop(); <-over })
	w := o.Watch(name, model.Reader{})
	defer w.Close()
	ev, err := w.Wait(running)
	if err != nil {
		t.Fatal(err)
	}
	return ev.Broadcast
}

// take reads so many groups and keeps the subscription.
func take(t *testing.T, ctx context.Context, b *model.Broadcast, from model.Start, groups int) (got []uint64) {
	t.Helper()
	s, err := b.Subscribe(model.TrackKey{Name: "data"}, model.SubscribeOptions{MaxAge: 5 * time.Second, Start: from}, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	for range groups {
		g, ok, err := s.NextGroup(ctx)
		if !ok {
			t.Fatalf("after groups %v: %v", got, err)
		}
		got = append(got, g.Sequence())
	}
	return got
}
