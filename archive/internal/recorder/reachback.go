package recorder

import (
	"context"
	"sort"
	"time"

	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
)

const (
	// reachTimeout bounds the search for the first group that may be recorded.
	reachTimeout = 5 * time.Second
	// maxReach is how many groups it looks back: two minutes of audio whose every packet is one.
	maxReach = 1 << 13
)

// firstGroupSince returns the first group up to newest that a track of audio or video has begun since a time. It tells the age of
// a group by how far its timestamp is behind that of a frame that is just arriving, so the publisher's clock does not matter. A
// group of which it cannot tell counts as older.
func firstGroupSince(ctx context.Context, track *moq.Track, newest uint64, since time.Time) uint64 {
	ctx, cancel := context.WithTimeout(ctx, reachTimeout)
	defer cancel()
	info, err := track.Info(ctx)
	if err != nil || info.Timescale == 0 || newest == 0 {
		return newest
	}
	edge, ok := liveEdge(ctx, track)
	elapsed := time.Since(since)
	limit, known := timestampOf(ctx, track, newest, 0)
	if !ok || !known {
		return newest
	}
	isOlder := func(start uint64, ok bool) bool {
		// Where the protocol has no timestamps, a group that is fetched gets that of its arrival.
		return !ok || start >= limit || start > edge || float64(edge-start)/float64(info.Timescale) > elapsed.Seconds()
	}
	below, earlier := func(back int) uint64 { return newest - 1 - uint64(back) }, int(min(newest, maxReach))
	var start uint64
	numbered := !track.HasUnused()
	if numbered {
		start, numbered = timestampOf(ctx, track, newest-1, 0)
	}
	if !numbered {
		groups, release := sentBefore(ctx, track, newest, elapsed)
		defer release()
		below, earlier = func(back int) uint64 { return groups[len(groups)-1-back] }, len(groups)
	} else if isOlder(start, true) { // as is usual
		return newest
	}
	newer := sort.Search(earlier, func(back int) bool { return isOlder(timestampOf(ctx, track, below(back), 0)) })
	if newer == 0 {
		return newest
	}
	return below(newer - 1)
}

// sentBefore returns the groups below one that a subscription with a maximum age brings at first, in ascending order. Nothing else
// tells their numbers if the publisher leaves some out. They stay in the cache until release is called.
func sentBefore(ctx context.Context, track *moq.Track, group uint64, age time.Duration) (groups []uint64, release func()) {
	wanted := moq.SubscribeOptions{MaxAge: min(age, maxAge), Start: moq.Start{Kind: moq.StartFresh}, Relayed: true}
	sub, err := track.Broadcast().Subscribe(track.Key(), wanted, nil)
	if err != nil {
		return nil, func() {}
	}
	for had := -1; len(groups) > had && timing.Sleep(ctx, edgeWait) == nil; {
		had, groups = len(groups), track.Sequences(0, group-1)
	}
	return groups, sub.Close
}

// liveEdge returns the timestamp of the next frame that arrives; ok is false if the track is silent.
func liveEdge(ctx context.Context, track *moq.Track) (timestamp uint64, ok bool) {
	const step = 20 * time.Millisecond
	oldGroup, oldFrame, _ := track.Largest()
	for waited := time.Duration(0); waited < silentWait && timing.Sleep(ctx, step) == nil; waited += step {
		if group, frame, ok := track.Largest(); ok && (group != oldGroup || frame != oldFrame) {
			return timestampOf(ctx, track, group, uint64(frame))
		}
	}
	return 0, false
}

func timestampOf(ctx context.Context, track *moq.Track, group, frame uint64) (timestamp uint64, ok bool) {
	fetched, err := track.Fetch(ctx, group, frame, healPriority)
	if err != nil {
		return 0, false
	}
	defer fetched.Close()
	f, ok, _ := fetched.ReadFrame(ctx)
	return f.Timestamp, ok
}
