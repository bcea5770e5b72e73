package live

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/hls/internal/presentation"
	"github.com/moqmesh/moqmesh/hls/internal/upstream"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
)

const (
	// archiveTimeout replaces upstream.ReturnTimeout while only the archive is gone that writes the index. It can
	// continue for as long.
	archiveTimeout = 30 * time.Second
	// restartGap is how long a name must be off the air for its next publisher to count as started since, not as a
	// standby.
	restartGap = time.Second
)

// errReplaced is why playlists end that the next publisher cannot continue.
var errReplaced = errors.New("another publisher has the broadcast")

// Serve keeps the playlists up to date until the stream has ended or is stopped.
func (st *Stream) Serve() {
	ctx, stop := context.WithCancel(st.Ctx)
	defer stop()
	st.Host.Working.Go(func() { feed.Offers(ctx, st.Host.Origin, st.Broadcast, st.setOffer) })
	var lost time.Time
	var followed, finished *moq.Broadcast // the last of each; one that has finished may still be announced
	for {
		from, err := st.findSources(ctx, finished)
		if err == nil {
			began := time.Now()
			if err = st.follow(ctx, from); err == nil && from.author != archiveIndexes {
				finished = from.Announced
			}
			if time.Since(began) > upstream.ReturnTimeout || from.Announced != followed {
				lost, followed = time.Time{}, from.Announced
			}
		} else if errors.Is(err, message.ErrNotFound) && !lost.IsZero() && time.Since(lost) > restartGap {
			st.heard.Store(0)
		}
		wait := upstream.RetryPeriod
		if lost.IsZero() {
			wait = 0 // a new publisher is there already
		}
		if lost.IsZero() || st.Host.Ready() != nil { // without a relay nothing is known
			lost = time.Now()
		}
		if !st.Settled() && from.Announced != nil && st.replaced(from.Announced) {
			st.Stop(message.ErrDetached) // the requests that wait begin anew
		}
		timeout := upstream.ReturnTimeout
		if errors.Is(err, message.ErrNoIndex) {
			timeout = archiveTimeout
		}
		final := errors.Is(err, errReplaced) || !st.Settled() || time.Since(lost) > timeout
		if final || timing.Sleep(ctx, wait) != nil || ctx.Err() != nil {
			st.end(err)
			return
		}
	}
}

// replaced reports whether the name of the stream no longer leads to a broadcast.
func (st *Stream) replaced(b *moq.Broadcast) bool {
	now, _ := st.Find()
	return now.Broadcast != b
}

// follow serves what a source has, with a worker for each rendition. It returns nil when its publisher has ended it.
func (st *Stream) follow(ctx context.Context, from sources) error {
	defer st.enter(searching, nil)
	serving := make(map[*rendition]bool)
	var timelines presentation.EventTracks
	return from.Follow(ctx, func(a *upstream.Attachment, c hlsindex.Catalog, first bool) error {
		if first {
			if err := st.attach(a, c); err != nil {
				return err
			}
			st.readOtherEvents(a, c, from.author)
		}
		st.readEvents(a, c, from.author, &timelines)
		all, err := st.setCatalog(c, from, first)
		for _, x := range all {
			if !serving[x] {
				serving[x] = true
				a.Go(func() error { return x.serve(a.Ctx, a.Sources) })
			}
		}
		return err
	})
}

// attach gives the source whose first catalog has arrived its place in the playlists.
func (st *Stream) attach(a *upstream.Attachment, c hlsindex.Catalog) error {
	st.enter(numbering, nil)
	if err := st.number(a.Ctx, c, a.Sources); err != nil {
		if errors.Is(err, errReplaced) {
			st.Host.Counts.Misfits.Add(1)
		}
		return err
	}
	st.enter(following, a)
	drained := func() bool { return st.renditions.Drained() }
	a.Go(func() error { return cmp.Or(st.Changed.Wait(a.Ctx, &st.Mu, drained), feed.Done) })
	return nil
}

func (st *Stream) enter(next state, from *upstream.Attachment) {
	st.Mu.Lock()
	defer st.Mu.Unlock()
	st.enterLocked(next, from)
	if next == following {
		for _, x := range st.renditions {
			x.Drained = false
		}
	}
	st.noteReplayLocked(time.Now())
}
