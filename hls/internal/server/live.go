package server

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/hls/internal/parts"
	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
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
	if open, _, _ := w.position(); open == nil {
		w.catchUp(ctx)
	}
	for {
		open, window, changed := w.position()
		var err error
		switch {
		case open != nil && open.End:
			return feed.Done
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
	if n < 2 || w.readyLocked() && w.records[n-1].Sequence < w.media.Next() { // the latter after a takeover
		return nil, nil, w.indexed.Next()
	}
	for i, r := range w.records[:n-1] {
		window = append(window, w.segmentLocked(r, w.records[i+1]))
	}
	return nil, window[w.windowStartLocked(window):], nil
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
				s.Parts, err = w.fetchListed(ctx, *s)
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

// fetchListed makes a segment of the first window. The index can be ahead of the media, so groups that cannot be fetched are
// awaited from the subscription.
func (w *liveWorker) fetchListed(ctx context.Context, s playlist.Segment) ([]parts.Part, error) {
	last := max(s.Group, s.Next.Group)
	coming := w.track != nil && s.Track == w.trackName && !w.track.Passed(last)
	made, err := w.fetch(ctx, w.source, s, windowTimeout)
	if !coming || !errors.Is(err, moq.ErrNotFound) {
		return made, err
	}
	waiting, cancel := context.WithTimeout(ctx, liveTimeout)
	defer cancel()
	w.track.First(waiting, last)
	return w.fetch(ctx, w.source, s, windowTimeout)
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
	w.run.mu.Lock()
	_, _, current := w.spanLocked(r.Sequence)
	s := w.segmentLocked(r, nil)
	w.run.mu.Unlock()
	failed := errMismatch
	if current && !r.Gap() {
		made, failed = w.assemble(ctx, s, next)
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
	if u := w.unfinished; u.sequence == r.Sequence && u.summary == after.Previous {
		made, failed = u.parts, nil
	}
	w.run.mu.Unlock()
	s = s.Until(after)
	if s.Parts = made; !s.Missing && !s.File.Silent() {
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

// redo makes a segment again of which other frames were read than its author has taken, as when the track or the publisher was
// replaced. That helps unless they are in a part that is listed.
func (w *liveWorker) redo(ctx context.Context, s playlist.Segment) ([]parts.Part, error) {
	if err := w.making.raise(w.making.bytes + s.Next.Previous.Bytes); err != nil {
		return nil, err
	}
	made, err := w.fetch(ctx, w.source, s, liveTimeout)
	w.run.mu.Lock()
	defer w.run.mu.Unlock()
	if n := w.media.OpenParts(); err == nil && n > 0 &&
		(n > len(made) || !slices.EqualFunc(w.media.Open[0].Parts, made[:n], func(a, b parts.Part) bool { return bytes.Equal(a.Data, b.Data) })) {
		return nil, errMismatch
	}
	return made, err
}

// assemble reads the frames of an open segment. It gives up when the index ends or jumps before the segment does.
func (w *liveWorker) assemble(ctx context.Context, s playlist.Segment, next func() (*hlsindex.Record, <-chan struct{})) ([]parts.Part, error) {
	r := s.Record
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
		cut := func(summary hlsindex.Summary, so []parts.Part) { w.keep(unfinished{r.Sequence, summary, so}) }
		reached := func(dts int64) { w.reach(position{r.Sequence, dts}) }
		made, err = assembly{field: w.field, record: s.Own(), timeout: liveTimeout, next: next, progress: list, reached: reached, admit: w.admit, cut: cut}.run(ctx, w.track)
		return err
	})
	err := g.Wait()
	return made, err
}

func (w *liveWorker) admit(size int64) error {
	w.run.heard.Store(time.Now().UnixNano())
	return w.making.raise(size)
}

// position is a decode time within a segment.
type position struct {
	sequence uint64
	dts      int64
}

// reach tells transcoded renditions how far the open segment goes at least.
func (x *rendition) reach(p position) {
	x.run.mu.Lock()
	defer x.run.mu.Unlock()
	x.reached = p
	x.advanced.Open()
}

// keep remembers how far the open segment has come, in case its publisher does not return.
func (x *rendition) keep(u unfinished) {
	x.run.mu.Lock()
	defer x.run.mu.Unlock()
	if u.sequence != x.unfinished.sequence || u.summary.Frames > x.unfinished.summary.Frames {
		x.unfinished = u
	}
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
	s.Completed = time.Now()
	if x.unfinished = (unfinished{}); s.Missing || s.File.Silent() {
		s = x.replaceLocked(s)
	}
	if s.Missing {
		if s.Parts = nil; len(m.Open) > 0 {
			s.Parts = slices.Clip(m.Open[0].Parts)
		}
		s.Parts = parts.Pad(s.Parts, s.Duration, m.PartTarget)
	}
	if m.Segments, m.Open = append(m.Segments, s), nil; s.Next.Init != nil && !s.Next.Gap() {
		m.Open = []playlist.Segment{x.segmentLocked(s.Next, nil)}
	}
	first := x.windowStartLocked(m.Segments)
	for _, old := range m.Segments[:first] {
		if !old.Missing && !old.File.Silent() {
			x.run.service.cache.put(cacheKey{rendition: x, sequence: old.Sequence, cut: old.File.Frames}, old.Parts, x.availabilityLocked())
		}
	}
	m.Segments = slices.Clone(m.Segments[first:]) // so that nothing holds the old ones
	pinned := 0
	for _, s := range m.Segments {
		pinned += parts.Size(s.Parts)
	}
	x.pinLocked(int64(pinned))
}

// replaceLocked returns what stands in for a segment without media: silence, unless some of its parts are listed already.
func (x *rendition) replaceLocked(s playlist.Segment) playlist.Segment {
	if s = s.Lost(); s.File.Silent() {
		_, field, _ := x.spanLocked(s.Sequence)
		if s.Parts = silentParts(s, field); s.Parts == nil || x.media.OpenParts() > 0 {
			s.Missing, s.File.Silence = true, [2]int64{}
		}
	}
	return s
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

// endLocked ends the playlist. A segment that is still open is listed as far as it has come.
func (x *rendition) endLocked() {
	if x.media.Ended {
		return
	}
	if u := x.unfinished; len(x.media.Open) > 0 && u.sequence == x.media.Next() {
		s := x.media.Open[0].Until(&hlsindex.Record{Previous: u.summary})
		s.Parts = u.parts
		x.appendLocked(s)
	}
	x.media.Ended = true
	x.publishLocked()
}
