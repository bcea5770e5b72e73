package clip

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/media/container"
)

// found is a sample of the group that is being scanned. It has its payload only if the clip keeps its media.
type found struct {
	cmaf.Sample
	size  int
	frame store.Range
	index int     // in the frame
	head  [2]byte // of the payload, which says how long a packet of Opus is
}

// scanner reads a track once, and keeps the samples that are needed to present the span of a cut.
type scanner struct {
	*cutter
	track  *track
	reader *container.Reader
	keep   bool // the media stays in memory

	group   int // index in track.in.groups
	samples []found
	broken  bool // the rest of the group cannot be decoded
	parsed  []cmaf.Sample
	counted int // how many of samples the budget has
}

func (c *cutter) scan(ctx context.Context, t *track) error {
	ranges, err := t.in.source.Ranges(ctx, t.in.groups[0].Number, t.in.groups[len(t.in.groups)-1].Number)
	if err != nil {
		return err
	}
	frames, size := 0, int64(0)
	for _, r := range ranges {
		frames, size = frames+r.Frames(), size+r.Size()
	}
	if err := c.budget.add(frames*sampleCost + len(ranges)*rangeCost + cap(t.in.init.Trak)); err != nil { // so a refusal comes before the work
		return err
	}
	t.samples = slices.Grow(t.samples, min(frames, MaxSamples-len(t.samples)))
	c.clip.inits += cap(t.in.init.Trak)
	s := scanner{cutter: c, track: t, reader: container.NewReader(t.in.init), keep: c.clip.keep(size)}
	for len(ranges) > 0 {
		if ranges, err = s.readBatch(ctx, ranges); err != nil {
			return err
		}
	}
	return s.endGroup()
}

// readBatch scans the first ranges, and returns the others.
func (s *scanner) readBatch(ctx context.Context, ranges []store.Range) (rest []store.Range, err error) {
	buffers := s.clip.buffers
	n, size := 1, ranges[0].Size()
	for ; n < len(ranges) && size+ranges[n].Size() <= buffers.batchSize(); n++ {
		size += ranges[n].Size()
	}
	release, err := buffers.reads.Acquire(ctx, s.clip.account(), size)
	if err != nil {
		return nil, err
	}
	defer release()
	for _, content := range store.ReadRanges(ctx, ranges[:n]) {
		if err := s.take(ctx, content); err != nil {
			return nil, err
		}
	}
	return ranges[n:], context.Cause(ctx)
}

func (s *scanner) take(ctx context.Context, content store.Content) error {
	groups := s.track.in.groups
	for ; groups[s.group].Number < content.Group(); s.group++ {
		if err := s.endGroup(); err != nil {
			return err
		}
	}
	if s.broken || groups[s.group].Number != content.Group() {
		return nil
	}
	err := content.Each(ctx, s.takeFrame)
	switch s.broken = err != nil; {
	case errors.Is(err, store.ErrUnreadable):
		s.noteHole()
	case errors.Is(err, store.ErrDeleted), !errors.Is(err, store.ErrNotFound): // after retention the clip just begins later
		return err
	}
	return nil
}

func (s *scanner) takeFrame(frame store.Range, payload []byte) error {
	stored := storedFrame(frame, s.track.in.source.Info.Timescale, payload)
	s.parsed, _ = s.reader.Samples(s.parsed[:0], stored) // a frame that cannot be parsed has none
	defer clear(s.parsed)                                // which would hold on to the batch
	for i, sample := range s.parsed {
		f := found{Sample: sample, size: len(sample.Payload), frame: frame, index: i}
		copy(f.head[:], sample.Payload)
		if f.Payload = nil; s.keep {
			f.Payload = bytes.Clone(sample.Payload)
		}
		s.samples = append(s.samples, f)
	}
	if len(s.samples) > MaxSamples {
		return ErrTooLong
	}
	more := max(len(s.samples)-s.counted, 0)
	s.counted += more
	return s.budget.add((len(s.parsed)-1)*sampleCost + more*rangeCost)
}

// noteHole notes that the rest of the group is missing, if that is within the span.
func (s *scanner) noteHole() {
	t := s.track
	from, to := t.in.source.Time(t.in.groups[s.group].Timestamp), t.in.source.Time(t.in.source.Extent().MaxTime+1)
	if n := len(s.samples); n > 0 {
		from += t.in.scale.Time(s.samples[n-1].DTS - s.samples[0].PTS)
	}
	if s.group+1 < len(t.in.groups) {
		to = t.in.source.Time(t.in.groups[s.group+1].Timestamp)
	}
	if zero := s.part.Origin; from < s.to && to > s.part.From {
		s.clip.Missing = s.clip.Missing.add(Hole{t.in.source.Format().Kind, max(from, s.part.From, zero) - zero, min(to, s.to) - zero})
	}
}

// endGroup adds what the clip has of the group to the track.
func (s *scanner) endGroup() error {
	t, samples := s.track, s.samples
	if s.samples, s.broken = s.samples[:0], false; len(samples) == 0 {
		return nil
	}
	if !s.skewKnown {
		s.skew, s.skewKnown = (t.in.scale.Time(samples[0].PTS) - t.in.source.Time(t.in.groups[s.group].Timestamp)).Round(time.Millisecond), true
	}
	if s.joined {
		t.move(samples, s.inFile(0)-s.skew)
	}
	if len(s.tracks) > 0 { // there is video
		t.filler.Begin(t.scale.Units(s.start))
	}
	p, err := t.pick(samples, s.inFile(s.part.From), s.inFile(s.to), &s.budget)
	if err != nil {
		return err
	}
	if len(t.samples) > MaxSamples {
		return ErrTooLong
	}
	if p.samples > 0 {
		t.pieces = append(t.pieces, p)
	}
	return s.budget.add(blockCost * len(p.blocks))
}
