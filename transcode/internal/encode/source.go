package encode

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/media/container"
	"github.com/moqmesh/moqmesh/moq"
)

const (
	// maxLag is how long a group is still read after a later one has arrived.
	maxLag = time.Second
	// pollPeriod is how often that is checked while nothing arrives. It is also how long an overtaken group is waited for.
	pollPeriod = 100 * time.Millisecond
	// maxWaiting bounds the groups that have arrived and are not read yet.
	maxWaiting = 1024
)

// Sample is a sample with the number of its group.
type Sample struct {
	cmaf.Sample
	Group uint64
}

// source reads the samples of a track in order, from its newest group on. If the reader or a group is slow, it skips ahead.
type source struct {
	sub     *moq.Subscription
	reader  *container.Reader
	video   bool
	skipped func()

	floor   uint64    // the lowest group that can still be read
	waiting []arrival // ordered by number
	current *moq.GroupReader
	frames  int // read of the current or last group
	samples []cmaf.Sample

	consecutive bool // no number is missing before the current or last group
}

type arrival struct {
	moq.GroupReader
	at time.Time
}

// openSource subscribes to a track. The caller closes the subscription.
func openSource(b *moq.Broadcast, t container.Track, floor uint64, skipped func()) (*source, error) {
	options := moq.SubscribeOptions{Priority: Priority(t.Video), MaxAge: MaxAge, Start: moq.Start{NoEarlier: true}}
	sub, err := b.Subscribe(moq.TrackKey{Name: t.Name}, options, nil)
	return &source{sub: sub, reader: container.NewReader(t.Parsed), video: t.Video, floor: floor, skipped: skipped}, err
}

// next returns the next sample, or io.EOF at the end of the track.
func (s *source) next(ctx context.Context) (Sample, error) {
	for len(s.samples) == 0 {
		if ctx.Err() != nil {
			return Sample{}, context.Cause(ctx)
		}
		if err := s.poll(ctx); err != nil && !errors.Is(err, errPolled) {
			return Sample{}, err
		}
	}
	sample := Sample{s.samples[0], s.floor - 1}
	s.samples = s.samples[1:]
	return sample, nil
}

var errPolled = errors.New("nothing has arrived")

// poll waits briefly for a frame or a group.
func (s *source) poll(ctx context.Context) error {
	ctx, cancel := context.WithTimeoutCause(ctx, pollPeriod, errPolled)
	defer cancel()
	now := time.Now()
	for g, ok := s.sub.Next(); ok; g, ok = s.sub.Next() {
		s.add(now, g)
	}
	if s.advance(now); s.current != nil {
		s.readFrame(ctx)
		return nil
	}
	g, ok, err := s.sub.NextGroup(ctx)
	switch {
	case ok:
		s.add(time.Now(), g)
	case err == nil && len(s.waiting) > 0: // the missing group will not come
		s.floor = s.waiting[0].Sequence()
	case err == nil:
		return io.EOF
	}
	return err
}

func (s *source) add(now time.Time, g moq.GroupReader) {
	at, known := slices.BinarySearchFunc(s.waiting, g.Sequence(), func(a arrival, n uint64) int { return cmp.Compare(a.Sequence(), n) })
	if known || g.Sequence() < s.floor || g.First() > 0 || len(s.waiting) == maxWaiting {
		s.skipped()
		return
	}
	s.waiting = slices.Insert(s.waiting, at, arrival{g, now})
}

// advance gives up the groups that are too far behind, and chooses the one to read.
func (s *source) advance(now time.Time) {
	for len(s.waiting) > 0 {
		next, waited := s.waiting[0], now.Sub(s.waiting[0].at)
		// A short group is often overtaken by the next. Some publishers always skip numbers, and waiting would only delay them.
		overtook := next.Sequence() > s.floor && (s.consecutive || !s.video && s.frames == 1)
		if s.current != nil && waited < maxLag || overtook && waited < pollPeriod {
			return
		}
		if s.current != nil {
			s.skipped()
		}
		s.consecutive = next.Sequence() == s.floor
		s.current, s.frames, s.floor = &next.GroupReader, 0, next.Sequence()+1
		s.waiting = slices.Delete(s.waiting, 0, 1)
	}
}

// readFrame reads a frame of the current group. It leaves a group that has ended, was reset, or is damaged.
func (s *source) readFrame(ctx context.Context) {
	info, err := s.sub.Track().Info(ctx)
	var f moq.Frame
	var ok bool
	if err == nil {
		f, ok, err = s.current.ReadFrame(ctx)
	}
	if ok {
		s.samples, err = s.reader.Samples(nil, container.Frame{Index: s.frames, Timestamp: f.Timestamp, Timescale: info.Timescale, Payload: f.Payload})
		s.frames++
	} else if ctx.Err() != nil {
		return
	}
	if err != nil {
		s.skipped()
	}
	if err != nil || !ok {
		s.current = nil
	}
}
