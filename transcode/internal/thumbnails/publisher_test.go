package thumbnails

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/thumbnail"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire"
)

// renderTime is how long the fake decoder takes.
const renderTime = time.Second

// fakeRender returns the key frame itself.
func fakeRender(ctx context.Context, frame KeyFrame) ([]byte, error) {
	return frame.Data, timing.Sleep(ctx, renderTime)
}

// threeGroups has a key frame and another frame in each group.
func threeGroups(t *testing.T) *clip {
	return encodeClip(t, "testsrc2=s=96x64:r=2:d=3", "-c:v libx264 -preset ultrafast -g 2")
}

func TestOneDecodeForEachIntervalWithDemand(t *testing.T) {
	c := threeGroups(t)
	synctest.Test(t, func(t *testing.T) {
		s := newStudio(t, fakeRender, nil)
		cam := s.publish("a/cam", c.track, c.samples[:4]...)
		expect := func(sample int, made int64) {
			t.Helper()
			header, got := s.ask("a/cam")
			if header.Run == "" || !bytes.Equal(got, c.samples[sample].Payload) || s.Made.Load() != made {
				t.Errorf("header %+v, %d bytes, %d made; want sample %d, %d made", header, len(got), s.Made.Load(), sample, made)
			}
		}
		if time.Sleep(time.Minute); s.Made.Load() != 0 || s.Offers.Load() != 1 {
			t.Errorf("without demand: %d made, %d offers", s.Made.Load(), s.Offers.Load())
		}
		var crowd sync.WaitGroup
		for range 50 {
			crowd.Go(func() { expect(2, 1) })
		}
		crowd.Wait()
		cam.send(c.samples[4:]...)
		time.Sleep(s.cfg.Interval - time.Millisecond)
		expect(2, 1)
		time.Sleep(time.Minute)
		expect(4, 2)
		if time.Sleep(time.Minute); s.Made.Load() != 2 || s.Queued() != 0 {
			t.Errorf("after the last request: %d made, %d queued", s.Made.Load(), s.Queued())
		}
	})
}

func TestNoThumbnailOutlivesItsPublisher(t *testing.T) {
	c := threeGroups(t)
	synctest.Test(t, func(t *testing.T) {
		s := newStudio(t, fakeRender, nil)
		first := s.publish("a/cam", c.track, c.samples[0])
		s.ask("a/cam")
		second := s.publish("a/cam", c.track, c.samples[2])
		first.end()
		synctest.Wait()
		if _, got := s.ask("a/cam"); !bytes.Equal(got, c.samples[2].Payload) {
			t.Error("the second publisher has the thumbnail of the first")
		}
		second.end()
		synctest.Wait()
		if left := s.cfg.Origin.Paths("", moq.Reader{Hidden: true}); len(left) > 0 || s.Offers.Load() != 0 {
			t.Errorf("after the end: %v, %d offers", left, s.Offers.Load())
		}
	})
}

func TestOffersFollowTheSelection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var selected atomic.Bool
		s := newStudio(t, fakeRender, func(c *Config) { c.Select = func(string) bool { return selected.Load() } })
		deepest := strings.Repeat("a/", wire.MaxSegments-1) + "a" // no relay would accept a path below it
		for _, name := range []string{"a/cam", deepest} {
			s.cfg.Origin.Publish(name, moq.NewBroadcast(s.cfg.Origin.Cache(), nil))
		}
		for _, offers := range []int64{0, 1, 0} {
			selected.Store(offers > 0)
			s.Review()
			if synctest.Wait(); s.Offers.Load() != offers {
				t.Errorf("%d offers, want %d", s.Offers.Load(), offers)
			}
		}
	})
}

func TestRefusals(t *testing.T) {
	c, audio := threeGroups(t), encodeClip(t, "sine=d=0.1", "-c:a aac")
	huge := encodeClip(t, "color=s=4112x2304:d=0.04", "-c:v libx264 -preset ultrafast")
	synctest.Test(t, func(t *testing.T) {
		s := newStudio(t, func(ctx context.Context, frame KeyFrame) ([]byte, error) {
			if bytes.Equal(frame.Data, c.samples[2].Payload) {
				<-ctx.Done()
			}
			return nil, errors.New("broken")
		}, nil)
		s.publish("a/radio", audio.track, audio.samples...)
		s.cfg.Origin.Publish("a/no-catalog", moq.NewBroadcast(s.cfg.Origin.Cache(), nil))
		s.publish("a/huge", huge.track, huge.samples...)
		s.publish("a/fails", c.track, c.samples[0])
		s.publish("a/hangs", c.track, c.samples[2])
		s.publish("a/silent", c.track)
		for name, want := range map[string]thumbnail.Refusal{
			"a/radio": thumbnail.NoVideo, "a/no-catalog": thumbnail.NoVideo, "a/huge": thumbnail.Unsupported,
			"a/fails": thumbnail.Undecodable, "a/hangs": thumbnail.Undecodable, "a/silent": thumbnail.NoKeyFrame,
		} {
			before := s.Refused(want)
			if header, _ := s.ask(name); header.Refusal != want || s.Refused(want) != before+1 {
				t.Errorf("%s: %+v, counted %d times; want %s", name, header, s.Refused(want)-before, want)
			}
		}
	})
}

// A greedy account fills the queue, with key frames that wait for the decoder or with sources that send none.
func TestAccountsShareTheQueueAndTheDecoders(t *testing.T) {
	c := threeGroups(t)
	for _, samples := range []int{0, 1} {
		synctest.Test(t, func(t *testing.T) {
			const asked = 20
			s := newStudio(t, fakeRender, func(c *Config) { c.Queue = 8 })
			began := time.Now()
			var refusedAtOnce atomic.Int64
			var greedy sync.WaitGroup
			for i := range asked {
				name := fmt.Sprint("greedy/", i)
				s.publish(name, c.track, c.samples[:samples]...)
				greedy.Go(func() {
					if header, _ := s.ask(name); header.Refusal == thumbnail.Busy && time.Since(began) == 0 {
						refusedAtOnce.Add(1)
					}
				})
			}
			synctest.Wait()
			s.publish("calm/cam", c.track, c.samples[0])
			const turns = 3 // the decode that runs, one turn of the greedy account, and its own
			if header, _ := s.ask("calm/cam"); header.Refusal != "" || time.Since(began) > turns*renderTime {
				t.Errorf("the calm account gets %+v after %v", header, time.Since(began))
			}
			greedy.Wait()
			if want := int64(asked - s.cfg.Queue + 1); refusedAtOnce.Load() != want || s.Refused(thumbnail.Busy) != want {
				t.Errorf("%d refused at once and %d counted, want %d", refusedAtOnce.Load(), s.Refused(thumbnail.Busy), want)
			}
			if got := s.cfg.Shortages.Recent(time.Now()); !slices.Equal(got, []apitypes.Shortage{{Resource: resource, Scope: "greedy"}}) {
				t.Errorf("shortages: %v", got)
			}
		})
	}
}
