package recorder

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/catalog"
	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/backoff"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
	"github.com/moqmesh/moqmesh/internal/media/timeline/splice"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
)

// This file writes the timeline of a broadcast. The store logs the errors of PutSpan, and saves the change later.

// closeTimeout bounds the reads that close a span. The next run waits for them.
const closeTimeout = 5 * time.Second

var (
	errTwinOnAir      = errors.New("the timeline ends with a span that another archive has yet to close or continue")
	errEmptyRendition = errors.New("the run has ended without a segment of each rendition")
)

// join decides which timeline the run belongs to. previous was on the air before it, and may be the same run; nil = none was.
func (r *recording) join(previous *store.Run) {
	run := r.target
	if previous != nil && (previous == run || r.continues(previous)) {
		if last, ok := timeline.Last(r.spans(previous), nil); ok {
			if run.Join(last.Timeline); last.Run == run.ID {
				_ = run.PutSpan(last.Resume())
			}
			return
		}
	}
	if previous != nil {
		if last, ok := timeline.Last(r.spans(previous), nil); ok && !last.Ended {
			last.Ended = true
			r.put(last)
		}
	}
	_ = run.PutSpan(timeline.First(replay.NewRun(time.Now()), run.ID, SourceID(run)))
}

// continues reports whether the run goes on with the show of another.
func (r *recording) continues(previous *store.Run) bool {
	silence := previous.Silence(r.target.Now())
	// The bucket may lack more of a twin's run than the last seconds, so its silence can be shorter than it looks.
	handedOver := previous.Twin() != "" && (SourceID(previous) == SourceID(r.target) || r.tookOver && previous.CutOff())
	return r.mayContinue(previous) && (silence <= timeline.MaxBreak || len(r.target.Spans()) > 0 || handedOver)
}

func (f *follower) spans(run *store.Run) []timeline.Span {
	return f.cfg.Store.Timeline(f.name, run.TimelineID())
}

// startEntering gives a live run its span, as soon as its media and its index allow.
func (r *recording) startEntering(ctx context.Context, live source) {
	r.entering.Store(true)
	r.work.Go(func() {
		defer r.entering.Store(false)
		for failures := 1; r.openSpan(ctx, r.target, live) != nil; failures++ {
			if timing.Sleep(ctx, backoff.After(failures, minRetry, maxRetry)) != nil {
				return
			}
		}
	})
}

// openSpan adds and numbers the span of a run, as far as that has not been done. Without a live source it reads the recording.
func (f *follower) openSpan(ctx context.Context, run *store.Run, live source) error {
	spans := f.spans(run)
	s, ok := timeline.Last(spans, nil)
	if !ok { // the earlier runs have been deleted
		_ = run.PutSpan(timeline.First(run.TimelineID(), run.ID, SourceID(run)))
		return nil
	}
	if s.Run == run.ID && s.HLS != nil {
		return nil
	}
	previous := f.cfg.Store.Run(f.name, s.Run)
	afterTwin := previous != nil && previous.Twin() != run.Twin()
	if afterTwin && (s.Open || run.Twin() != "") {
		return errTwinOnAir
	}
	recorded, release := f.cfg.Read(run)
	defer release()
	if s.Run == run.ID {
		spans = spans[:len(spans)-1]
	} else {
		entry, from, err := f.findEntry(ctx, run, s, live.broadcast, recorded)
		if err != nil {
			return err
		}
		if afterTwin {
			run.Follow(s)
		}
		s = s.Next(run.ID, SourceID(run), entry, from)
		_ = run.PutSpan(s)
	}
	return f.number(ctx, feed.Source{Broadcast: recorded}, run, s, spans)
}

// findEntry returns the key frame at which a run follows the last span of its timeline, and its timestamp. It reads the live
// broadcast, or the recorded one if that is nil. A key frame that turns out to lie below the floor of its track is not recorded, so
// the search is then repeated.
func (f *follower) findEntry(ctx context.Context, run *store.Run, last timeline.Span, live, recorded *moq.Broadcast) (timeline.Entry, time.Duration, error) {
	for {
		takeover := f.takeover(run, last)
		takeover.Lowest = run.Provenance().Floors
		entry, from, err := splice.Entry(ctx, feed.Source{Broadcast: cmp.Or(live, recorded)}, mediaTracks(run), takeover)
		if err != nil || live == nil {
			return entry, from, err
		}
		if floor, err := awaitFloor(ctx, run, entry.Track); err != nil || entry.Group >= floor {
			return entry, from, err
		}
	}
}

// awaitFloor returns the first group of a track that is recorded, once its copy has found that; 0 = all are.
func awaitFloor(ctx context.Context, run *store.Run, track string) (uint64, error) {
	for {
		changed, p := run.Changed(), run.Provenance()
		if floor, known := p.Floors[track]; known || !mayPrecedeRecording(p) {
			return floor, nil
		}
		select {
		case <-changed:
		case <-time.After(maxAge - time.Since(time.UnixMilli(p.Resumed))):
		case <-ctx.Done():
			return 0, context.Cause(ctx)
		}
	}
}

// mayPrecedeRecording reports whether a publisher may still have groups from before its recording was switched on.
func mayPrecedeRecording(p store.Provenance) bool {
	return p.Resumed != 0 && time.Since(time.UnixMilli(p.Resumed)) < maxAge
}

// takeover describes how a run follows the last span of its timeline.
func (f *follower) takeover(run *store.Run, last timeline.Span) (t splice.Takeover) {
	if last.Source == SourceID(run) && f.ofTwin(last) { // the timestamps tell where it has to go on
		return splice.Takeover{Floor: last.To}
	}
	if own, ok := timeline.Last(run.Spans(), nil); ok {
		t.Floor = own.To
		t.LeftOut = func(err error) { f.warn("frames left out of the timeline", "", err) }
	}
	previous, now := f.cfg.Store.Run(f.name, last.Run), run.Now()
	if previous == nil {
		return t
	}
	if run.Ended() { // its last frame is read as if it arrived now
		now = run.Extent().Last
	}
	// Nothing is stored from before recording was switched on.
	ended, resumed := previous.Extent().Last, run.Provenance().Resumed
	if previous == f.lastRun { // its extent includes the cut of its last group, which comes only with the takeover
		ended = min(ended, run.Now()-time.Since(f.lastFrame).Milliseconds())
	}
	if resumed > ended || f.cameBack.UnixMilli() < ended {
		t.Since = time.Now().Add(time.Duration(max(ended, resumed)-now) * time.Millisecond)
	}
	return t
}

func (f *follower) ofTwin(s timeline.Span) bool {
	run := f.cfg.Store.Run(f.name, s.Run)
	return run != nil && run.Twin() != ""
}

// mediaTracks returns the names of the video tracks in a run's catalogs, and then those of the audio.
func mediaTracks(run *store.Run) (names []string) {
	all := catalog.Tracks(run.Catalogs())
	for _, kind := range []string{catalog.Video, catalog.Audio} {
		for _, name := range slices.Sorted(maps.Keys(all)) {
			if all[name].Kind == kind {
				names = append(names, name)
			}
		}
	}
	return names
}

// number places the HLS segments of a span after those of the earlier ones.
func (f *follower) number(ctx context.Context, recorded feed.Source, run *store.Run, s timeline.Span, earlier []timeline.Span) error {
	c, err := indexedCatalog(ctx, recorded)
	if err != nil {
		return err
	}
	heads, err := splice.Heads(ctx, recorded, c.Renditions, s, earlier)
	if err != nil {
		return err
	}
	var before timeline.Numbering
	if previous, ok := timeline.Last(earlier, func(s timeline.Span) bool { return s.HLS != nil }); ok {
		before = *previous.HLS
	}
	if wouldBreakPlaylists(run, s, heads, before) {
		return errEmptyRendition
	}
	if s.HLS, err = before.Next(s.Number, heads); err != nil {
		f.warn("HLS playlists end at this takeover", "", err)
	}
	if s.HLS.Playlist == s.Number {
		s.Edition++
	}
	_ = run.PutSpan(s)
	return nil
}

// wouldBreakPlaylists reports whether a short run has ended without a segment of a rendition that the playlists have. The numbers
// of that rendition would begin anew after it, so its playlist would lose all earlier runs for the sake of a few seconds.
func wouldBreakPlaylists(run *store.Run, s timeline.Span, heads []timeline.Head, before timeline.Numbering) bool {
	return run.MediaEnd()-s.From <= hlsindex.MaxTarget && slices.ContainsFunc(heads, func(h timeline.Head) bool {
		if _, listed := before.Ends[h.HLS.Name]; !listed || h.Record != nil {
			return false
		}
		index := run.Track(h.HLS.Track)
		if index == nil {
			return run.Ended()
		}
		return index.Ended() && index.Extent().Groups == 0
	})
}

func indexedCatalog(ctx context.Context, recorded feed.Source) (hlsindex.Catalog, error) {
	return recorded.Catalog(ctx, func(c hlsindex.Catalog) bool { return c.Indexed() || c.Ended })
}

// closeSpan closes the span of a run that has just ended. offAir says that no other run follows.
func (f *follower) closeSpan(ctx context.Context, run *store.Run, offAir bool) {
	if run.Superseded() {
		closed, _ := timeline.Last(run.Spans(), nil)
		_ = run.PutSpan(closed) // so it stays closed if the twin's run is deleted
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), closeTimeout)
	defer cancel()
	if err := f.openSpan(ctx, run, source{}); errors.Is(err, context.DeadlineExceeded) { // otherwise it has nothing new
		f.warn("run left out of the timeline", "", err)
	}
	s, ok := timeline.Last(f.spans(run), nil)
	if !ok || s.Run != run.ID && (run.Twin() != "" || f.leftToTwin(s)) {
		return
	}
	if s.Ended = offAir || s.Ended && s.Run != run.ID; s.Run == run.ID {
		if s.Open, s.To = false, run.MediaEnd(); s.HLS != nil {
			s.HLS = s.HLS.Close(f.ends(ctx, run))
		}
	}
	f.put(s)
}

// leftToTwin reports whether a span is for a twin to end. That of a run which this archive has cut off is not: the twin may never
// return.
func (f *follower) leftToTwin(s timeline.Span) bool {
	run := f.cfg.Store.Run(f.name, s.Run)
	return run != nil && run.Twin() != "" && !run.CutOff()
}

// put stores a span with its run.
func (f *follower) put(s timeline.Span) {
	if owner := f.cfg.Store.Run(f.name, s.Run); owner != nil {
		_ = owner.PutSpan(s)
	}
}

func (f *follower) ends(ctx context.Context, run *store.Run) map[string]timeline.End {
	recorded, release := f.cfg.Read(run)
	defer release()
	c, _ := indexedCatalog(ctx, feed.Source{Broadcast: recorded}) // without it, the next span begins new playlists
	return splice.Ends(ctx, feed.Source{Broadcast: recorded}, slices.Concat(c.Renditions, c.Former))
}

// unfinished reports whether a run or its span is still open. A crash can come between the two ends.
func unfinished(run *store.Run) bool {
	s, _ := timeline.Last(run.Spans(), nil)
	return !run.Ended() || s.Open
}
