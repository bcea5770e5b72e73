package ietf_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// TestFinishAwaitsArrival: closing the session discards what the peer has not read yet, so we wait
// until it has closed its half of the subscription.
func TestFinishAwaitsArrival(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		if v < moqt.Draft17 {
			testtool.NotApplicable(t, "requests have no streams of their own")
		}
		server, w := served(t)
		c, r := speak(t, v, server, moqt.Setup{})
		c.subscribe(moqt.Params{})
		w.Finish()
		synctest.Wait()
		closed := make(chan struct{})
		go func() { defer close(closed); r.Finish(t.Context()) }()
		time.Sleep(2 * time.Second)
		select {
		case <-closed:
			t.Error("closed before the peer has said that it has everything")
		default:
		}
		c.streams[c.stream].Close()
		time.Sleep(time.Second)
		select {
		case <-closed:
		default:
			t.Error("still open")
		}
	})
}
