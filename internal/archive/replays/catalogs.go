package replays

import (
	"bytes"
	"context"
	"time"

	"github.com/moqmesh/moqmesh/internal/archive/catalog"
	"github.com/moqmesh/moqmesh/internal/archive/store"
	"github.com/moqmesh/moqmesh/media"
	"github.com/moqmesh/moqmesh/moq"
)

// feedCatalog writes a group for each version of a replay's catalog. That of MSF is repeated each second, as media.Writer does
// for Shaka Player.
func (s *source) feedCatalog(ctx context.Context, w *moq.TrackWriter) error {
	name := w.Key().Name
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	var (
		state   catalog.Replay
		written []byte
	)
	for {
		changed := s.run.Changed()
		state = describe(s.run, state)
		doc := state.Hang()
		if name == media.MSFCatalog {
			doc = state.MSF()
		}
		if name == media.MSFCatalog || !bytes.Equal(doc, written) {
			if err := w.WriteGroup(s.number(name), moq.Frame{Payload: doc}); err != nil {
				return err
			}
			written = doc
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
func describe(run *store.Run, before catalog.Replay) catalog.Replay {
	now := catalog.Replay{Run: run.ID, Ended: run.Ended(), Catalogs: run.Catalogs(), Tracks: make(map[string]catalog.Track)}
	for _, t := range run.Tracks() {
		ended, format, e := t.Ended(), t.Format(), t.Extent()
		if format.Kind == "" || e.Groups == 0 {
			continue
		}
		track := catalog.Track{Format: format, Start: t.Time(e.MinTime), End: t.Time(e.MaxTime), Ended: ended}
		if old, ok := before.Tracks[t.Name]; ok && !outdated(old.Start, track.Start, track.End) {
			track.Start = old.Start
		}
		now.Tracks[t.Name] = track
	}
	return now
}

// outdated reports whether viewers who know of one start of a track are to be told the true one. While retention deletes, that is
// after each hundredth of the track: a timeline has to be sent whole then, and some players restart their audio with each catalog.
func outdated(told, start, end time.Duration) bool {
	return start < told || start-told > (end-start)/100
}
