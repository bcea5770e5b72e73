package hls

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/internal/hls/feed"
	"github.com/moqmesh/moqmesh/internal/hls/parts"
	"github.com/moqmesh/moqmesh/internal/hls/playlist"
	"github.com/moqmesh/moqmesh/internal/hlsindex"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
)

const (
	// maxLag is by how many segments a playlist may be behind its index before it jumps to the newest window.
	maxLag = 128
	// windowTimeout is how long the first playlist waits for a segment of the past that brings nothing.
	windowTimeout = 4 * time.Second
)

// liveWorker makes the segments of a live playlist, one after the other.
type liveWorker struct {
	*follower
	track     *feed.Track // subscribed to; nil = none
	trackName string
	making    reservation // for the segments that are not complete yet
}

// work returns feed.Done after the last segment.
func (w *liveWorker) work(ctx context.Context) error {
	defer w.closeTrack()
	defer w.making.release()
	if t, ok := w.listedTrack(); ok {
		w.subscribe(ctx, t.Name)
	}
	w.catchUp(ctx)
	for {
		open, window, changed := w.position()
		var err error
		switch {
		case open != nil && open.End:
			return w.finish(ctx)
		case open != nil:
			err = w.extend(ctx, open)
		case window != nil:
			err = w.fill(ctx, window)
		default:
			err = w.awaitRecord(ctx, changed)
		}
		if err != nil {
			return err
		}
	}
}

// finish ends the playlist when players have got to its last parts, which they are three parts behind. hls.js 1.7 loads no further
// part of a segment once it has seen EXT-X-ENDLIST.
func (w *liveWorker) finish(ctx context.Context) error {
	_ = timing.Sleep(ctx, 3*w.field.PartTarget()) // it has ended either way
	w.run.mu.Lock()
	defer w.run.mu.Unlock()
	w.endLocked()
	return feed.Done
}

// position returns the record of the segment to make next. If the playlist is empty or far behind, it returns the newest window
// instead. If there is neither, changed is closed when there may be.
func (w *liveWorker) position() (open *hlsindex.Record, window []playlist.Segment, changed <-chan struct{}) {
	w.run.mu.Lock()
	defer w.run.mu.Unlock()
	n := len(w.records)
	if w.readyLocked() {
		if open = w.recordLocked(w.media.Next()); open != nil && w.records[n-1].Sequence-open.Sequence <= maxLag {
			return open, nil, nil
		}
	}
	if n < 2 {
		return nil, nil, w.indexed.Next()
	}
	for i, r := range w.records[:n-1] {
		window = append(window, w.segmentLocked(r, w.records[i+1]))
	}
	return nil, window[playlist.WindowStart(window, w.field.Target()):], nil
}

// fill fetches the segments of a window side by side, and replaces the playlist with them.
func (w *liveWorker) fill(ctx context.Context, window []playlist.Segment) error {
	var size int64
	for _, s := range window {
		size += s.Next.Previous.Bytes
	}
	if err := w.making.raise(size); err != nil {
		return err
	}
	w.subscribe(ctx, window[len(window)-1].Next.Track)
	var fetching errgroup.Group
	for i := range window {
		if s := &window[i]; !s.Missing {
			fetching.Go(func() error {
				var err error
				s.Parts, err = fetchSegment(ctx, w.source, w.field, s.Record, s.Next, windowTimeout)
				return w.judge(ctx, s, err)
			})
		}
	}
	if err := fetching.Wait(); err != nil {
		return err
	}
	w.run.mu.Lock()
	defer w.run.mu.Unlock()
	w.making.release()
	w.media.Segments, w.media.Open = nil, nil
	for _, s := range window {
		w.appendLocked(s)
	}
	w.publishLocked()
	return nil
}

// judge marks a segment as missing after an error. It returns the error if that is not about the segment: the source is gone.
func (w *liveWorker) judge(ctx context.Context, s *playlist.Segment, err error) error {
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case w.source.Broadcast.Err() != nil || errors.Is(err, moq.ErrUnroutable) || errors.Is(err, errFull):
		return err
	}
	s.Missing = true
	w.run.service.lost(w.run, s.Track, err)
	return nil
}

// extend makes the segment of a record. It lists each part as soon as that is complete.
func (w *liveWorker) extend(ctx context.Context, r *hlsindex.Record) error {
	next := func() (*hlsindex.Record, <-chan struct{}) {
		w.run.mu.Lock()
		defer w.run.mu.Unlock()
		if next := w.recordLocked(r.Sequence + 1); next != nil {
			return next, nil
		}
		return nil, w.indexed.Next()
	}
	var made []parts.Part
	var failed error
	if !r.Gap() {
		made, failed = w.assemble(ctx, r, next)
	}
	after, changed := next()
	for ; after == nil; after, changed = next() {
		if err := w.awaitRecord(ctx, changed); err != nil {
			return err
		}
		if open, _, _ := w.position(); open == nil { // the index has jumped
			return nil
		}
	}
	w.run.mu.Lock()
	s := w.segmentLocked(r, after)
	w.run.mu.Unlock()
	if s.Parts = made; !s.Missing {
		if errors.Is(failed, errMismatch) {
			s.Parts, failed = w.redo(ctx, s)
		}
		if err := w.judge(ctx, &s, failed); err != nil {
			return err
		}
	}
	w.run.mu.Lock()
	defer w.run.mu.Unlock()
	w.making.release()
	w.appendLocked(s)
	w.publishLocked()
	return nil
}

// redo makes a segment again of which more frames were read than its author has taken, as when the track was replaced. That helps
// unless they are in a part that is listed.
func (w *liveWorker) redo(ctx context.Context, s playlist.Segment) ([]parts.Part, error) {
	if err := w.making.raise(w.making.bytes + s.Next.Previous.Bytes); err != nil {
		return nil, err
	}
	made, err := fetchSegment(ctx, w.source, w.field, s.Record, s.Next, liveTimeout)
	w.run.mu.Lock()
	defer w.run.mu.Unlock()
	if n := w.media.OpenParts(); err == nil && n > 0 &&
		(n > len(made) || !slices.EqualFunc(w.media.Open[0].Parts, made[:n], func(a, b parts.Part) bool { return bytes.Equal(a.Data, b.Data) })) {
		return nil, errMismatch
	}
	return made, err
}

// assemble reads the frames of an open segment. It gives up when the index ends or jumps before the segment does.
func (w *liveWorker) assemble(ctx context.Context, r *hlsindex.Record, next func() (*hlsindex.Record, <-chan struct{})) ([]parts.Part, error) {
	if w.subscribe(ctx, r.Track); w.track == nil {
		return nil, moq.ErrNotFound
	}
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error {
		for after, changed := next(); after == nil; after, changed = next() {
			if err := w.awaitRecord(ctx, changed); err != nil {
				return err
			}
			if open, _, _ := w.position(); open == nil {
				return errIndexEnded
			}
		}
		return nil
	})
	var made []parts.Part
	g.Go(func() (err error) {
		list := func(so []parts.Part) { w.list(r, so) }
		made, err = assembly{field: w.field, record: r, timeout: liveTimeout, next: next, progress: list, admit: w.making.raise}.run(ctx, w.track)
		return err
	})
	err := g.Wait()
	return made, err
}

// list shows the parts of the open segment. After a lost connection they are made again, and are the same.
func (x *rendition) list(r *hlsindex.Record, so []parts.Part) {
	x.run.mu.Lock()
	defer x.run.mu.Unlock()
	if len(so) > x.media.OpenParts() {
		s := x.segmentLocked(r, nil)
		s.Parts = so
		x.media.Open = []playlist.Segment{s}
		x.publishLocked()
	}
}

func (w *liveWorker) subscribe(ctx context.Context, name string) {
	if w.track == nil || name != w.trackName {
		w.closeTrack()
		w.trackName = name
		w.track, _ = w.source.Subscribe(context.WithoutCancel(ctx), name) // without it, its segments are reported as lost
	}
}

func (w *liveWorker) closeTrack() {
	if w.track != nil {
		w.track.Close()
	}
}

// appendLocked adds a complete segment to a live playlist, and moves its window. One that is missing keeps the parts that are
// listed already.
func (x *rendition) appendLocked(s playlist.Segment) {
	m := &x.media
	if s.Missing {
		if s.Parts = nil; len(m.Open) > 0 {
			s.Parts = slices.Clip(m.Open[0].Parts)
		}
		s.Parts = parts.Pad(s.Parts, s.Duration, m.PartTarget)
	}
	if m.Segments, m.Open = append(m.Segments, s), nil; s.Next.Init != nil && !s.Next.Gap() {
		m.Open = []playlist.Segment{x.segmentLocked(s.Next, nil)}
	}
	first := playlist.WindowStart(m.Segments, m.Target)
	for _, old := range m.Segments[:first] {
		if !old.Missing {
			x.run.service.cache.put(cacheKey{x, old.Sequence}, old.Parts, x.availabilityLocked())
		}
	}
	m.Segments = slices.Clone(m.Segments[first:]) // so that nothing holds the old ones
	pinned := 0
	for _, s := range m.Segments {
		pinned += parts.Size(s.Parts)
	}
	x.pinLocked(int64(pinned))
}

// availabilityLocked is how long a segment is served after it has left the playlist: its own duration and that of the playlist
// (RFC 8216bis, section 6.2.2).
func (x *rendition) availabilityLocked() time.Duration {
	d := 2 * x.media.Target
	for _, s := range x.media.Segments {
		d += s.Duration
	}
	return d
}

// endLocked ends the playlist. A segment that is still open will never be complete, and is listed as a gap.
func (x *rendition) endLocked() {
	if x.media.Ended {
		return
	}
	if x.media.OpenParts() > 0 {
		s := x.media.Open[0]
		s.Next, s.Missing = &hlsindex.Record{}, true
		for _, p := range s.Parts {
			s.Duration += p.Duration
		}
		x.appendLocked(s)
	}
	x.media.Ended = true
	x.publishLocked()
}
