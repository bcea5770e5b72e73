// Package upstream reads from the relays for the HLS server: which broadcasts and recordings they announce, their
// catalogs and timelines, and the frames of a segment. It keeps no playlist.
package upstream

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/moq"
)

const (
	// StartTimeout is how long a request waits for the first segments of a broadcast that has just begun.
	StartTimeout = 3 * hlsindex.MaxTarget
	// ReturnTimeout is how long a broadcast may be gone, as during a change of relays or a restart, before live
	// playlists end and requests for a recording fail. By then players have the last parts: hls.js 1.7 loads no further
	// part once it has seen EXT-X-ENDLIST.
	ReturnTimeout = 10 * time.Second
	// ReannounceTime is how long the announcement of a recording may be missing while it is replaced. A run that goes
	// on after its end gets a new one, which relays may pass on as an end and a start.
	ReannounceTime = 500 * time.Millisecond
	// RetryPeriod is the time between two attempts to find or read something.
	RetryPeriod = 250 * time.Millisecond
)

// everything sees replays as well.
var everything = moq.Reader{Hidden: true}

// Relays is the server's view of its relays.
type Relays struct {
	Origin *moq.Origin
	Ready  func() error // returns nil while a relay is connected
}

// LookUp finds an announced broadcast.
func (r Relays) LookUp(path string) (feed.Source, error) {
	b, suffix, err := r.Origin.Find(path, everything)
	if err == nil {
		return feed.Source{Broadcast: b, Suffix: suffix}, nil
	}
	if err := r.Ready(); err != nil {
		return feed.Source{}, fmt.Errorf("%w: %w", message.ErrNoRelay, err)
	}
	return feed.Source{}, message.ErrNotFound
}

// Appears waits until a path is announced, and reports whether that has happened before ctx ended.
func (r Relays) Appears(ctx context.Context, path string) bool {
	return r.Origin.Appears(ctx, path, everything)
}

// AnnouncedRuns yields the ids of the runs of a broadcast that an archive announces, the last to have started first.
func (r Relays) AnnouncedRuns(broadcast string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for _, path := range slices.Backward(r.Origin.Paths(replay.Prefix(broadcast), everything)) {
			if name, run, ok := replay.Split(path); ok && name == broadcast && !yield(run) {
				return
			}
		}
	}
}

// NewestRun returns the first of AnnouncedRuns; "" = none.
func (r Relays) NewestRun(broadcast string) string {
	for id := range r.AnnouncedRuns(broadcast) {
		return id
	}
	return ""
}

// ReplayOf returns where the run of a publisher is recorded. An archive adds a suffix to its ID after a deletion.
func (r Relays) ReplayOf(broadcast, id string) string {
	for run := range r.AnnouncedRuns(broadcast) {
		if strings.HasPrefix(run, id+"_") {
			return replay.Path(broadcast, run)
		}
	}
	return replay.Path(broadcast, id)
}

// FollowTimeline calls take with each version of a replay's timeline. It returns as [feed.Source.Follow] does.
func FollowTimeline(ctx context.Context, recorded feed.Source, take func(t timeline.Timeline, size int) error) error {
	return recorded.Follow(ctx, timeline.Track, func(_ uint64, _ int, frame []byte) error {
		t, err := timeline.Parse(frame)
		if err != nil {
			return err
		}
		return take(t, len(frame))
	})
}

// PlaylistSpans returns the spans that are in the same playlists as one of them.
func PlaylistSpans(spans []timeline.Span, of timeline.Span) []timeline.Span {
	return slices.DeleteFunc(slices.Clone(spans), func(s timeline.Span) bool {
		return s.HLS == nil || s.HLS.Playlist != of.HLS.Playlist
	})
}
