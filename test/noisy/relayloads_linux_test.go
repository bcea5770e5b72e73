//go:build e2e

package noisy

import (
	"context"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// watchTrack reads a track until the test ends, and passes on why a group or the track has broken off.
func (r *round) watchTrack(t *testing.T, b *moq.Broadcast, name string) {
	sub, err := b.Subscribe(moq.TrackKey{Name: name}, moq.SubscribeOptions{MaxAge: time.Minute}, nil)
	must(t, err)
	background(t, func(ctx context.Context) {
		defer sub.Close()
		for {
			group, ok, err := sub.NextGroup(ctx)
			if !ok {
				r.hear(err)
				return
			}
			for ok {
				_, ok, err = group.ReadFrame(ctx)
			}
			r.hear(err)
		}
	})
}

// fillCache gives each of many watched tracks one large group that never ends. Together they exceed the relay's share.
func fillCache(t *testing.T, r *round) {
	groupMiB := r.between(2, 20)
	tracks := r.between(140, 200) / groupMiB
	t.Logf("%d tracks of %d MiB", tracks, groupMiB)
	_, writers, received := r.greedy.addStream(t, "tracks").publish(t, tracks)
	payload := make([]byte, mib)
	for i, w := range writers {
		r.watchTrack(t, received, fmt.Sprint(i))
		group, err := w.Group(0)
		must(t, err)
		for range groupMiB {
			must(t, group.WriteFrame(moq.Frame{Payload: payload}))
		}
	}
	testproc.Eventually(t, "the relay has received more than it can keep", func() error { return r.heard("evicted") })
}

// subscribeToAll has several sessions subscribe to hundreds of tracks each.
func subscribeToAll(t *testing.T, r *round) {
	tracks := r.between(400, 900)
	broadcasts := r.between(1800, 2400) / tracks
	t.Logf("%d broadcasts of %d tracks", broadcasts, tracks)
	var all []*moq.Broadcast
	for i := range broadcasts {
		_, _, received := r.greedy.addStream(t, fmt.Sprint("many", i)).publish(t, tracks)
		all = append(all, received)
	}
	idle := relayMemory(t, r.greedy.server)
	for _, received := range all {
		for i := range tracks {
			r.watchTrack(t, received, fmt.Sprint(i))
		}
	}
	testproc.Eventually(t, "the relay is full", func() error { return r.heard("overloaded") })
	logCost(t, r.greedy.server, idle, "moqmesh_relay_subscriptions ")
}

// crowdRelay opens more sessions than fit, slowly enough for the relay's admission control.
func crowdRelay(t *testing.T, r *round) {
	s := r.greedy.addStream(t, "crowd")
	s.publish(t, 1)
	idle := relayMemory(t, s.server)
	surplus := r.between(10, 100)
	ctx, cancel := context.WithTimeout(t.Context(), testproc.Timeout)
	defer cancel()
	for range timing.Ticks(ctx, 10*time.Millisecond) {
		c, err := s.connect(t, lite.RoleSubscriber)
		if err != nil {
			r.hear(err)
			continue
		}
		context.AfterFunc(c.open, func() { r.hear(context.Cause(c.open)) })
		if r.heard("has its share") == nil {
			surplus--
		}
		if surplus == 0 {
			break
		}
	}
	logCost(t, s.server, idle, "moqmesh_relay_sessions{")
}

// exceedBitrate publishes at many times the limit that the operator has set.
func exceedBitrate(t *testing.T, r *round) {
	limit := r.between(200, 1000) * 1000
	r.greedy.setLimits(t, controlapi.Fields{"max_publish_bps": limit})
	publisher, writers, received := r.greedy.addStream(t, "fast").publish(t, 1)
	context.AfterFunc(publisher.open, func() { r.hear(context.Cause(publisher.open)) })
	r.watchTrack(t, received, "0")
	payload := make([]byte, limit/8*2) // two seconds' worth
	background(t, func(context.Context) {
		var sequence uint64
		for range timing.Ticks(publisher.open, 100*time.Millisecond) {
			sequence++
			r.hear(writers[0].WriteGroup(sequence, moq.Frame{Timestamp: sequence * 100, Payload: payload}))
		}
	})
}

// relayMemory returns the bytes of the relay's stacks and live heap, without its cache.
func relayMemory(t *testing.T, s *server) float64 {
	_, err := getOK(t.Context(), http.DefaultClient, "http://"+s.internal["relay"]+"/debug/pprof/heap?gc=1")
	must(t, err)
	heap, stacks := s.metric(t, "relay", "go_memstats_heap_alloc_bytes "), s.metric(t, "relay", "go_memstats_stack_inuse_bytes ")
	return heap + stacks - s.metric(t, "relay", "moqmesh_relay_cache_bytes ")
}

// logCost logs by how much the relay has grown for each of the things that a gauge counts.
func logCost(t *testing.T, s *server, before float64, gauge string) {
	count := s.metric(t, "relay", gauge)
	t.Logf("%s%.0f, with %.0f KiB each", gauge, count, (relayMemory(t, s)-before)/count/1024)
}
