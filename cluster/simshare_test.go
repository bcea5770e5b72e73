package cluster_test

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/cluster/internal/simmesh"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// Tracks have a group each second.
const (
	framesPerSecond      = 25
	videoRate, audioRate = 900_000, 100_000
)

// A link carries three quarters of two equal broadcasts. Whatever priorities the viewer of one asks for, the other gets
// half of the link, with its audio first.
func TestBroadcastsShareAFullLink(t *testing.T) {
	testtool.Slow(t)
	if !transport.DelayBased() {
		t.Skip("unmodified quic-go has no flows")
	}
	testtool.SlowWithRace(t)
	for _, protocol := range []string{"moq-lite-06", "draft 22"} {
		for name, rival := range map[string]struct{ audio, video uint8 }{
			"the same": {80, 60}, "higher": {255, 254}, "all highest": {255, 255}, "video first": {0, 255},
		} {
			t.Run(protocol+"/"+name, func(t *testing.T) {
				testtool.SlowUnless(t, name == "all highest")
				inBubble(t, func(t *testing.T) {
					m := simmesh.Prepare(t, latency, "e-o")
					linkProtocols[protocol](m)
					m.Start()
					m.Link("e-o").Narrow(2 * (videoRate + audioRate) * 3 / 4)
					ours, theirs := newLiveShow(t, m, "ours"), newLiveShow(t, m, "theirs")
					audio, video := ours.play("audio", audioRate, 80), ours.play("video", videoRate, 60)
					theirAudio, theirVideo := theirs.play("audio", audioRate, rival.audio), theirs.play("video", videoRate, rival.video)
					const seconds = 30
					time.Sleep(seconds * time.Second)
					received := audio.Load() + video.Load()
					share := float64(received) / float64(received+theirAudio.Load()+theirVideo.Load())
					heard := float64(audio.Load()) / (seconds * audioRate / 8)
					t.Logf("the broadcast gets %.2f of the link, and %.2f of its audio", share, heard)
					if !(share > 0.45 && share < 0.55) || heard < 0.95 {
						t.Error("want half, and all")
					}
				})
			})
		}
	}
}

// liveShow is a broadcast with a publisher at o and a viewer at e.
type liveShow struct {
	t                   *testing.T
	published, received *moq.Broadcast
	running             sync.WaitGroup
}

func newLiveShow(t *testing.T, m *simmesh.Mesh, path string) *liveShow {
	t.Helper()
	publisher, _ := m.Client("o", lite.RolePublisher)
	viewer, _ := m.Client("e", lite.RoleSubscriber)
	published := moq.NewBroadcast(publisher.Cache(), nil)
	publisher.Publish(path, published)
	received, err := announced(t.Context(), viewer, path)
	if err != nil {
		t.Fatal(err)
	}
	s := &liveShow{t: t, published: published, received: received}
	t.Cleanup(s.running.Wait)
	return s
}

// play publishes a track at a rate in bit/s until the test ends, and counts the bytes that the viewer receives.
func (s *liveShow) play(track string, rate int, priority uint8) *atomic.Int64 {
	s.t.Helper()
	const maxAge = 2 * time.Second
	w, createErr := s.published.Create(track, moq.TrackInfo{MaxAge: maxAge, Timescale: framesPerSecond})
	sub, err := s.received.Subscribe(moq.TrackKey{Name: track}, moq.SubscribeOptions{Priority: priority, MaxAge: maxAge}, nil)
	if err := errors.Join(createErr, err); err != nil {
		s.t.Fatal(err)
	}
	ctx, bytes := s.t.Context(), new(atomic.Int64)
	s.running.Go(func() {
		if err := writeLive(ctx, w, make([]byte, rate/8/framesPerSecond)); err != nil {
			s.t.Error(err)
		}
	})
	s.running.Go(func() {
		defer sub.Close()
		for {
			group, ok, _ := sub.NextGroup(ctx)
			if !ok {
				return
			}
			s.running.Go(func() {
				for f, ok, _ := group.ReadFrame(ctx); ok; f, ok, _ = group.ReadFrame(ctx) {
					bytes.Add(int64(len(f.Payload)))
				}
			})
		}
	})
	return bytes
}

func writeLive(ctx context.Context, w *moq.TrackWriter, payload []byte) error {
	for second := uint64(0); ctx.Err() == nil; second++ {
		group, err := w.Group(second)
		if err != nil {
			return err
		}
		for i := range uint64(framesPerSecond) {
			if err := group.WriteFrame(moq.Frame{Timestamp: second*framesPerSecond + i, Payload: payload}); err != nil {
				return err
			}
			time.Sleep(time.Second / framesPerSecond)
		}
		if err := group.Close(); err != nil {
			return err
		}
	}
	return nil
}
