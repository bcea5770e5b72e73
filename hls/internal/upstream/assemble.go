package upstream

import (
	"context"
	"errors"
	"iter"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/hls/internal/parts"
	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/moq"
)

// FetchTimeout is how long a segment that is fetched for a request may bring no frame before it counts as lost.
const FetchTimeout = 10 * time.Second

// Assembly makes one segment of frames.
type Assembly struct {
	Field   hlsindex.Field
	Record  *hlsindex.Record
	Timeout time.Duration
	// Next returns the record that ends the segment. While that is nil, the channel is closed when it is worth asking again.
	Next func() (*hlsindex.Record, <-chan struct{})
	// Progress is told the parts so far, while the segment is open; nil = nobody is.
	Progress func([]parts.Part)
	// Reached is told the decode time of each further frame; nil = nobody is.
	Reached func(dts int64)
	// Admit is told the bytes of the segment with each further frame. Its error ends the assembly.
	Admit func(size int64) error
	// Cut is given the segment as far as it has come, if the assembly fails; nil = nobody is.
	Cut func(hlsindex.Summary, []parts.Part)
	// MayEndEarly: if the source goes on with the next segment before this one is complete, the frames so far are the segment.
	MayEndEarly bool
}

// Run reads the frames of the segment, and returns its parts.
func (a Assembly) Run(ctx context.Context, track *feed.Track) (_ []parts.Part, err error) {
	init, err := cmaf.ParseInit(a.Record.Init)
	if err != nil || init.Timescale != a.Record.Timescale {
		return nil, errors.Join(message.ErrMismatch, err)
	}
	known, _ := a.Next()
	in := ReadFrames(ctx, track, init, a.Record, known)
	defer in.Stop()
	span, builder := hlsindex.NewSpan(a.Field, init.Video, a.Record), parts.NewBuilder(init, a.Record, a.Field.PartTarget())
	defer func() {
		if err != nil && a.Cut != nil && span.Frames > 0 {
			builder.Finish(span.Cut().End)
			a.Cut(span.Cut(), builder.Parts)
		}
	}()
	stalled := time.NewTimer(a.Timeout)
	defer stalled.Stop()
	var held *feed.Frame // read, and not yet known to belong to the segment
	for {
		next, changed := a.Next()
		switch {
		case next != nil && span.Frames >= next.Previous.Frames:
			if span.Frames != next.Previous.Frames || span.Bytes != next.Previous.Bytes {
				return nil, message.ErrMismatch
			}
			builder.Finish(next.Previous.End)
			return builder.Parts, nil
		case held != nil && a.MayEndEarly && span.Frames > 0 && a.Record.Reaches(next, held.Frame):
			builder.Finish(span.Cut().End)
			return builder.Parts, nil
		case held != nil && (next != nil || !span.MayEndAt(held.Frame)):
			if span.Frames == 0 && !a.Record.Begins(held.Frame) || span.Bytes+int64(held.Size) > hlsindex.MaxBytes {
				return nil, message.ErrMismatch
			}
			if err := a.Admit(span.Bytes + int64(held.Size)); err != nil {
				return nil, err
			}
			if span.Add(held.Frame); a.Reached != nil {
				a.Reached(a.Record.Deferred.Apply(held.Last))
			}
			listed := len(builder.Parts)
			if builder.Add(held.Media); a.Progress != nil && len(builder.Parts) > listed {
				a.Progress(builder.Parts)
			}
			held = nil
			continue
		case next != nil && in.Frames == nil:
			return nil, in.err
		}
		frames, timeout := in.Frames, (<-chan time.Time)(nil)
		if held != nil {
			frames = nil
		}
		if next != nil {
			stalled.Reset(a.Timeout)
			timeout = stalled.C
		}
		select {
		case f, ok := <-frames:
			if held = &f; !ok {
				held, in.Frames = nil, nil
			}
		case <-changed:
		case <-timeout:
			return nil, moq.ErrTimeout
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

// FrameReader reads frames in a goroutine, so that its owner can wait for the index as well.
type FrameReader struct {
	Frames <-chan feed.Frame
	err    error // set before Frames is closed
	Stop   func()
}

// FrameSeq yields frames, and then an error.
type FrameSeq = iter.Seq2[feed.Frame, error]

// ReadFrames reads a track from the start of a segment. next is the record after it; nil = there is none yet.
func ReadFrames(ctx context.Context, track *feed.Track, init *cmaf.Init, from, next *hlsindex.Record) *FrameReader {
	open := func(ctx context.Context) FrameSeq {
		return track.Frames(ctx, init, from.Group, from.Frame, from.Groups(next)...)
	}
	return StartReader(ctx, open, from)
}

// StartReader reads frames, and skips those before a record unless that is nil.
func StartReader(ctx context.Context, open func(context.Context) FrameSeq, from *hlsindex.Record) *FrameReader {
	ctx, cancel := context.WithCancel(ctx)
	var reading sync.WaitGroup
	frames := make(chan feed.Frame)
	r := &FrameReader{Frames: frames, Stop: func() { cancel(); reading.Wait() }}
	reading.Go(func() {
		defer close(frames)
		for f, err := range open(ctx) {
			r.err = err
			if err != nil {
				return
			}
			if from != nil && from.Compare(f.Frame) > 0 { // a piece of the segment before
				continue
			}
			select {
			case frames <- f:
			case <-ctx.Done():
				r.err = context.Cause(ctx)
				return
			}
		}
	})
	return r
}

// FetchSegment makes a complete segment of groups that it fetches.
func FetchSegment(ctx context.Context, source feed.Source, field hlsindex.Field, r, next *hlsindex.Record, timeout time.Duration) ([]parts.Part, error) {
	return Assembly{Field: field, Record: r, Timeout: timeout}.fetch(ctx, source, next)
}

// FetchRecorded is FetchSegment for a recording, which lacks the rest of a group that an outage has cut. The segment is then shorter
// than its playlist says.
func FetchRecorded(ctx context.Context, source feed.Source, field hlsindex.Field, r, next *hlsindex.Record) ([]parts.Part, error) {
	return Assembly{Field: field, Record: r, Timeout: FetchTimeout, MayEndEarly: true}.fetch(ctx, source, next)
}

func (a Assembly) fetch(ctx context.Context, source feed.Source, next *hlsindex.Record) ([]parts.Part, error) {
	track, err := source.Hold(a.Record.Track)
	if err != nil {
		return nil, err
	}
	defer track.Close()
	a.Next = func() (*hlsindex.Record, <-chan struct{}) { return next, nil }
	a.Admit = func(size int64) error {
		if size > next.Previous.Bytes { // which is what the caller has reserved
			return message.ErrMismatch
		}
		return nil
	}
	return a.Run(ctx, track)
}
