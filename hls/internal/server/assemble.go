package server

import (
	"context"
	"errors"
	"iter"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/parts"
	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/moq"
)

// How long a complete segment may bring no frame before it counts as lost. At the live edge all later ones wait for it.
const liveTimeout, fetchTimeout = 2 * time.Second, 10 * time.Second

// errMismatch keeps a URL from ever yielding other bytes.
var errMismatch = errors.New("the frames are not those that the index describes")

// assembly makes one segment of frames.
type assembly struct {
	field   hlsindex.Field
	record  *hlsindex.Record
	timeout time.Duration
	// next returns the record that ends the segment. While that is nil, the channel is closed when it is worth asking again.
	next func() (*hlsindex.Record, <-chan struct{})
	// progress is told the parts so far, while the segment is open; nil = nobody is.
	progress func([]parts.Part)
	// reached is told the decode time of each further frame; nil = nobody is.
	reached func(dts int64)
	// admit is told the bytes of the segment with each further frame. Its error ends the assembly.
	admit func(size int64) error
	// cut is given the segment as far as it has come, if the assembly fails; nil = nobody is.
	cut func(hlsindex.Summary, []parts.Part)
}

// run reads the frames of the segment, and returns its parts.
func (a assembly) run(ctx context.Context, track *feed.Track) (_ []parts.Part, err error) {
	init, err := cmaf.ParseInit(a.record.Init)
	if err != nil || init.Timescale != a.record.Timescale {
		return nil, errors.Join(errMismatch, err)
	}
	in := readFrames(ctx, track, init, a.record)
	defer in.stop()
	span, builder := hlsindex.NewSpan(a.field, init.Video, a.record), parts.NewBuilder(init, a.record, a.field.PartTarget())
	defer func() {
		if err != nil && a.cut != nil && span.Frames > 0 {
			builder.Finish(span.Cut().End)
			a.cut(span.Cut(), builder.Parts)
		}
	}()
	stalled := time.NewTimer(a.timeout)
	defer stalled.Stop()
	var held *feed.Frame // read, and not yet known to belong to the segment
	for {
		next, changed := a.next()
		switch {
		case next != nil && span.Frames >= next.Previous.Frames:
			if span.Frames != next.Previous.Frames || span.Bytes != next.Previous.Bytes {
				return nil, errMismatch
			}
			builder.Finish(next.Previous.End)
			return builder.Parts, nil
		case held != nil && (next != nil || !span.MayEndAt(held.Frame)):
			if span.Frames == 0 && !a.record.Begins(held.Frame) || span.Bytes+int64(held.Size) > hlsindex.MaxBytes {
				return nil, errMismatch
			}
			if err := a.admit(span.Bytes + int64(held.Size)); err != nil {
				return nil, err
			}
			if span.Add(held.Frame); a.reached != nil {
				a.reached(a.record.Deferred.Apply(held.Last))
			}
			listed := len(builder.Parts)
			if builder.Add(held.Media); a.progress != nil && len(builder.Parts) > listed {
				a.progress(builder.Parts)
			}
			held = nil
			continue
		case next != nil && in.frames == nil:
			return nil, in.err
		}
		frames, timeout := in.frames, (<-chan time.Time)(nil)
		if held != nil {
			frames = nil
		}
		if next != nil {
			stalled.Reset(a.timeout)
			timeout = stalled.C
		}
		select {
		case f, ok := <-frames:
			if held = &f; !ok {
				held, in.frames = nil, nil
			}
		case <-changed:
		case <-timeout:
			return nil, moq.ErrTimeout
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

// frameReader reads frames in a goroutine, so that its owner can wait for the index as well.
type frameReader struct {
	frames <-chan feed.Frame
	err    error // set before frames is closed
	stop   func()
}

type frameSeq = iter.Seq2[feed.Frame, error]

func readFrames(ctx context.Context, track *feed.Track, init *cmaf.Init, from *hlsindex.Record) *frameReader {
	return startReader(ctx, func(ctx context.Context) frameSeq { return track.Frames(ctx, init, from.Group, from.Frame) }, from)
}

// startReader reads frames, and skips those before a record unless that is nil.
func startReader(ctx context.Context, open func(context.Context) frameSeq, from *hlsindex.Record) *frameReader {
	ctx, cancel := context.WithCancel(ctx)
	var reading sync.WaitGroup
	frames := make(chan feed.Frame)
	r := &frameReader{frames: frames, stop: func() { cancel(); reading.Wait() }}
	reading.Go(func() {
		defer close(frames)
		for f, err := range open(ctx) {
			if r.err = err; err != nil {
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

// fetchSegment makes a complete segment of groups that it fetches.
func fetchSegment(ctx context.Context, source feed.Source, field hlsindex.Field, r, next *hlsindex.Record, timeout time.Duration) ([]parts.Part, error) {
	track, err := source.Hold(r.Track)
	if err != nil {
		return nil, err
	}
	defer track.Close()
	known := func() (*hlsindex.Record, <-chan struct{}) { return next, nil }
	admit := func(size int64) error {
		if size > next.Previous.Bytes { // which is what the caller has reserved
			return errMismatch
		}
		return nil
	}
	return assembly{field: field, record: r, timeout: timeout, next: known, admit: admit}.run(ctx, track)
}
