package cluster_test

import (
	"errors"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/cluster/internal/simmesh"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// browser numbers a track from 0 for each subscription, wherever that asks it to begin.
type browser struct{}

func (browser) Fetch(moq.TrackKey, *moq.GroupWriter, uint64, uint8) (cancel func()) { return nil }

// Open brings a group every 100 ms while somebody reads them.
func (browser) Open(w *moq.TrackWriter) {
	w.SetInfo(moq.DefaultTrackInfo)
	go func() {
		for next := uint64(0); ; {
			d, changed := w.Demand()
			switch {
			case d.Over:
				return
			case d.Subscribers == 0:
				w.Idle()
				next = 0
				<-changed
				continue
			}
			if g, err := w.Group(next); err == nil {
				g.Arrives(time.Now())
				g.WriteFrame(moq.Frame{Timestamp: uint64(time.Now().UnixMilli())})
				g.Close()
			}
			next++
			time.Sleep(100 * time.Millisecond)
		}
	}()
}

// TestBrowserIsAskedAnew: the relay of the publisher loses its only reader first, which then comes by another way. Its
// viewers are told that the track has ended, and do not wait until the numbers are where they were.
func TestBrowserIsAskedAnew(t *testing.T) {
	for name, speak := range map[string]func(*simmesh.Mesh){
		"moq-lite":      func(*simmesh.Mesh) {},
		"MoQ Transport": func(m *simmesh.Mesh) { m.Speak(moqt.Draft22) },
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T) {
				m := simmesh.Prepare(t, latency, "d-a", "a-c", "d-c:2")
				speak(m)
				m.Start()
				b := moq.NewBroadcast(moq.NewCache(0), browser{})
				defer b.Close(moq.ErrClosed)
				m.Relay("a").Origin().Publish(cam, b)
				time.Sleep(time.Second)
				first := watch(t, m.Relay("d"))
				defer first.Close()
				time.Sleep(time.Minute)
				m.Relay("a").Dismiss()
				time.Sleep(5 * time.Second)
				if _, _, _, err := first.End(); !errors.Is(err, moq.ErrCancelled) {
					t.Errorf("the subscription stands at %v, want ErrCancelled", err)
				}
				watch(t, m.Relay("d")).Close()
			})
		})
	}
}

// watch subscribes at a relay, and must get something soon.
func watch(t *testing.T, at *simmesh.Relay) *moq.Subscription {
	t.Helper()
	b, _, err := at.Origin().Find(cam, moq.Reader{})
	if err != nil {
		t.Fatal(err)
	}
	s, err := b.Subscribe(moq.TrackKey{Name: "v"}, moq.SubscribeOptions{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	time.Sleep(time.Second)
	if _, ok := s.Next(); !ok {
		t.Error("a new viewer gets nothing")
	}
	return s
}
