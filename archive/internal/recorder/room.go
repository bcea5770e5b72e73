package recorder

import (
	"context"
	"errors"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/catalog"
)

// catalogBytesPerTrack is the size of a catalog whose copies take as much memory as the recording of a track.
const catalogBytesPerTrack = 16 << 10

// errNoRoom refuses or ends a recording of the account that has the most tracks.
var errNoRoom = errors.New("the archive has as many tracks as it can, and this account has its share")

// reserve fits the recording's share of Config.MaxTracks to its catalogs, and to the tracks that it has or is about to start.
// A broadcast is recorded whole or not at all.
func (r *recording) reserve() bool {
	tracks := min(max(len(r.tracks), len(catalog.Tracks(r.catalogs)), len(r.cfg.Tracks)), maxTracks)
	need := int64(tracks + len(catalogTracks) + (len(r.catalogs.Hang)+len(r.catalogs.MSF))/catalogBytesPerTrack)
	more := need - r.reserved
	r.reserved = need
	if r.target == nil {
		return r.room.Take(more)
	}
	return r.room.Grow(more)
}

// setRefused notes whether the broadcast is waiting for room.
func (f *follower) setRefused(refused bool) {
	if refused && !f.lacksRoom {
		f.withoutRoom.Add(1)
	} else if !refused && f.lacksRoom {
		f.withoutRoom.Add(-1)
	}
	f.lacksRoom = refused
}

// giveWay ends the run of a broadcast for which there is no room. It continues when there is.
func (f *follower) giveWay(ctx context.Context) {
	f.setRefused(true)
	f.endRuns(ctx, nil)
	if skipped, ok := f.repeats.Allow(time.Now(), errNoRoom.Error(), ""); ok {
		f.log.Warn("too many tracks to record", "cure", "give the archive more memory, or share the names among several", "repeats", skipped)
	}
}
