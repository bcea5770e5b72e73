package recorder

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/catalog"
	"github.com/moqmesh/moqmesh/archive/internal/reindex"
	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/backoff"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/indexer"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
)

// indexTimeout is how long a recording whose media is complete waits for its HLS index.
const indexTimeout = 2 * time.Second

// rebuildTimeout bounds the reading of a run that lacks its index. The next run waits, while its publisher keeps [Patience] of media.
const rebuildTimeout = Patience / 2

// isIndex reports whether a track is an HLS index, the publisher's or the archive's.
func isIndex(track string) bool { return strings.HasSuffix(track, hlsindex.Suffix) }

// hlsIndex is the HLS index that the archive writes for a publisher that has none. Its tracks are recorded like the publisher's, and
// the replay's catalog names them. The zero value is that of a publisher with an index.
type hlsIndex struct {
	tracks  *moq.Broadcast
	catalog atomic.Pointer[hlsindex.Catalog] // with the indexes; nil = there are none yet
	changed chan struct{}
	stopped chan struct{} // is signalled when the indexer has ended or failed
}

// startIndex begins to write the index of the run, unless the publisher is one of ours.
func (r *recording) startIndex(ctx context.Context) {
	if catalog.Run(r.catalogs) != "" {
		return
	}
	x := &r.index
	x.tracks, x.changed = moq.NewBroadcast(r.cfg.Origin.Cache(), nil), make(chan struct{}, 1)
	x.stopped = make(chan struct{}, 1)
	r.work.Go(func() {
		defer x.tracks.Close(moq.ErrClosed)
		for failures := 1; ctx.Err() == nil && r.writeIndex(ctx); failures++ {
			_ = timing.Sleep(ctx, backoff.After(failures, time.Second, maxRetry)) // the store takes the last records meanwhile
		}
		<-ctx.Done()
	})
}

// writeIndex continues the index where the run has it, so that no URL of HLS changes its bytes. It reports whether to try again.
func (r *recording) writeIndex(ctx context.Context) (again bool) {
	author := hlsindex.NewAuthor(r.index.tracks, hlsindex.Options{Foreign: true, BadTime: func(track string, err error) {
		r.warn("bad timestamps for HLS", track, err)
	}})
	for _, t := range r.target.Tracks() {
		if err := resumeIndex(ctx, author, t); err != nil {
			author.Abort(err)
			r.warn("HLS index not continued", t.Name, err)
			return true
		}
	}
	err := indexer.Run(ctx, feed.Source{Broadcast: r.source.broadcast}, author, func(c hlsindex.Catalog) {
		for _, err := range c.Skipped {
			r.warn("track left out of HLS", "", err)
		}
		r.index.update(c)
		signal(r.index.changed)
	})
	signal(r.index.stopped)
	return err != nil
}

// awaitIndex completes the HLS index of a run whose media has ended. If the run was too short to show its key frame interval, the
// index is named only at that end, so its tracks have yet to be copied.
func (r *recording) awaitIndex(ctx context.Context) {
	if !r.storing() || len(mediaTracks(r.target)) == 0 {
		return
	}
	timeout := time.After(indexTimeout)
	var indexing <-chan struct{} // nil = the index is the publisher's, or has been named
	if !slices.ContainsFunc(slices.Collect(maps.Keys(r.tracks)), r.index.has) {
		indexing = r.index.stopped
	}
	for indexing != nil || r.copiesIndex() {
		select {
		case <-indexing:
			indexing = nil
			r.applyCatalogs(ctx)
		case result := <-r.resultc:
			if r.settle(ctx, result) != nil { // the track is another publisher's
				return
			}
		case <-timeout:
			return
		case <-ctx.Done():
			return
		}
	}
}

// completeIndex rebuilds what a run that is about to end lacks of its HLS index.
func (f *follower) completeIndex(ctx context.Context, run *store.Run) {
	if run.Twin() != "" || run.Ended() || run.Deleted() {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), rebuildTimeout)
	defer cancel()
	recorded, release := f.cfg.Read(run)
	defer release()
	listed, err := feed.Source{Broadcast: recorded}.Catalog(ctx, func(hlsindex.Catalog) bool { return true })
	rebuilt := false
	if err == nil {
		rebuilt, err = reindex.Missing(ctx, run, listed, f.cfg.Origin.Cache())
	}
	if err != nil {
		f.warn("HLS index not rebuilt", "", err)
	} else if rebuilt {
		f.log.Info("HLS index rebuilt from the media", "run", run.ID)
	}
}

// copiesIndex reports whether the copy of an HLS index is under way.
func (r *recording) copiesIndex() bool {
	for name, t := range r.tracks {
		if t.stop != nil && isIndex(name) {
			return true
		}
	}
	return false
}

func resumeIndex(ctx context.Context, author *hlsindex.Author, t *store.Track) error {
	group, ok := t.Highest()
	if !ok || !strings.HasSuffix(t.Name, hlsindex.ForeignSuffix) {
		return nil
	}
	var frames [][]byte
	for f, err := range t.Stored(ctx, group) {
		if err != nil {
			return err
		}
		frames = append(frames, f.Payload)
	}
	return author.Resume(group, frames)
}

// update takes the indexer's catalog. A rendition stays until another track fills it: publishers take their tracks out of the
// catalog as they leave, and the recording still needs them.
func (x *hlsIndex) update(c hlsindex.Catalog) {
	var all []hlsindex.Rendition
	if before := x.catalog.Load(); before != nil {
		all = slices.Clone(before.Renditions)
	}
	for _, r := range c.Renditions {
		if r.HLS == nil {
			continue
		}
		all = slices.DeleteFunc(all, func(o hlsindex.Rendition) bool { return o.Name == r.Name && o.HLS.Name != r.HLS.Name })
		if i := slices.IndexFunc(all, func(o hlsindex.Rendition) bool { return o.HLS.Name == r.HLS.Name }); i >= 0 {
			all[i] = r
		} else {
			all = append(all, r)
		}
	}
	c.Renditions = all
	x.catalog.Store(&c)
}

// has reports whether a track is one of the index.
func (x *hlsIndex) has(track string) bool {
	return x.tracks != nil && strings.HasSuffix(track, hlsindex.ForeignSuffix)
}

// extend returns a hang catalog whose renditions name their indexes, and adds these to the tracks that are to be recorded.
func (x *hlsIndex) extend(hang json.RawMessage, listed map[string]store.Format) json.RawMessage {
	c := x.catalog.Load()
	if c == nil || len(c.Renditions) == 0 {
		return hang
	}
	var described []hlsindex.Described
	native := !slices.ContainsFunc(c.Renditions, func(r hlsindex.Rendition) bool { return !r.Native || r.Skew != 0 })
	for _, r := range c.Renditions {
		section := catalog.Audio
		if r.Video {
			section = catalog.Video
		}
		if listed[r.HLS.Track] = (store.Format{}); r.Native {
			hang = catalog.Extend(hang, section, r.Key, "hls", r.HLS)
		}
		if !native {
			described = append(described, r.Describe())
		}
	}
	return catalog.WithSection(hang, hlsindex.DescribedSection, described)
}
