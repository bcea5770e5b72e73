package moqlite_test

import (
	"bufio"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/route"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// standby publishes the camera on this side, at a price.
func (s *side) standby(t *testing.T, cost uint64) {
	t.Helper()
	b := moq.NewBroadcast(s.origin.Cache(), nil)
	if _, err := b.Create("v", moq.DefaultTrackInfo); err != nil {
		t.Fatal(err)
	}
	s.origin.PublishAt(camera, b, cost)
}

// TestAnotherPublisherAnswers: if a publisher does not answer a request for a track, another one
// does.
func TestAnotherPublisherAnswers(t *testing.T) {
	eachVersionTo06(t, lite.V05, func(t *testing.T, v lite.Version) {
		relay := newSide(3)
		relay.announcer(t, v) // answers nothing
		peer, _ := serveRaw(t, v, relay)
		q := ask(t, peer, request(v, lite.StreamTrack, lite.Track{Broadcast: camera, Name: "v"}))
		synctest.Wait()
		relay.standby(t, 0)
		synctest.Wait()
		q.SetReadDeadline(time.Now().Add(time.Second))
		if _, err := lite.ReadBody(bufio.NewReader(q), v, nil); err != nil {
			t.Errorf("no answer: %v", err)
		}
	})
}

// TestWatchdog: if requests over a route get no answer for half of their time, another route is
// used, whether the requests wait or are cancelled and repeated.
func TestWatchdog(t *testing.T) {
	waits := map[string]struct {
		each   time.Duration
		times  int
		silent bool
	}{
		"one that waits":           {core.DefaultLimits.Request/2 + time.Second, 1, true},
		"one that leaves":          {core.DefaultLimits.Request/2 - time.Second, 1, false},
		"several that leave early": {time.Second, 6, true},
	}
	for name, tt := range waits {
		t.Run(name, func(t *testing.T) {
			eachVersionTo06(t, lite.V04, func(t *testing.T, v lite.Version) { // before that the route has an unknown hop, and any other is better
				relay := newSide(3)
				relay.announcer(t, v)
				relay.standby(t, 1000)
				for range tt.times {
					s := relay.subscribe(t, moq.SubscribeOptions{})
					time.Sleep(tt.each)
					s.Close()
					time.Sleep(time.Second)
				}
				if silent := relay.origin.Explain(camera)[1].State == route.Silent; silent != tt.silent {
					t.Errorf("silent: %v, want %v", silent, tt.silent)
				}
			})
		})
	}
}
