package live

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/hls/internal/parts"
	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/hls/internal/presentation"
	"github.com/moqmesh/moqmesh/hls/internal/upstream"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/moq"
)

const (
	// maxLag is by how many segments a playlist may be behind its index before it jumps to the newest window.
	maxLag = 128
	// liveTimeout is how long a complete segment may bring no frame before it counts as lost. All later ones wait for it.
	liveTimeout = 2 * time.Second
	// windowTimeout is how long the first playlist waits for a segment of the past that brings nothing.
	windowTimeout = 4 * time.Second
)

// worker makes the segments of a live playlist, one after the other.
type worker struct {
	*rendition
	follower  *presentation.Follower
	track     *feed.Track // subscribed to; nil = none
	trackName string
	making    presentation.Reservation // for the segments that are not complete yet
}

// readIndex returns nil at the end of the index.
func (w *worker) readIndex(ctx context.Context) error {
	take := func(group uint64, records []*hlsindex.Record) { w.take(ctx, group, records) }
	return w.follower.Index.Records(ctx, w.Field.Track, take)
}

// take adds records of the current run. If they begin its span, it first gets what is missing of the spans before.
func (w *worker) take(ctx context.Context, group uint64, records []*hlsindex.Record) {
	w.stream.Mu.Lock()
	spans := w.stream.spans
	first := spans[len(spans)-1].HLS.Starts[w.Field.Name].Sequence()
	joined := len(w.Records) > 0 && w.Records[len(w.Records)-1].Sequence+1 >= first
	w.stream.Mu.Unlock()
	if records = place(spans, w.Field.Name, records); len(records) == 0 {
		return
	}
	var before []*hlsindex.Record
	if !joined && records[0].Sequence == first {
		before = w.earlier(ctx, spans[:len(spans)-1])
	}
	w.stream.Mu.Lock()
	defer w.stream.Mu.Unlock()
	for _, r := range slices.Concat(before, records) {
		w.noteTrackLocked(r.Track)
	}
	w.follower.AddLocked(group, before)
	w.follower.AddLocked(group, records)
}

// work returns feed.Done after the last segment.
func (w *worker) work(ctx context.Context) error {
	defer w.closeTrack()
	defer w.making.Release()
	if t, ok := w.follower.ListedTrack(); ok {
		w.subscribe(ctx, t.Name)
	}
	if open, _, _ := w.position(); open == nil {
		w.follower.CatchUp(ctx)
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
			err = w.follower.AwaitRecord(ctx, changed)
		}
		if err != nil {
			return err
		}
	}
}

// position returns the record of the segment to make next. If the playlist is empty or far behind, it returns the newest window
// instead. If there is neither, changed is closed when there may be.
func (w *worker) position() (open *hlsindex.Record, window []playlist.Segment, changed <-chan struct{}) {
	w.stream.Mu.Lock()
	defer w.stream.Mu.Unlock()
	n := len(w.Records)
	if w.ReadyLocked() {
		if open = w.RecordLocked(w.Media.Next()); open != nil && w.Records[n-1].Sequence-open.Sequence <= maxLag {
			return open, nil, nil
		}
	}
	if n < 2 || w.ReadyLocked() && w.Records[n-1].Sequence < w.Media.Next() { // the latter after a takeover
		return nil, nil, w.Indexed.Next()
	}
	for i, r := range w.Records[:n-1] {
		window = append(window, w.segmentLocked(r, w.Records[i+1]))
	}
	return nil, window[w.windowStartLocked(window):], nil
}

// fill fetches the segments of a window side by side, and replaces the playlist with them.
func (w *worker) fill(ctx context.Context, window []playlist.Segment) error {
	var size int64
	for _, s := range window {
		size += s.Next.Previous.Bytes
	}
	if err := w.making.Raise(size); err != nil {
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
	w.stream.Mu.Lock()
	defer w.stream.Mu.Unlock()
	w.making.Release()
	w.Media.Segments, w.Media.Open = nil, nil
	for _, s := range window {
		w.appendLocked(s)
	}
	w.publishLocked()
	return nil
}

// fetchListed makes a segment of the first window. The index can be ahead of the media, so groups that cannot be fetched are
// awaited from the subscription.
func (w *worker) fetchListed(ctx context.Context, s playlist.Segment) ([]parts.Part, error) {
	last := max(s.Group, s.Next.Group)
	coming := w.track != nil && s.Track == w.trackName && !w.track.Passed(last)
	made, err := w.fetch(ctx, w.follower.Media, s, windowTimeout)
	if !coming || !errors.Is(err, moq.ErrNotFound) {
		return made, err
	}
	waiting, cancel := context.WithTimeout(ctx, liveTimeout)
	defer cancel()
	w.track.First(waiting, last)
	return w.fetch(ctx, w.follower.Media, s, windowTimeout)
}

// judge marks a segment as missing after an error. It returns the error if that is not about the segment: the source is gone.
func (w *worker) judge(ctx context.Context, s *playlist.Segment, err error) error {
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case w.follower.Media.Broadcast.Err() != nil || errors.Is(err, moq.ErrUnroutable) || errors.Is(err, message.ErrFull):
		return err
	}
	s.Missing = true
	w.stream.Lost(s.Track, err)
	return nil
}

// extend makes the segment of a record. It lists each part as soon as that is complete.
func (w *worker) extend(ctx context.Context, r *hlsindex.Record) error {
	next := func() (*hlsindex.Record, <-chan struct{}) {
		w.stream.Mu.Lock()
		defer w.stream.Mu.Unlock()
		if next := w.RecordLocked(r.Sequence + 1); next != nil {
			return next, nil
		}
		return nil, w.Indexed.Next()
	}
	var made []parts.Part
	w.stream.Mu.Lock()
	_, _, current := w.spanLocked(r.Sequence)
	s := w.segmentLocked(r, nil)
	w.stream.Mu.Unlock()
	failed := message.ErrMismatch
	if current && !r.Gap() {
		made, failed = w.assemble(ctx, s, next)
	}
	after, changed := next()
	for ; after == nil; after, changed = next() {
		if err := w.follower.AwaitRecord(ctx, changed); err != nil {
			return err
		}
		if open, _, _ := w.position(); open == nil { // the index has jumped
			return nil
		}
	}
	w.stream.Mu.Lock()
	if u := w.unfinished; u.sequence == r.Sequence && u.summary == after.Previous {
		made, failed = u.parts, nil
	}
	w.stream.Mu.Unlock()
	s = s.Until(after)
	s.Parts = made
	if !s.Missing && !s.File.Silent() {
		// A server that has joined within the segment learns only now which numbers are unused there.
		if errors.Is(failed, message.ErrMismatch) || errors.Is(failed, moq.ErrNotFound) && after.Previous.Groups != "" {
			s.Parts, failed = w.redo(ctx, s)
		}
		if err := w.judge(ctx, &s, failed); err != nil {
			return err
		}
	}
	w.awaitSpacing(ctx, s)
	w.stream.Mu.Lock()
	defer w.stream.Mu.Unlock()
	w.making.Release()
	w.appendLocked(s)
	w.publishLocked()
	return nil
}

// redo makes a segment again of which other frames were read than its author has taken, as when the track or the publisher was
// replaced. That helps unless they are in a part that is listed.
func (w *worker) redo(ctx context.Context, s playlist.Segment) ([]parts.Part, error) {
	if err := w.making.Raise(w.making.Bytes + s.Next.Previous.Bytes); err != nil {
		return nil, err
	}
	made, err := w.fetch(ctx, w.follower.Media, s, liveTimeout)
	w.stream.Mu.Lock()
	defer w.stream.Mu.Unlock()
	if n := w.Media.OpenParts(); err == nil && n > 0 &&
		(n > len(made) || !slices.EqualFunc(w.Media.Open[0].Parts, made[:n], func(a, b parts.Part) bool { return bytes.Equal(a.Data, b.Data) })) {
		return nil, message.ErrMismatch
	}
	return made, err
}

// assemble reads the frames of an open segment. It gives up when the index ends or jumps before the segment does.
func (w *worker) assemble(ctx context.Context, s playlist.Segment, next func() (*hlsindex.Record, <-chan struct{})) ([]parts.Part, error) {
	r := s.Record
	if w.subscribe(ctx, r.Track); w.track == nil {
		return nil, moq.ErrNotFound
	}
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error {
		for after, changed := next(); after == nil; after, changed = next() {
			if err := w.follower.AwaitRecord(ctx, changed); err != nil {
				return err
			}
			if open, _, _ := w.position(); open == nil {
				return presentation.ErrIndexEnded
			}
		}
		return nil
	})
	var made []parts.Part
	g.Go(func() (err error) {
		list := func(so []parts.Part) { w.list(r, so) }
		cut := func(summary hlsindex.Summary, so []parts.Part) { w.keep(unfinished{r.Sequence, summary, so}) }
		reached := func(dts int64) { w.reach(position{r.Sequence, dts}) }
		made, err = upstream.Assembly{
			Field: w.Field, Record: s.Own(), Timeout: liveTimeout,
			Next: next, Progress: list, Reached: reached, Admit: w.admit, Cut: cut,
		}.Run(ctx, w.track)
		return err
	})
	err := g.Wait()
	return made, err
}

func (w *worker) admit(size int64) error {
	w.stream.heard.Store(time.Now().UnixNano())
	return w.making.Raise(size)
}

func (w *worker) subscribe(ctx context.Context, name string) {
	if w.track == nil || name != w.trackName {
		w.closeTrack()
		w.trackName = name
		w.track, _ = w.follower.Media.Subscribe(context.WithoutCancel(ctx), name) // without it, its segments are reported as lost
	}
}

func (w *worker) closeTrack() {
	if w.track != nil {
		w.track.Close()
	}
}
