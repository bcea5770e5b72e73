package moqlite_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/internal/sessiontest"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// TestTrackCreatedAgain: a publisher ends a track and creates another with the same name. Viewers
// of the old one get its end, through a relay too, and later subscriptions get the new one.
func TestTrackCreatedAgain(t *testing.T) {
	eachVersion(t, lite.V01, func(t *testing.T, v lite.Version) {
		m := newMesh(t, v)
		w := m.create(t)
		for _, payload := range []string{"old", "new", "newer"} {
			s := m.viewer.subscribe(t, moq.SubscribeOptions{MaxAge: time.Second})
			write(t, w, 0, payload)
			w.Finish()
			w = m.create(t)
			time.Sleep(3 * time.Second) // up to 04 the end is recognised late
			synctest.Wait()
			if diff := cmp.Diff([]string{payload}, groups(t, s)); diff != "" {
				t.Errorf("groups (-want +got):\n%s", diff)
			}
			if _, _, complete, err := s.End(); !complete || err != nil {
				t.Errorf("%s: complete %v, %v, want a clean end", payload, complete, err)
			}
		}
	})
}

// TestSecondPublisherLacksTheTrack: another publisher takes the name but does not have the track
// yet. Viewers return to the publisher that has it, and get the new one's track if they subscribe
// after it was created.
func TestSecondPublisherLacksTheTrack(t *testing.T) {
	eachVersion(t, lite.V01, func(t *testing.T, v lite.Version) {
		m := newMesh(t, v)
		w := m.create(t)
		write(t, w, 0, "first")
		second := newSide(7)
		join(t, v, second, m.relay)
		b := moq.NewBroadcast(second.origin.Cache(), nil)
		second.origin.Publish(camera, b)
		synctest.Wait()
		time.Sleep(time.Second) // changes of route are delayed briefly
		for _, tt := range []struct{ name, want string }{{"the second lacks it", "first"}, {"the second has it", "second"}} {
			s := m.viewer.subscribe(t, moq.SubscribeOptions{MaxAge: time.Second})
			if diff := cmp.Diff([]string{tt.want}, groups(t, s)); diff != "" {
				t.Errorf("%s (-want +got):\n%s", tt.name, diff)
			}
			s.Close()
			time.Sleep(time.Minute)
			if tt.want == "first" {
				write(t, sessiontest.Create(t, b), 0, "second")
			}
		}
	})
}

// TestReadAfterThePublisherHasLeft: some publishers write when asked for a track's info, and have
// left when the viewer subscribes right after that. It still gets what they wrote.
func TestReadAfterThePublisherHasLeft(t *testing.T) {
	eachVersionTo06(t, lite.V05, func(t *testing.T, v lite.Version) {
		relay := newSide(3)
		b := moq.NewBroadcast(relay.origin.Cache(), nil)
		handle := relay.origin.Publish(camera, b)
		w := sessiontest.Create(t, b)
		viewer, _ := serveRaw(t, v, relay)
		viewer.uni = nil // its SETUP
		ask(t, viewer, request(v, lite.StreamTrack, lite.Track{Broadcast: camera, Name: "v"}))
		synctest.Wait()
		write(t, w, 0, "last words")
		w.Finish()
		handle.Withdraw()
		subscribe := func(id uint64) (groups int) {
			ask(t, viewer, request(v, lite.StreamSubscribe, lite.Subscribe{ID: id, Broadcast: camera, Track: "v"}))
			synctest.Wait()
			defer func() { viewer.uni = nil }()
			return len(viewer.uni)
		}
		if n := subscribe(0); n != 1 {
			t.Errorf("%d groups come at once, want 1", n)
		}
		time.Sleep(time.Minute)
		if n := subscribe(1); n != 0 {
			t.Errorf("%d groups come a minute later, want none", n)
		}
	})
}
