package replays

import (
	"bytes"
	"context"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/catalog"
	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
	"github.com/moqmesh/moqmesh/media"
	"github.com/moqmesh/moqmesh/moq"
)

// feedCatalog writes a replay's catalog. That of MSF is repeated each second, as media.Writer does for Shaka Player.
func (s *source) feedCatalog(ctx context.Context, w *moq.TrackWriter) error {
	var state catalog.Replay
	msf := w.Key().Name == media.MSFCatalog
	return s.feedVersions(ctx, w, time.Second, msf, func() ([]byte, error) {
		if state = s.describe(ctx, state); msf {
			return state.MSF(), nil
		}
		return state.Hang(), nil
	})
}

// feedSpans returns the feed of the timeline that the run belongs to, or of one of its pages; nil = of the newest spans.
func (s *source) feedSpans(page *timeline.Page) feed {
	const period = 10 * time.Second // for runs that are deleted, which readers notice anyway
	return func(ctx context.Context, w *moq.TrackWriter) error {
		return s.feedVersions(ctx, w, period, false, func() ([]byte, error) {
			t := timeline.Timeline{ID: s.run.TimelineID(), Newest: s.run.ID}
			if newest := s.store.Run(s.run.Broadcast, ""); page == nil && newest != nil && !s.withheld(newest) {
				t.Newest = newest.ID
			}
			t.Spans = slices.DeleteFunc(s.store.Timeline(s.run.Broadcast, t.ID), func(span timeline.Span) bool {
				if page != nil && !page.Has(span) {
					return true
				}
				run := s.store.Run(s.run.Broadcast, span.Run)
				return run == nil || s.withheld(run)
			})
			return t.Encode(s.run.ID)
		})
	}
}

// feedVersions writes a group for each version of a document about the run. It looks when the run changes, and once a period.
// With repeat, it writes each time.
func (s *source) feedVersions(ctx context.Context, w *moq.TrackWriter, period time.Duration, repeat bool, current func() ([]byte, error)) error {
	tick := time.NewTicker(period)
	defer tick.Stop()
	var written []byte
	for {
		changed := s.run.Changed()
		doc, err := current()
		if err == nil && (repeat || !bytes.Equal(doc, written)) {
			written, err = doc, w.WriteGroup(s.number(w.Key().Name), moq.Frame{Payload: doc})
		}
		if err != nil {
			return err
		}
		select {
		case <-changed:
		case <-tick.C:
		case <-ctx.Done():
			return nil
		}
	}
}

// describe returns what the catalogs say about a run, given what they said before.
func (s *source) describe(ctx context.Context, before catalog.Replay) catalog.Replay {
	run := s.run
	now := catalog.Replay{Run: run.ID, Ended: run.Ended(), Catalogs: run.Catalogs(), Tracks: make(map[string]catalog.Track)}
	now.Data = make(map[string]store.Format)
	for _, t := range run.Tracks() {
		ended, format, e := t.Ended(), t.Format(), t.Extent()
		if catalog.IsData(format) && e.Groups > 0 {
			now.Data[t.Name] = format
		}
		now.HasAAC = now.HasAAC || e.Groups > 0 && isAAC(t.Name)
		if format.Kind == "" || e.Groups == 0 {
			continue
		}
		track := catalog.Track{Format: format, Start: s.start(ctx, t), End: t.Time(e.MaxTime), Ended: ended}
		if old, ok := before.Tracks[t.Name]; ok && !outdated(old.Start, track.Start, track.End) {
			track.Start = old.Start
		}
		track.Earlier = s.earlierFormats(ctx, t, track.Start)
		now.Tracks[t.Name] = track
	}
	return now
}

// outdated reports whether viewers who know of one start of a track are to be told the true one. While retention deletes, that is
// after each hundredth of the track: a timeline has to be sent whole then, and some players restart their audio with each catalog.
func outdated(told, start, end time.Duration) bool {
	return start < told || start-told > (end-start)/100
}
