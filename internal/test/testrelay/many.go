package testrelay

import (
	"context"
	"crypto/tls"
	"fmt"
	"sync"
	"testing"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// Connect opens a session of the test's own process, and returns its origin. It ends with leave, or with the test.
// hidden names the hidden broadcasts that the test reads.
func Connect(t *testing.T, r *Relay, role lite.Role, hidden ...string) (origin *moq.Origin, leave func()) {
	t.Helper()
	origin = moq.NewOrigin(session.RandomID(), moq.NewCache(0))
	dial := transport.DialConfig{TLS: &tls.Config{InsecureSkipVerify: true}}
	cfg := client.Config{Dial: dial, Origin: origin, Role: role, Expect: hidden}
	c, err := client.Dial(t.Context(), r.URL("moqt"), cfg)
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = c.Run(ctx) }) // its end shows in what the relay delivers
	running.Go(func() { session.Keep(ctx, origin) })
	t.Cleanup(running.Wait)
	return origin, stop
}

// PublishMany publishes n broadcasts with one empty track each, and returns the tracks by the names of their broadcasts.
func PublishMany(t *testing.T, origin *moq.Origin, n int, track string, info moq.TrackInfo) map[string]*moq.TrackWriter {
	t.Helper()
	tracks := make(map[string]*moq.TrackWriter, n)
	for i := range n {
		b := moq.NewBroadcast(origin.Cache(), nil)
		w, err := b.Create(track, info)
		if err != nil {
			t.Fatal(err)
		}
		name := fmt.Sprint("cam", i)
		origin.Publish(name, b)
		tracks[name] = w
	}
	return tracks
}
