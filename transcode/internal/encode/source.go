package encode

import (
	"context"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/media/container"
	"github.com/moqmesh/moqmesh/internal/ordered"
	"github.com/moqmesh/moqmesh/moq"
)

const (
	// maxLag is how long a group is still read after a later one has arrived.
	maxLag = time.Second
	// deadline is how long a group that was overtaken or reset is awaited. The encoder must catch up within maxLag.
	deadline = maxLag / 2
)

// Sample is a sample with the number of its group.
type Sample struct {
	cmaf.Sample
	Group uint64
}

// source reads the samples of a track in order, from its newest group on. If the reader or a group is slow, it skips ahead.
type source struct {
	frames  *ordered.Reader
	reader  *container.Reader
	skipped func()

	group   uint64
	samples []cmaf.Sample // what is left of its last frame
}

// openSource subscribes to a track. The caller closes frames.
func openSource(b *moq.Broadcast, t container.Track, floor uint64, skipped func()) (*source, error) {
	wanted := moq.SubscribeOptions{Priority: Priority(t.Video), MaxAge: MaxAge, Start: moq.Start{NoEarlier: true}}
	// Some publishers always skip numbers, and waiting would only delay their video. Audio is overtaken from the start.
	policy := ordered.Policy{Deadline: deadline, Grace: deadline, MaxLag: maxLag, Sparse: t.Video}
	opts := ordered.Options{Policy: policy, Floor: floor, Prompt: true}
	frames, err := ordered.Subscribe(b, moq.TrackKey{Name: t.Name}, wanted, opts)
	return &source{frames: frames, reader: container.NewReader(t.Parsed), skipped: skipped}, err
}

// next returns the next sample, or io.EOF at the end of the track.
func (s *source) next(ctx context.Context) (Sample, error) {
	for len(s.samples) == 0 {
		if ctx.Err() != nil {
			return Sample{}, context.Cause(ctx)
		}
		switch item, err := s.frames.Next(ctx); {
		case err != nil:
			return Sample{}, err
		case item.Kind == ordered.IsFrame:
			s.unpack(item)
		case item.Kind == ordered.IsGap && !item.Gap.Doubtful:
			s.skipped()
		}
	}
	sample := Sample{s.samples[0], s.group}
	s.samples = s.samples[1:]
	return sample, nil
}

// unpack takes the samples of a frame. If that is damaged, it leaves the group.
func (s *source) unpack(item ordered.Item) {
	frame := container.Frame{
		Index: item.Index, Timestamp: item.Timestamp, Timescale: item.Timescale, Payload: item.Payload,
	}
	samples, err := s.reader.Samples(nil, frame)
	s.group, s.samples = item.Group, samples
	if err != nil {
		s.skipped()
		s.frames.Skip(item.Group)
	}
}
