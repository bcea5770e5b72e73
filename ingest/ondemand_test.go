package ingest

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testlog"
	"github.com/moqmesh/moqmesh/media"
	"github.com/moqmesh/moqmesh/moq/client"
)

// TestOnDemandAfterWrongPassword: the broadcast outlasts the wait, and the camera is called again for the next viewer, not before.
// The camera is real. Time is simulated, so the broadcast has no relay, and its viewers are counted by hand.
func TestOnDemandAfterWrongPassword(t *testing.T) {
	c := startCamera(t)
	src, err := parseSource("cam=" + c.url("typo", "/a"))
	if err != nil {
		t.Fatal(err)
	}
	src.onDemand = true
	synctest.Test(t, func(t *testing.T) {
		log := new(testlog.Log)
		s, err := New(t.Context(), Config{Connect: "none"}, log.Logger()) // a dial would stop the clock
		if err != nil {
			t.Fatal(err)
		}
		b := s.claim(&broadcast{at: s.cfg.Connect + "/cam", name: "cam", host: "127.0.0.1", ready: make(chan struct{}), up: newUplink(s.log, 0, s.room.newCache())})
		b.up.announcement, b.up.now = b.up.origin.PublishAt("", b.up.b, 0), new(link)
		if b.up.now.relays, err = client.NewRelays([]string{"moqt://127.0.0.1:1"}, client.Config{Origin: b.up.origin}); err != nil { // never run
			t.Fatal(err)
		}
		if b.w, err = media.NewWriter(b.up.b); err != nil {
			t.Fatal(err)
		}
		close(b.ready)
		defer s.endAll()
		var pulling sync.WaitGroup
		defer pulling.Wait()
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		pulling.Go(func() { s.pull(ctx, src) })
		viewers := &b.up.now.counters.Egress
		for viewer := 1; viewer <= 2; viewer++ {
			viewers.SubscriptionsOpened.Add(1)
			time.Sleep(refusedRetry / 2)
			viewers.SubscriptionsClosed.Add(1)
			time.Sleep(4 * refusedRetry)
			if log.Count(errPassword.Error()) != viewer || log.Count("broadcast ended") > 0 {
				t.Fatalf("after viewer %d, want as many refusals and no end:\n%s", viewer, log)
			}
		}
	})
}
