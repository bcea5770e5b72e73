package ietf_test

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
)

// TestLossWithinAGroup: if a publisher's connection breaks in the middle of a frame, its session
// ends with a LostError, and nothing keeps running, which would fail the test.
func TestLossWithinAGroup(t *testing.T) {
	alpns := []string{liteALPN}
	for _, v := range drafts {
		alpns = append(alpns, v.ALPN())
	}
	for _, alpn := range alpns {
		t.Run(alpn, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				publisher, relay := newSide(t, 1), newSide(t, 3)
				near, far, cut := cuttable(t)
				up := relay.run(t, far, alpn, true)
				publisher.run(t, near, alpn, false)
				b := moq.NewBroadcast(publisher.origin.Cache(), nil)
				publisher.origin.Publish(camera, b)
				synctest.Wait()
				w := (&mesh{b: b}).create(t)
				s := relay.subscribe(t, moq.SubscribeOptions{MaxAge: moq.Unlimited})
				g, err := w.Group(0)
				if err != nil {
					t.Fatal(err)
				}
				g.BeginFrame(0, 10)
				g.Write([]byte("half"))
				g.Flush()
				synctest.Wait()
				r, ok := s.Next()
				if !ok {
					t.Fatal("no group")
				}
				cut()
				var lost *core.LostError
				if err := <-up.ended; !errors.As(err, &lost) {
					t.Errorf("the session ended with %v, want a loss", err)
				}
				time.Sleep(time.Minute)
				if _, _, err := r.ReadFrame(t.Context()); err == nil {
					t.Error("half a frame was taken for a whole one")
				}
			})
		})
	}
}
