package recorder

import (
	"context"
	"strings"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/catalog"
	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/internal/transcoded"
	"github.com/moqmesh/moqmesh/moq"
)

// This file records a transcoder's AAC beside audio that most players cannot decode, since a recording cannot be transcoded later.

// lastAACTime is how long after its source's end a transcoder may still send the last frames.
const lastAACTime = time.Second

// isAAC reports whether a track has the name under which the archive keeps a transcoder's AAC.
func isAAC(track string) bool { return strings.HasSuffix(track, transcoded.RecordedSuffix) }

// aacCopy is the copy of one encoding.
type aacCopy struct {
	from  *moq.Broadcast
	track string
	stop  func() // waits for it
}

// startAAC begins to follow the transcoder once the catalogs list such audio.
func (r *recording) startAAC(ctx context.Context, listed map[string]store.Format) {
	for name, format := range listed {
		if !r.wantsAAC && needsAAC(name, format) {
			r.wantsAAC = true
			run, publisher := r.target, catalog.Run(r.catalogs)
			r.work.Go(func() { r.recordAAC(ctx, run, publisher) })
		}
	}
}

func needsAAC(name string, format store.Format) bool {
	return format.Kind == catalog.Audio && transcoded.Required(catalog.Rendition(name, format).Codec)
}

// awaitLastAAC keeps a recording open for the AAC of its last frames.
func (r *recording) awaitLastAAC(ctx context.Context) {
	if r.wantsAAC {
		_ = timing.Sleep(ctx, lastAACTime) // the recording is complete either way
	}
}

// recordAAC copies what transcoders offer for a run until ctx ends. A track that leaves the offer may still bring its last frames,
// so only its successor stops it.
func (r *recording) recordAAC(ctx context.Context, run *store.Run, publisher string) {
	copies := make(map[string]aacCopy) // by the source's track
	feed.Offers(ctx, r.cfg.Origin, r.name, func(o feed.Offer) {
		listed := catalog.Tracks(run.Catalogs())
		for _, t := range o.Tracks {
			source := t.Transcoded.From
			old, begun := copies[source]
			if t.Transcoded.Run != publisher || !needsAAC(source, listed[source]) || old.from == o.Broadcast && old.track == t.Name {
				continue
			}
			if begun {
				old.stop()
			}
			copying, cancel := context.WithCancel(ctx)
			var work sync.WaitGroup
			work.Go(func() { r.copyAAC(copying, run, o.Broadcast, t.Name, source) })
			copies[source] = aacCopy{o.Broadcast, t.Name, func() { cancel(); work.Wait() }}
		}
	})
	for _, c := range copies {
		c.stop()
	}
}

// copyAAC stores one encoding, which has the group numbers of its source. What no transcoder has encoded does not count as lost.
func (r *recording) copyAAC(ctx context.Context, run *store.Run, from *moq.Broadcast, track, source string) {
	for ctx.Err() == nil {
		floor, err := awaitFloor(ctx, run, source)
		if err == nil {
			c := trackCopy{
				broadcast: from, run: run, limit: r.limit, name: source + transcoded.RecordedSuffix, sourceName: track,
				heard: func() {}, generated: true, returned: true, floor: floor,
			}
			err = c.copy(ctx)
		}
		if err == nil || from.Err() != nil {
			return
		}
		_ = timing.Sleep(ctx, time.Second) // the loop looks at ctx
	}
}
