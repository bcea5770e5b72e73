// Package sessiontest has what the tests of both protocols share: they publish and read ([Create],
// [Write], [Subscribe], [Groups]), and let a peer send anything ([Peer]). It is for bubbles of
// testing/synctest.
package sessiontest

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq"
)

// Camera is the path of the broadcast in tests.
const Camera = "room/cam"

// Create adds the track "v" to a broadcast.
func Create(t *testing.T, b *moq.Broadcast) *moq.TrackWriter {
	t.Helper()
	w, err := b.Create("v", moq.TrackInfo{Priority: 9, MaxAge: 5 * time.Second, Timescale: 1000})
	if err != nil {
		t.Fatal(err)
	}
	return w
}

// Write publishes a group of one frame.
func Write(t *testing.T, w *moq.TrackWriter, sequence uint64, payload string) {
	t.Helper()
	if err := w.WriteGroup(sequence, moq.Frame{Timestamp: sequence * 100, Payload: []byte(payload)}); err != nil {
		t.Fatal(err)
	}
	synctest.Wait()
}

// Find returns the broadcast from an origin.
func Find(t *testing.T, o *moq.Origin) *moq.Broadcast {
	t.Helper()
	b, _, err := o.Find(Camera, moq.Reader{})
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// Subscribe reads the track "v" of the camera until the test ends.
func Subscribe(t *testing.T, o *moq.Origin, opts moq.SubscribeOptions) *moq.Subscription {
	t.Helper()
	sub, err := Find(t, o).Subscribe(moq.TrackKey{Name: "v"}, opts, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(sub.Close)
	synctest.Wait()
	return sub
}

// Groups reads the available groups and returns their payloads. If one ended early, "!" and the
// error follow.
func Groups(t *testing.T, s *moq.Subscription) (list []string) {
	t.Helper()
	for r, ok := s.Next(); ok; r, ok = s.Next() {
		list = append(list, Text(&r))
	}
	return list
}

// Text returns the payload of one group. It waits up to a second for more.
func Text(r *moq.GroupReader) string {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	s := ""
	for {
		f, ok, err := r.ReadFrame(ctx)
		switch {
		case err != nil:
			return s + "!" + err.Error()
		case !ok:
			return s
		}
		s += string(f.Payload)
	}
}

// Return lets a viewer leave and return some seconds later. It must start at the publisher's newest
// group at that time, and a track that was written only once is still available.
func Return(t *testing.T, viewer *moq.Origin, w *moq.TrackWriter) {
	t.Helper()
	watch := func(want string) {
		t.Helper()
		s := Subscribe(t, viewer, moq.SubscribeOptions{})
		if got := Groups(t, s); len(got) != 1 || got[0] != want {
			t.Errorf("the viewer gets %q, want %q alone", got, want)
		}
		s.Close()
		time.Sleep(25 * time.Second)
	}
	Write(t, w, 0, "catalog")
	watch("catalog")
	watch("catalog")
	for n := range uint64(20) {
		Write(t, w, 100*(n+1), "live")
	}
	Write(t, w, 2100, "newest")
	watch("newest")
}
