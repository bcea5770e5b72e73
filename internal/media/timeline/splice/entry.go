// Package splice finds where the spans of a timeline begin and end in the media of their runs. The archive and the HLS server
// both use it, so a takeover looks the same with and without a recording.
package splice

import (
	"context"
	"errors"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
	"github.com/moqmesh/moqmesh/internal/ordered"
	"github.com/moqmesh/moqmesh/moq"
)

const (
	// edgeWait is how long a track is read to learn its newest timestamp.
	edgeWait = 250 * time.Millisecond
	// trackTimeout is how long a track may take to bring a key frame before the next track is tried.
	trackTimeout = hlsindex.MaxTarget + 3*time.Second
	// searchTimeout bounds the search through earlier groups.
	searchTimeout = 3 * time.Second
)

var (
	errNoMedia  = errors.New("the run has brought no new media")
	errMidGroup = errors.New("a publisher has returned before its next key frame, and continues there")
)

// Takeover describes how a run has come on the air.
type Takeover struct {
	// Since is when the last frame of the previous run arrived. It is zero for a publisher that started after that, whose media
	// is all new.
	Since time.Time
	// Floor is the timestamp up to which an earlier span has this run already.
	Floor time.Duration
	// Lowest is the first group that is recorded of each track, if recording began in the middle of the run.
	Lowest map[string]uint64
	// LeftOut is called if frames that were on the air are skipped because their key frame is below the floor; nil = nobody listens.
	LeftOut func(error)
}

// Entry returns the key frame at which a span begins, and its timestamp: the last one that is not later than the end of the
// previous span, so that nothing of the show is lost. It waits for a later one if that is below the floor. It decides by the
// first of the tracks that has frames.
func Entry(ctx context.Context, source feed.Source, tracks []string, t Takeover) (e timeline.Entry, from time.Duration, err error) {
	err = errNoMedia
	for _, name := range tracks {
		var key keyFrame
		if key, err = entryOf(ctx, source, name, t); err == nil || ctx.Err() != nil {
			return timeline.Entry{Track: name, Group: key.group}, key.time, err
		}
	}
	return e, 0, err
}

type keyFrame struct {
	group uint64
	time  time.Duration
}

func entryOf(ctx context.Context, source feed.Source, name string, t Takeover) (key keyFrame, err error) {
	ctx, cancel := context.WithTimeout(ctx, trackTimeout)
	defer cancel()
	sub, err := source.Broadcast.Subscribe(moq.TrackKey{Suffix: source.Suffix, Name: name}, moq.SubscribeOptions{MaxAge: trackTimeout, Start: moq.Start{NoEarlier: true}}, nil)
	if err != nil {
		return key, err
	}
	defer sub.Close()
	info, err := sub.Track().Info(ctx)
	if err != nil {
		return key, err
	}
	key, zero, err := edge(ctx, sub, info, t.Floor, t.Lowest[name])
	if err != nil {
		return key, err
	}
	ctx, cancel = context.WithTimeout(ctx, searchTimeout)
	defer cancel()
	for key.group > t.Lowest[name] && zero.Add(key.time).After(t.Since) {
		earlier, ok := fetchKeyFrame(ctx, sub.Track(), info, ordered.Before(sub.Track(), key.group))
		if ok && earlier.time < t.Floor && t.LeftOut != nil && !t.Since.IsZero() {
			t.LeftOut(errMidGroup)
		}
		if !ok || earlier.time < t.Floor || earlier.time >= key.time {
			break
		}
		key = earlier
	}
	return key, nil
}

// edge returns the newest key frame from floor and from the lowest group on, and the time at which the timestamp 0 would have arrived.
func edge(ctx context.Context, sub *moq.Subscription, info moq.TrackInfo, floor time.Duration, lowest uint64) (key keyFrame, zero time.Time, err error) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	enough := time.AfterFunc(trackTimeout, stop)
	defer enough.Stop()
	for {
		g, ok, err := sub.NextGroup(ctx)
		if !ok && zero.IsZero() {
			return key, zero, errors.Join(errNoMedia, err)
		} else if !ok {
			return key, zero, nil
		}
		f, ok, _ := g.ReadFrame(ctx) // the next group will do as well
		if !ok || g.First() > 0 || timeOf(f, info) < floor || g.Sequence() < max(key.group, lowest) {
			continue
		}
		if key = (keyFrame{g.Sequence(), timeOf(f, info)}); zero.IsZero() {
			enough.Reset(edgeWait)
		}
		for ; ok; f, ok, _ = g.ReadFrame(ctx) {
			if z := time.Now().Add(-timeOf(f, info)); zero.IsZero() || z.Before(zero) { // by the frame that was delayed least
				zero = z
			}
		}
	}
}

func fetchKeyFrame(ctx context.Context, track *moq.Track, info moq.TrackInfo, group uint64) (key keyFrame, ok bool) {
	g, err := track.Fetch(ctx, group, 0, info.Priority)
	if err != nil {
		return key, false
	}
	defer g.Close()
	f, ok, _ := g.ReadFrame(ctx)
	return keyFrame{group, timeOf(f, info)}, ok
}

func timeOf(f moq.Frame, info moq.TrackInfo) time.Duration {
	return timeline.Time(f.Timestamp, info.Timescale)
}
