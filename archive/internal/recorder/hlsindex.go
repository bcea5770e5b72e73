package recorder

import (
	"context"
	"encoding/json"
	"strings"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/archive/catalog"
	"github.com/moqmesh/moqmesh/internal/archive/store"
	"github.com/moqmesh/moqmesh/internal/backoff"
	"github.com/moqmesh/moqmesh/internal/hls/feed"
	"github.com/moqmesh/moqmesh/internal/hls/indexer"
	"github.com/moqmesh/moqmesh/internal/hlsindex"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
)

// hlsIndex is the HLS index that the archive writes for a publisher that has none. Its tracks are recorded like the publisher's, and
// the replay's catalog names them. The zero value is that of a publisher with an index.
type hlsIndex struct {
	tracks  *moq.Broadcast
	catalog atomic.Pointer[hlsindex.Catalog] // with the indexes; nil = there are none yet
	changed chan struct{}
}

// startIndex begins to write the index of the run, unless the publisher is one of ours.
func (r *recording) startIndex(ctx context.Context) {
	if catalog.Run(r.catalogs) != "" {
		return
	}
	x := &r.index
	x.tracks, x.changed = moq.NewBroadcast(r.cfg.Origin.Cache(), nil), make(chan struct{}, 1)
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
		r.index.catalog.Store(&c)
		signal(r.index.changed)
	})
	return err != nil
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

// has reports whether a track is one of the index.
func (x *hlsIndex) has(track string) bool {
	return x.tracks != nil && strings.HasSuffix(track, hlsindex.ForeignSuffix)
}

// extend returns a hang catalog whose renditions name their indexes, and adds these to the tracks that are to be recorded.
func (x *hlsIndex) extend(hang json.RawMessage, listed map[string]store.Format) json.RawMessage {
	c := x.catalog.Load()
	if c == nil {
		return hang
	}
	for _, r := range c.Renditions {
		section := catalog.Audio
		if r.Video {
			section = catalog.Video
		}
		if r.HLS != nil {
			hang, listed[r.HLS.Track] = catalog.Extend(hang, section, r.Key, "hls", r.HLS), store.Format{}
		}
	}
	return hang
}
