package recorder

import (
	"bytes"
	"context"
	"encoding/json"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/backoff"
	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/media"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
)

// versionsSuffix makes the name of the track that has each version of a catalog. A replay has catalogs of its own under the
// plain names.
const versionsSuffix = ".recorded"

var catalogTracks = []string{media.HangCatalog, media.MSFCatalog}

func isCatalog(name string) bool {
	for _, c := range catalogTracks {
		if name == c || name == c+versionsSuffix {
			return true
		}
	}
	return false
}

// catalogNews is a version of a catalog. Without doc the track has failed, or has ended if err is nil, too.
type catalogNews struct {
	track string
	doc   json.RawMessage
	err   error
}

// readCatalog sends the versions of a catalog until its track or ctx ends.
func (r *recording) readCatalog(ctx context.Context, track string, out chan<- catalogNews) {
	send := func(news catalogNews) {
		select {
		case out <- news:
		case <-ctx.Done():
		}
	}
	var doc json.RawMessage
	for failures := 1; ctx.Err() == nil; failures++ {
		var failed error
		for f, err := range client.Frames(ctx, r.source.broadcast, moq.TrackKey{Name: track}, moq.SubscribeOptions{Priority: 255}) {
			if failed = err; err != nil {
				break
			}
			if wait := catalog.Cost(doc, f.Payload); wait > 0 && timing.Sleep(ctx, wait) != nil {
				return
			}
			next, err := catalog.Apply(track, doc, f.Index, f.Payload, catalog.MaxSize)
			if err != nil {
				r.warn("catalog not understood", track, err)
			} else if !bytes.Equal(next, doc) {
				doc = next
				send(catalogNews{track: track, doc: doc})
			}
		}
		if send(catalogNews{track: track, err: failed}); failed == nil {
			return
		}
		_ = timing.Sleep(ctx, backoff.After(failures, minRetry, maxRetry)) // the loop looks at ctx
	}
}

// with returns the catalogs after a new version of one.
func (n catalogNews) with(c store.Catalogs) store.Catalogs {
	if n.track == media.HangCatalog {
		c.Hang = n.doc
	} else {
		c.MSF = n.doc
	}
	return c
}

// versions keeps each version of a catalog as a group of a track.
type versions struct {
	w    *store.Writer
	last json.RawMessage
}

func (v *versions) add(ctx context.Context, run *store.Run, track string, doc json.RawMessage) (err error) {
	if doc == nil || bytes.Equal(doc, v.last) {
		return nil
	}
	if v.w == nil {
		if v.w, err = run.Record(track+versionsSuffix, moq.TrackInfo{Timescale: 1000}); err != nil {
			return err
		}
	}
	group, err := beginOwnGroup(ctx, v.w, moq.Frame{Timestamp: uint64(time.Now().UnixMilli()), Payload: doc})
	if err != nil {
		return err
	}
	endOwnGroup(v.w, group)
	v.last = doc
	return nil
}

// beginOwnGroup stores a frame as the first of the next group, in a track that the archive writes itself. Unless it
// fails, call endOwnGroup.
func beginOwnGroup(ctx context.Context, w *store.Writer, f moq.Frame) (group uint64, err error) {
	group, stored := w.Highest()
	if stored {
		group++
	}
	if _, _, err := w.Resume(ctx, group); err != nil {
		return 0, err
	}
	if err := w.Append(group, f); err != nil {
		w.Leave(group)
		return 0, err
	}
	return group, nil
}

func endOwnGroup(w *store.Writer, group uint64) {
	if w.Finish(group, true) != nil { // the store logs its errors
		w.Abandon(group)
	}
	w.Leave(group)
}
