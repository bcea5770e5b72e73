package client_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/simlink"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/protocol"
)

// TestShortProgramDelivers: a program publishes, finishes its track and shuts its session down. A
// waiting viewer gets everything.
func TestShortProgramDelivers(t *testing.T) {
	url, stop := startRelay()
	t.Cleanup(stop)
	for _, tt := range []struct{ scheme, version string }{
		{"https", "moq-lite-03"}, {"https", "moq-lite-05"}, {"https", "moq-lite-06"}, {"https", "moq-transport-14"}, {"https", "moq-transport-18"},
		{"https", "moq-transport-22"}, {"ws", "moq-lite-05"}, {"ws", "moq-lite-06"}, {"ws", "moq-transport-18"},
	} {
		t.Run(tt.scheme+"/"+tt.version, func(t *testing.T) {
			t.Parallel()
			shortProgram(t, url, tt.scheme, tt.version)
		})
	}
}

func shortProgram(t *testing.T, url, scheme, version string) {
	const groups, size = 100, 100
	versions, err := protocol.ParseVersions([]string{version})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	name := scheme + "/" + version

	viewer := moq.NewOrigin(session.RandomID(), moq.NewCache(0))
	go client.Run(ctx, url, client.Config{Origin: viewer, Role: lite.RoleSubscriber}, nil)
	watcher := viewer.Watch(name, moq.Reader{})
	defer watcher.Close()
	got := make(chan string, 1)
	go func() { got <- readAll(ctx, watcher) }()

	cfg := client.Config{Origin: moq.NewOrigin(session.RandomID(), moq.NewCache(0)), Role: lite.RolePublisher, Versions: versions}
	if scheme == "ws" {
		url = strings.Replace(url, "http", "ws", 1)
	}
	c, err := client.Dial(ctx, url, cfg)
	if err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- c.Run(ctx) }()
	publish(t, ctx, cfg.Origin, name, groups, size)
	if err := c.Shutdown(ctx); err != nil {
		t.Error(err)
	}
	<-ended
	if got, want := <-got, fmt.Sprintf("%d groups, %d bytes, <nil>", groups, groups*size); got != want {
		t.Errorf("the viewer has %s, want %s", got, want)
	}
}

// publish writes groups as soon as somebody subscribes, and finishes the track.
func publish(t *testing.T, ctx context.Context, origin *moq.Origin, name string, groups, size int) {
	t.Helper()
	b := moq.NewBroadcast(origin.Cache(), nil)
	track, err := b.Create("data", moq.TrackInfo{MaxAge: time.Minute, Timescale: 1000})
	if err != nil {
		t.Fatal(err)
	}
	origin.Publish(name, b)
	wanted(t, ctx, track)
	for n := range uint64(groups) {
		if err := track.WriteGroup(n, moq.Frame{Timestamp: n, Payload: make([]byte, size)}); err != nil {
			t.Fatal(err)
		}
	}
	track.Finish()
}

// wanted waits until somebody subscribes.
func wanted(t *testing.T, ctx context.Context, track *moq.TrackWriter) {
	t.Helper()
	for {
		d, changed := track.Demand()
		if d.Subscribers > 0 {
			return
		}
		select {
		case <-changed:
		case <-ctx.Done():
			t.Fatal("nobody subscribes")
		}
	}
}

// readAll reads the first announced broadcast and returns its content.
func readAll(ctx context.Context, watcher *moq.Watcher) string {
	ev, err := watcher.Wait(ctx)
	if err != nil {
		return err.Error()
	}
	s, err := ev.Broadcast.Subscribe(moq.TrackKey{Name: "data"}, moq.SubscribeOptions{MaxAge: time.Minute}, nil)
	if err != nil {
		return err.Error()
	}
	defer s.Close()
	groups, bytes := 0, 0
	for {
		g, ok, err := s.NextGroup(ctx)
		if !ok || err != nil {
			return fmt.Sprintf("%d groups, %d bytes, %v", groups, bytes, err)
		}
		f, _, err := g.ReadFrame(ctx)
		if err != nil {
			return fmt.Sprintf("group %d: %v", g.Sequence(), err)
		}
		groups++
		bytes += len(f.Payload)
	}
}

// TestManyLargeGroups: more groups than a session can have open at a time all reach the relay.
func TestManyLargeGroups(t *testing.T) {
	for _, scheme := range []string{"moqt", "https"} {
		t.Run(scheme, func(t *testing.T) {
			t.Parallel()
			const groups, size = 100, 20_000
			relay := moq.NewOrigin(session.RandomID(), moq.NewCache(0))
			addr := listenFor(t, relay, []lite.Version{lite.V06})
			c, publisher := dial(t, scheme+"://"+addr+"/", lite.V06, lite.RolePublisher)
			ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
			defer cancel()
			watcher := relay.Watch("cam", moq.Reader{})
			defer watcher.Close()
			got := make(chan string, 1)
			go func() { got <- readAll(ctx, watcher) }()
			publish(t, ctx, publisher, "cam", groups, size)
			if err := c.Shutdown(ctx); err != nil {
				t.Error(err)
			}
			if got, want := <-got, fmt.Sprintf("%d groups, %d bytes, <nil>", groups, groups*size); got != want {
				t.Errorf("the relay has %s, want %s", got, want)
			}
		})
	}
}

// TestShutdownSaysWhatIsMissing: a track that is not finished is live, so Shutdown waits until its
// context ends.
func TestShutdownSaysWhatIsMissing(t *testing.T) {
	relay := moq.NewOrigin(session.RandomID(), moq.NewCache(0))
	c, publisher := dial(t, "moqt://"+listenFor(t, relay, []lite.Version{lite.V06})+"/", lite.V06, lite.RolePublisher)
	b := moq.NewBroadcast(publisher.Cache(), nil)
	track, err := b.Create("data", moq.TrackInfo{MaxAge: time.Minute, Timescale: 1000})
	if err != nil {
		t.Fatal(err)
	}
	publisher.Publish("cam", b)
	watcher := relay.Watch("cam", moq.Reader{})
	defer watcher.Close()
	go readAll(t.Context(), watcher)
	wanted(t, t.Context(), track)
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	if err := c.Shutdown(ctx); !errors.Is(err, context.DeadlineExceeded) || !strings.Contains(err.Error(), "cam data") {
		t.Errorf("Shutdown() = %v, want one that names the track", err)
	}
}

// A restream asks for a broadcast that has ended twice a second, for as long as that is announced.
func TestShutdownEndsAlthoughAViewerKeepsAsking(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := simulate(t, lite.V06, 1, session.Limits{})
		publisher := r.join(t, "moqt", simlink.Line{Delay: 50 * time.Millisecond}, lite.RolePublisher)
		track := publisher.publish(t)
		if err := track.WriteGroup(0, moq.Frame{Payload: []byte("last")}); err != nil {
			t.Fatal(err)
		}
		track.Finish()
		b := r.join(t, "moqt", clean, lite.RoleSubscriber).find(t)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		go func() {
			for timing.Sleep(ctx, 500*time.Millisecond) == nil {
				for _, err := range client.Frames(ctx, b, moq.TrackKey{Name: "v"}, moq.SubscribeOptions{}) {
					if err != nil { // the publisher has left
						return
					}
				}
			}
		}()
		began := time.Now()
		if err := publisher.Shutdown(ctx); err != nil || time.Since(began) > 5*time.Second {
			t.Errorf("Shutdown() = %v after %v, want nil within 5 s", err, time.Since(began))
		}
	})
}
