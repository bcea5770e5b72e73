package presentation

import (
	"context"
	"math"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
)

// Embedder is a type that embeds a *Rendition.
type Embedder interface{ common() *Rendition }

func (x *Rendition) common() *Rendition { return x }

// Renditions are those of one presentation, whose mutex guards the list.
type Renditions[R Embedder] []R

// Find returns the rendition with a name in URLs; the zero value = there is none.
func (all Renditions[R]) Find(name string) (none R) {
	for _, x := range all {
		if x.common().Field.Name == name {
			return x
		}
	}
	return none
}

// Ready returns the renditions whose playlists have a segment.
func (all Renditions[R]) Ready() Renditions[R] {
	return slices.DeleteFunc(slices.Clone(all), func(x R) bool { return !x.common().ReadyLocked() })
}

// Drained reports whether there are renditions, and all have listed their indexes to the end.
func (all Renditions[R]) Drained() bool {
	return len(all) > 0 && !slices.ContainsFunc(all, func(x R) bool { return !x.common().Drained })
}

// Update takes the entries of a catalog, and calls create for each rendition that is new. first says that the catalog
// is the first from its source.
func (all *Renditions[R]) Update(entries []hlsindex.Rendition, first bool, create func(hlsindex.Field) R) {
	for _, entry := range entries {
		if entry.HLS == nil {
			continue
		}
		i := slices.IndexFunc(*all, func(x R) bool { return x.common().Field.Name == entry.HLS.Name })
		if i < 0 && len(*all) == hlsindex.MaxRenditions {
			continue
		}
		if i < 0 {
			i = len(*all)
			*all = append(*all, create(*entry.HLS))
		}
		x := (*all)[i].common()
		x.Entry = entry
		if first {
			x.Field = *entry.HLS
		}
	}
}

// ReviewLocked is called when a playlist of b has changed. b is settled once all renditions are ready. A track that is
// in the catalog may never bring a frame, so the others wait for it only two target durations.
func (all Renditions[R]) ReviewLocked(b *Base) {
	defer b.ChangeLocked()
	ready := slices.IndexFunc(all, func(x R) bool { return x.common().ReadyLocked() })
	if b.settled || ready < 0 {
		return
	}
	b.settled = !slices.ContainsFunc(all, func(x R) bool { return !x.common().ReadyLocked() && !x.common().Drained })
	if !b.settled && b.settleTimer == nil {
		b.settleTimer = time.AfterFunc(2*all[ready].common().Field.Target(), func() {
			b.Mu.Lock()
			defer b.Mu.Unlock()
			b.settled = true
			b.Changed.Open()
		})
	}
}

// Await returns a rendition of b once its playlist has a segment. It is called without the lock.
func (all *Renditions[R]) Await(ctx context.Context, b *Base, name string) (found R, err error) {
	known := false
	err = b.Await(ctx, func() bool {
		i := slices.IndexFunc(*all, func(x R) bool { return x.common().Field.Name == name })
		if known = i >= 0; known {
			found = (*all)[i]
		}
		return b.settled && (!known || found.common().ReadyLocked())
	})
	if err == nil && !known {
		err = message.ErrNotFound
	}
	return found, err
}

// Reports returns what the playlist of a rendition says about the others.
func (all Renditions[R]) Reports(except *Rendition) (reports []playlist.Report) {
	for _, each := range all {
		if x := each.common(); x != except && x.ReadyLocked() {
			reports = append(reports, x.Media.Report(x.Field.Name))
		}
	}
	return reports
}

// Lead returns the rendition by which events are dated, and the date at which the earliest playlist begins. ok is
// false if no playlist has a segment.
func (all Renditions[R]) Lead() (lead R, start int64, ok bool) {
	start = math.MaxInt64
	for _, each := range all {
		x := each.common()
		if !x.ReadyLocked() {
			continue
		}
		start = min(start, x.Media.Segments[0].Date)
		if !ok || playlist.Compare(x.Entry, lead.common().Entry) < 0 {
			lead, ok = each, true
		}
	}
	return lead, start, ok
}
