package cluster_test

import (
	"context"
	"fmt"
	"math"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/cluster/internal/simmesh"
	"github.com/moqmesh/moqmesh/internal/test/testheap"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// linkProtocols differ in how they map requests to streams.
var linkProtocols = map[string]func(*simmesh.Mesh){
	"moq-lite-04": func(m *simmesh.Mesh) { m.SpeakLite(lite.V04) },
	"moq-lite-06": func(m *simmesh.Mesh) { m.SpeakLite(lite.V06) },
	"draft 16":    func(m *simmesh.Mesh) { m.Speak(moqt.Draft16) },
	"draft 18":    func(m *simmesh.Mesh) { m.Speak(moqt.Draft18) },
	"draft 22":    func(m *simmesh.Mesh) { m.Speak(moqt.Draft22) },
}

// watched is a broadcast whose viewer is in the middle of group 1.
type watched struct {
	published, received *moq.Broadcast
	track               *moq.TrackWriter
	group               *moq.GroupWriter
	subscription        *moq.Subscription
}

// endings are what happens to a broadcast just before it is withdrawn. Requests may fail, and must leave nothing either way.
var endings = map[string]func(context.Context, watched){
	"finished": func(_ context.Context, w watched) {
		_ = w.group.Close()
		w.track.Finish()
	},
	"aborted":        func(_ context.Context, w watched) { w.track.Abort(moq.ErrCancelled) },
	"closed":         func(_ context.Context, w watched) { w.published.Close(moq.ErrClosed) },
	"only withdrawn": func(context.Context, watched) {},
	"viewer left":    func(_ context.Context, w watched) { w.subscription.Close() },
	"other requests": func(ctx context.Context, w watched) {
		for _, sequence := range []uint64{0, 7} {
			if f, err := w.subscription.Track().Fetch(ctx, sequence, 0, 0); err == nil {
				_ = f.Wait(ctx)
				f.Close()
			}
		}
		if s, err := w.received.Subscribe(moq.TrackKey{Name: "missing"}, moq.SubscribeOptions{}, nil); err == nil {
			_, _, _ = s.NextGroup(context.WithoutCancel(ctx))
			s.Close()
		}
	},
}

// TestEndLeavesNothing compares the heap before and after many broadcasts, over sessions that stay open. A single QUIC
// stream that is never closed takes over 1 kB.
func TestEndLeavesNothing(t *testing.T) {
	testtool.Slow(t)
	testtool.SlowWithRace(t)
	const tolerance = 500 // bytes for each broadcast, since maps and queues do not shrink
	for protocol, speak := range linkProtocols {
		for name, end := range endings {
			t.Run(protocol+"/"+name, func(t *testing.T) {
				testtool.SlowUnless(t, protocol == "moq-lite-06" && name == "closed")
				if protocol != "moq-lite-06" && protocol != "draft 22" && name != "closed" {
					testtool.LongOnly(t)
				}
				inBubble(t, func(t *testing.T) {
					m := simmesh.Prepare(t, latency, "e-o")
					speak(m)
					m.Start()
					publisher, _ := m.Client("o", lite.RolePublisher)
					viewer, _ := m.Client("e", lite.RoleSubscriber)
					show := func(path string) {
						if err := watchUntilEnd(t.Context(), publisher, viewer, path, end); err != nil {
							t.Error(path, err)
						}
					}
					count := testtool.Rounds(140, 140, 1000)
					before := heapAfter("warm-up", 60, show, publisher, viewer)
					each := math.MaxInt // a leak shows in every round, unlike a table that happens to grow
					for _, round := range []string{"first", "second", "third"} {
						after := heapAfter(round, count, show, publisher, viewer)
						each = min(each, (after-before)/count)
						before = after
					}
					t.Logf("%d bytes stay for each broadcast", each)
					if each > tolerance {
						t.Errorf("want at most %d", tolerance)
					}
				})
			})
		}
	}
}

// heapAfter runs shows in batches, waits until the caches have expired, and returns the size of the live heap.
func heapAfter(prefix string, count int, show func(path string), clients ...*moq.Origin) int {
	const batch = 20
	wait := func(d time.Duration) {
		time.Sleep(d)
		for _, c := range clients {
			c.Cache().Advance(time.Now())
		}
	}
	for first := 0; first < count; first += batch {
		var running sync.WaitGroup
		for i := range batch {
			running.Go(func() { show(fmt.Sprint(prefix, first+i)) })
		}
		running.Wait()
		wait(10 * time.Second)
	}
	wait(2 * time.Minute)
	return int(testheap.Retained().HeapAlloc)
}

func watchUntilEnd(ctx context.Context, publisher, viewer *moq.Origin, path string, end func(context.Context, watched)) (err error) {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	w := watched{published: moq.NewBroadcast(publisher.Cache(), nil)}
	defer w.published.Close(moq.ErrClosed)
	if err := w.beginTrack(); err != nil {
		return err
	}
	defer publisher.Publish(path, w.published).Withdraw()
	w.received, err = announced(ctx, viewer, path)
	if err != nil {
		return err
	}
	from := moq.Start{Kind: moq.StartAt, Group: 1}
	w.subscription, err = w.received.Subscribe(w.track.Key(), moq.SubscribeOptions{Start: from}, nil)
	if err != nil {
		return err
	}
	defer w.subscription.Close()
	if _, _, err := w.subscription.NextGroup(ctx); err != nil {
		return err
	}
	end(ctx, w)
	time.Sleep(5 * time.Second) // the end crosses the mesh before the deferred calls cause another
	return nil
}

func (w *watched) beginTrack() (err error) {
	w.track, err = w.published.Create("video", moq.DefaultTrackInfo)
	if err != nil {
		return err
	}
	if err := w.track.WriteGroup(0, moq.Frame{Payload: []byte("old")}); err != nil {
		return err
	}
	w.group, err = w.track.Group(1)
	if err != nil {
		return err
	}
	return w.group.WriteFrame(moq.Frame{Timestamp: 1, Payload: []byte("new")})
}

// announced waits for a broadcast.
func announced(ctx context.Context, at *moq.Origin, path string) (*moq.Broadcast, error) {
	w := at.Watch(path, moq.Reader{})
	defer w.Close()
	event, err := w.Wait(ctx)
	return event.Broadcast, err
}
