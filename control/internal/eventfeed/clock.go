package eventfeed

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/gate"
	"github.com/moqmesh/moqmesh/internal/media/container"
	catalogs "github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
)

const (
	// catchUpTime is how long the first frames of a subscription are ignored: they come from the relay's cache.
	catchUpTime = 250 * time.Millisecond
	// silenceTimeout is how long a track may have no frame before another one is read.
	silenceTimeout = 2 * time.Second
)

// errRunEnded means that the publisher has left or was replaced.
var errRunEnded = errors.New("the run has ended")

type source = catalogs.Source

// frameTime is where a broadcast was when a frame arrived.
type frameTime struct {
	run     string        // the field of its catalog; "" = it has none
	media   time.Duration // the highest timestamp of the run so far
	arrived time.Time
}

// clock knows the media time of a broadcast. It is safe for concurrent use.
type clock struct {
	mu      sync.Mutex
	frame   frameTime
	reason  error // why no frame may come
	ended   bool  // the run of frame is over
	holds   int   // the frames that next has returned, and whose events are not stored yet
	changed gate.Gate
}

func (c *clock) newest() frameTime {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.frame
}

// explain sets the error of calls of next that time out.
func (c *clock) explain(reason error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.reason = reason
}

// next waits for a frame. The last one would not do: its publisher may have died since, and nobody would see its time.
// Unless it fails, the caller has to call release when it has stored its event.
func (c *clock) next(ctx context.Context, timeout time.Duration) (frame frameTime, err error) {
	waiting, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	known := c.newest()
	err = c.changed.Wait(waiting, &c.mu, func() bool {
		if c.frame == known || c.ended {
			return false
		}
		frame = c.frame
		c.holds++
		return true
	})
	if err == nil || ctx.Err() != nil {
		return frame, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return frameTime{}, c.reason
}

func (c *clock) release() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.holds--
	c.changed.Open()
}

// end gives out no further frame of the run, and waits until the events of those that it has given out are stored.
func (c *clock) end(ctx context.Context) error {
	c.mu.Lock()
	c.ended = true
	c.changed.Open()
	c.mu.Unlock()
	return c.changed.Wait(ctx, &c.mu, func() bool { return c.holds == 0 })
}

// after returns the newest frame once that is another than the given one.
func (c *clock) after(ctx context.Context, known frameTime) (frame frameTime, err error) {
	err = c.changed.Wait(ctx, &c.mu, func() bool {
		frame = c.frame
		return frame != known
	})
	return frame, err
}

func (c *clock) set(frame frameTime) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.frame, c.reason, c.ended = frame, ErrNotLive, false
	c.changed.Open()
}

// follow sets the clock by the frames of one run, and returns errRunEnded after it.
func (c *clock) follow(ctx context.Context, from source) error {
	var reading sync.WaitGroup
	var run string
	var tracks []container.Track
	stop := func() {}
	c.explain(ErrNoMedia)
	err := from.Listings(ctx, func(l catalogs.Listing) error {
		if len(tracks) > 0 && l.Run() != run {
			return errRunEnded
		}
		listed := cheapestFirst(l.Tracks)
		if len(listed) == 0 || slices.EqualFunc(listed, tracks, sameTrack) {
			return nil
		}
		stop()
		reading.Wait()
		current, cancel := context.WithCancel(ctx)
		run, tracks, stop = l.Run(), listed, cancel
		c.explain(ErrNotLive)
		reading.Go(func() { c.readAny(current, from, l.Run(), listed) })
		return nil
	})
	stop()
	reading.Wait()
	if len(tracks) == 0 && errors.Is(err, moq.ErrNotFound) { // it has no catalog, and the calls that wait are told so
		_ = timing.Sleep(ctx, frameTimeout) // the caller looks at ctx
	}
	return fmt.Errorf("%w: %w", errRunEnded, cmp.Or(err, moq.ErrClosed))
}

func sameTrack(a, b container.Track) bool { return a.Name == b.Name && a.SameDecoder(b.Rendition) }

// cheapestFirst returns an audio track and the smallest video track, as far as they exist. Both have the same clock.
func cheapestFirst(all []container.Track) (chosen []container.Track) {
	isVideo := func(t container.Track) bool { return t.Video }
	if i := slices.IndexFunc(all, func(t container.Track) bool { return !isVideo(t) }); i >= 0 {
		chosen = append(chosen, all[i])
	}
	var smallest *container.Track
	for i, t := range all {
		if isVideo(t) && (smallest == nil || t.Height < smallest.Height) {
			smallest = &all[i]
		}
	}
	if smallest != nil {
		chosen = append(chosen, *smallest)
	}
	return chosen
}

// readAny reads one of the tracks at a time, until ctx ends. It goes on to the next when one fails or falls silent.
func (c *clock) readAny(ctx context.Context, from source, run string, tracks []container.Track) {
	for i := 0; ; i++ {
		c.read(ctx, from, run, tracks[i%len(tracks)], len(tracks) > 1)
		if timing.Sleep(ctx, catchUpTime) != nil {
			return
		}
	}
}

// read sets the clock by a track until that ends, or with leaveSilent, until it has had no frame for silenceTimeout.
func (c *clock) read(ctx context.Context, from source, run string, track container.Track, leaveSilent bool) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	silence := time.AfterFunc(silenceTimeout, func() {
		if leaveSilent {
			cancel()
		}
	})
	defer silence.Stop()
	reader := container.NewReader(track.Parsed)
	var first time.Time
	var media time.Duration
	key := moq.TrackKey{Suffix: from.Suffix, Name: track.Name}
	for f, err := range client.Frames(ctx, from.Broadcast, key, moq.SubscribeOptions{MaxAge: catchUpTime}) {
		if err != nil {
			return
		}
		samples, _ := reader.Samples(nil, container.Frame{ // a damaged frame has none
			Index: f.Index, Timestamp: f.Timestamp, Timescale: f.Timescale, Payload: f.Payload,
		})
		for _, s := range samples {
			stamp := container.Frame{Timestamp: uint64(max(s.PTS, 0)), Timescale: uint64(track.Parsed.Timescale)}
			micros, _ := stamp.Time(1_000_000) // 0 if it is out of range
			media = max(media, time.Duration(micros)*time.Microsecond)
		}
		now := time.Now()
		if len(samples) == 0 {
			continue
		}
		silence.Reset(silenceTimeout)
		first = cmp.Or(first, now)
		if now.Sub(first) >= catchUpTime {
			c.set(frameTime{run: run, media: media, arrived: now})
		}
	}
}
