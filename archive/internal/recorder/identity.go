package recorder

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/catalog"
	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/moq"
)

// proofTimeout is how long a publisher has to show that it is the one of a run.
const proofTimeout = 3 * time.Second

// errRenumbered means that a track is not the one that the run has under its name.
var errRenumbered = errors.New("a track has begun anew")

// identify returns the id of the run that the source belongs to. Our publishers name it in their catalogs. Any other continues
// the newest run only if it still has a group of that: group numbers begin anew with each publisher, and a run must not mix two.
func (r *recording) identify(ctx context.Context) string {
	if id := catalog.Run(r.catalogs); id != "" {
		return id
	}
	last := r.cfg.Store.Run(r.name, "")
	if last == nil || last.Twin() != "" || r.renumbered || !r.mayContinue(last) || last.Publisher() != r.source.publisher && last.Publisher() != 0 && r.source.publisher != 0 {
		return replay.NewRun(time.Now())
	}
	ctx, cancel := context.WithTimeout(ctx, proofTimeout)
	defer cancel()
	tracks := slices.DeleteFunc(last.Tracks(), func(t *store.Track) bool { return isCatalog(t.Name) })
	// Each start of a publisher can begin a data track in the same way, so that proves nothing.
	if !catalog.OnlyData(catalog.Tracks(last.Catalogs())) {
		tracks = slices.DeleteFunc(tracks, func(t *store.Track) bool { return catalog.IsData(t.Format()) })
	}
	slices.SortFunc(tracks, func(a, b *store.Track) int { return int(b.Extent().Last - a.Extent().Last) })
	for _, t := range tracks {
		if stillHas(ctx, r.source.broadcast, t) {
			return last.ID
		}
	}
	return replay.NewRun(time.Now())
}

// stillHas reports whether the publisher's track has the highest group of a recorded one, with the same first frame.
func stillHas(ctx context.Context, b *moq.Broadcast, recorded *store.Track) bool {
	group, ok := recorded.Highest()
	if !ok {
		return false
	}
	track, err := b.Hold(moq.TrackKey{Name: recorded.Name})
	if err != nil {
		return false
	}
	defer track.Drop()
	if _, err := track.Info(ctx); err != nil {
		return false
	}
	fetched, err := track.Fetch(ctx, group, 0, healPriority)
	if err != nil {
		return false
	}
	defer fetched.Close()
	theirs, ok, _ := fetched.ReadFrame(ctx)
	for ours, err := range recorded.Stored(ctx, group) {
		return ok && err == nil && ours.Timestamp == theirs.Timestamp && bytes.Equal(ours.Payload, theirs.Payload)
	}
	return false
}
