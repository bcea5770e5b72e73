package ietf_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// A withdrawn broadcast cannot be found any more, but existing subscriptions continue. A new one
// under the same name has its own content.
func TestAnnounceToServe(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		m := newMesh(t, v.ALPN(), v.ALPN())
		w := m.create(t)
		old := m.viewer.subscribe(t, moq.SubscribeOptions{MaxAge: moq.Unlimited})
		write(t, w, 0, "old")
		m.handle.Withdraw()
		time.Sleep(time.Second)
		if _, _, err := m.viewer.origin.Find(camera, moq.Reader{}); err != moq.ErrUnroutable {
			t.Errorf("after the withdrawal: %v, want %v", err, moq.ErrUnroutable)
		}
		write(t, w, 1, "runs on")
		if got, want := groups(t, old), []string{"old", "runs on"}; !slices.Equal(got, want) {
			t.Errorf("the running track brings %q, want %q", got, want)
		}
		m.b = moq.NewBroadcast(m.publisher.origin.Cache(), nil)
		m.publisher.origin.Publish(camera, m.b)
		time.Sleep(time.Second)
		fresh := m.create(t)
		again := m.viewer.subscribe(t, moq.SubscribeOptions{MaxAge: moq.Unlimited})
		write(t, fresh, 0, "new")
		if got, want := groups(t, again), []string{"new"}; !slices.Equal(got, want) {
			t.Errorf("the new broadcast brings %q, want %q", got, want)
		}
	})
}

// An aborted track fails for its reader, and a new one with its name has none of its content.
func TestAbortedTrack(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		m := newMesh(t, v.ALPN(), v.ALPN())
		w := m.create(t)
		s := m.viewer.subscribe(t, moq.SubscribeOptions{MaxAge: moq.Unlimited})
		write(t, w, 0, "old")
		w.Abort(moq.ErrMalformed)
		time.Sleep(time.Second)
		if _, _, _, err := s.End(); err != moq.ErrMalformed {
			t.Errorf("the track ends with %v, want %v", err, moq.ErrMalformed)
		}
		s.Close()
		w = m.create(t)
		s = m.viewer.subscribe(t, moq.SubscribeOptions{MaxAge: moq.Unlimited})
		write(t, w, 1, "new")
		if got, want := groups(t, s), []string{"new"}; !slices.Equal(got, want) {
			t.Errorf("the track made anew brings %q, want %q", got, want)
		}
	})
}

// If a reader leaves before the publisher has answered, the request is cancelled there too, through
// the relay.
func TestCancelledRequest(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		m := newMesh(t, v.ALPN(), v.ALPN())
		silent := make(mute, 1)
		m.publisher.origin.Publish("silent", moq.NewBroadcast(m.publisher.origin.Cache(), silent))
		time.Sleep(time.Second)
		b, _, err := m.viewer.origin.Find("silent", moq.Reader{})
		if err != nil {
			t.Fatal(err)
		}
		s, err := b.Subscribe(moq.TrackKey{Name: "v"}, moq.SubscribeOptions{}, nil)
		if err != nil {
			t.Fatal(err)
		}
		w := <-silent
		s.Close()
		time.Sleep(3 * time.Second)
		synctest.Wait()
		if want, _ := w.Demand(); want.Holders > 0 {
			t.Errorf("%d still want the track", want.Holders)
		}
	})
}

// mute is a source that never answers.
type mute chan *moq.TrackWriter

func (m mute) Open(w *moq.TrackWriter) { m <- w }

func (mute) Fetch(moq.TrackKey, *moq.GroupWriter, uint64, uint8) func() { return nil }
