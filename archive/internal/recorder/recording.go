package recorder

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/catalog"
	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/backoff"
	"github.com/moqmesh/moqmesh/internal/media/events"
	"github.com/moqmesh/moqmesh/internal/share"
	"github.com/moqmesh/moqmesh/internal/share/quota"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/media"
	"github.com/moqmesh/moqmesh/moq"
)

const (
	// catalogTimeout is how long a recording waits for catalogs before it begins without.
	catalogTimeout = 3 * time.Second
	// catalogWarning is when a missing catalog is logged. An encoder with a long SRT latency takes seconds to send a frame.
	catalogWarning = 20 * time.Second
	// drainTimeout is how long tracks can still deliver after their broadcast was withdrawn, or the catalogs dropped them.
	drainTimeout = 5 * time.Second
	// handoverTimeout takes its place once the name has another source.
	handoverTimeout = 250 * time.Millisecond
	// minRetry and maxRetry bound the wait before a track is requested again.
	minRetry, maxRetry = 250 * time.Millisecond, 10 * time.Second
	// maxTracks bounds the tracks of a broadcast that are recorded at a time.
	maxTracks = 4 * media.MaxTracks
)

// errMoved ends a recording whose name has another source now, or none.
var errMoved = errors.New("the broadcast has moved")

// errDeleted ends a recording whose run was deleted. Another run takes what follows.
var errDeleted = errors.New("the run was deleted")

// recording copies a broadcast from one source into one run. One goroutine owns its fields.
type recording struct {
	*follower
	source     source
	renumbered bool // the recording before has found that the newest run is not this publisher's
	again      bool // its run had ended
	returned   bool // another run has been on the air since

	catalogs store.Catalogs
	answered map[string]error // the catalog tracks that have no more versions for now; nil = that one has ended
	versions map[string]*versions
	formats  map[string]store.Format // by the run's catalogs
	target   *store.Run
	tracks   map[string]*trackState
	emptied  bool // the catalogs list no media any more, and a track had finished
	index    hlsIndex
	wantsAAC bool // it follows the transcoder
	limit    fetchLimit
	room     *quota.Lease // see reserve
	reserved int64
	heard    atomic.Int64 // when its copies last stored a frame, in Unix ns
	entering atomic.Bool  // the run is waiting for its span
	turn     turn

	work    sync.WaitGroup
	newsc   chan catalogNews
	resultc chan trackResult
}

// trackState is a track that the catalogs name, or that is still being copied.
type trackState struct {
	stop     context.CancelFunc // nil = the copy is over
	dropped  time.Time          // by the catalogs; zero = it is listed
	finished bool               // by the publisher
}

type trackResult struct {
	name string
	err  error
}

// run records until the publisher has ended its tracks, and then returns nil. changed is closed when the name has another source.
func (r *recording) run(ctx context.Context, changed <-chan struct{}) error {
	r.answered, r.versions, r.tracks = make(map[string]error), make(map[string]*versions), make(map[string]*trackState)
	r.limit = fetchLimit{newFetchSlots(maxBroadcastFetches), r.fetches, share.Account(r.name)}
	r.newsc, r.resultc = make(chan catalogNews), make(chan trackResult)
	ctx, cancel := context.WithCancelCause(ctx)
	r.room = r.trackQuota.Lease(share.Account(r.name), func() { cancel(errNoRoom) })
	defer r.room.Release()
	defer r.close(func() { cancel(nil) })
	for _, track := range catalogTracks {
		r.versions[track] = new(versions)
		r.work.Go(func() { r.readCatalog(ctx, track, r.newsc) })
	}
	if err := r.begin(ctx, changed); err != nil {
		return err
	}
	r.follower.recording.Add(1)
	defer r.follower.recording.Add(-1)
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	var drained <-chan time.Time
	for !r.complete(drained != nil, false) {
		select {
		case news := <-r.newsc:
			r.note(news)
			if id := catalog.Run(r.catalogs); id != "" && id != SourceID(r.target) {
				return errors.New("the catalog names another run")
			}
			r.applyCatalogs(ctx)
		case <-r.index.changed:
			r.applyCatalogs(ctx)
		case result := <-r.resultc:
			if err := r.settle(ctx, result); err != nil {
				return err
			}
		case now := <-tick.C:
			if r.target.Deleted() {
				return errDeleted
			}
			if err := r.defend(ctx, time.Now()); err != nil { // a late tick has the time at which it was due
				return err
			}
			r.storeVersions(ctx) // the disk may have been full
			r.advance(now)
		case <-changed:
			var next source
			if next, changed = r.current(); drained != nil { // a standby was announced just after the withdrawal, and is on the air
				changed, drained = nil, time.After(handoverTimeout)
				continue
			}
			if next.broadcast != nil || next.halt != 0 || r.source.broadcast.Err() != nil && !r.anyFinished() {
				return errMoved
			}
			drained = time.After(drainTimeout)
		case <-drained:
			if r.complete(true, true) {
				return nil
			}
			return errMoved
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	r.awaitIndex(ctx)
	r.awaitLastEvents(ctx)
	r.awaitLastAAC(ctx)
	return nil
}

// begin waits for the catalogs, and opens the run.
func (r *recording) begin(ctx context.Context, changed <-chan struct{}) error {
	if err := r.awaitCatalogs(ctx, changed); err != nil {
		return err
	}
	id := r.identify(ctx)
	r.outwaitStalePublisher(ctx, id, changed)
	if next, _ := r.current(); ctx.Err() != nil || r.source.broadcast.Err() != nil || next.broadcast != r.source.broadcast {
		return errMoved // so the publisher had no chance to prove who it is
	}
	if !r.reserve() {
		return errNoRoom
	}
	r.setRefused(false)
	previous := r.lastOnAir()
	var err error
	if r.target, err = r.open(id); err != nil {
		return err
	}
	r.target.SetPublisher(r.source.publisher)
	r.endRuns(ctx, r.target)
	r.returned, r.cameBack = r.again && previous != r.target, r.source.since
	r.join(previous)
	r.startIndex(ctx)
	r.log.Info("recording", "run", r.target.ID)
	for _, t := range r.target.Tracks() { // the catalogs may have dropped it while we were away
		if !t.Ended() && !isCatalog(t.Name) && !isAAC(t.Name) && t.Name != events.APITrack {
			r.start(ctx, t.Name)
		}
	}
	r.applyCatalogs(ctx)
	r.startAPIEvents(ctx)
	r.startEntering(ctx, r.source)
	r.cfg.Begun(r.target, r.again)
	return nil
}

// awaitCatalogs waits until the catalogs have answered or had their time. If there is nothing to record without one, it waits on.
func (r *recording) awaitCatalogs(ctx context.Context, changed <-chan struct{}) error {
	heard := make(map[string]bool)
	timeout, overdue := time.After(catalogTimeout), time.After(catalogWarning)
	for catalog.Run(r.catalogs) == "" {
		named := len(r.cfg.Tracks) > 0 || r.catalogs.Hang != nil || r.catalogs.MSF != nil
		if named && (timeout == nil || len(heard) == len(catalogTracks)) {
			break
		}
		select {
		case news := <-r.newsc:
			r.note(news)
			heard[news.track] = true
		case <-timeout:
			timeout = nil
		case <-overdue:
			r.warn("nothing to record", "", errors.New("no catalog has arrived: if its publisher has none, name its tracks in record.tracks"))
		case <-changed:
			return errMoved
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}

func (r *recording) note(news catalogNews) {
	if news.doc == nil {
		r.answered[news.track] = news.err
		return
	}
	delete(r.answered, news.track)
	r.catalogs = news.with(r.catalogs)
}

// applyCatalogs stores the catalogs, and starts the tracks that they name.
func (r *recording) applyCatalogs(ctx context.Context) {
	if !r.reserve() { // ctx ends
		return
	}
	defer r.reserve() // for tracks that the catalogs do not name
	r.storeVersions(ctx)
	kept := r.target.Catalogs()
	for _, track := range catalogTracks {
		if news := r.newest(track); supersedes(news, kept) {
			kept = news.with(kept)
		}
	}
	listed := catalog.Tracks(r.catalogs)
	kept.Hang = r.index.extend(kept.Hang, listed)
	r.emptied = catalog.OnlyData(listed) && r.anyFinished()
	r.target.Expect(maps.Clone(listed))
	r.target.SetCatalogs(kept)
	later := r.formats != nil
	r.formats = catalog.Tracks(kept)
	for _, name := range r.cfg.Tracks {
		listed[name] = store.Format{}
	}
	maps.DeleteFunc(listed, func(name string, _ store.Format) bool { return name == events.APITrack || isAAC(name) })
	r.startAAC(ctx, listed)
	for name, t := range r.tracks {
		// An index goes on with gaps when its rendition leaves the catalog.
		if _, ok := listed[name]; !ok && t.stop == nil {
			delete(r.tracks, name)
		} else if !ok && t.dropped.IsZero() && !isIndex(name) {
			t.dropped = time.Now()
		}
	}
	for _, name := range slices.Sorted(maps.Keys(listed)) {
		if t := r.tracks[name]; t != nil {
			t.dropped = time.Time{}
			r.describe(name)
		} else if !isCatalog(name) {
			if later && catalog.IsData(r.formats[name]) {
				r.admitWhole(name)
			}
			r.start(ctx, name)
		}
	}
}

// newest returns the publisher's newest version of a catalog.
func (r *recording) newest(track string) catalogNews {
	if track == media.MSFCatalog {
		return catalogNews{track: track, doc: r.catalogs.MSF}
	}
	return catalogNews{track: track, doc: r.catalogs.Hang}
}

// storeVersions stores the newest version of each catalog, unless it is stored.
func (r *recording) storeVersions(ctx context.Context) {
	for _, track := range catalogTracks {
		if err := r.versions[track].add(ctx, r.target, track, r.newest(track).doc); err != nil {
			r.warn("catalog not recorded", track, err)
		}
	}
}

// describe gives a recorded track the format that the run's catalogs have for it.
func (r *recording) describe(name string) {
	t := r.target.Track(name)
	if t == nil {
		return
	}
	f, listed := r.formats[name]
	old := t.Format()
	// The two catalogs drop a track one after the other, and what the first said is still needed to play it.
	if f.Hang == nil {
		f.Hang = old.Hang
	}
	if f.MSF == nil {
		f.MSF = old.MSF
	}
	if listed && (old.Kind != f.Kind || !bytes.Equal(old.Hang, f.Hang) || !bytes.Equal(old.MSF, f.MSF)) {
		t.Describe(f, !catalog.SameDecoder(old, f))
	}
}

// start copies a track until it ends or is stopped, and requests it again after errors.
func (r *recording) start(ctx context.Context, name string) {
	if len(r.tracks) >= maxTracks {
		r.warn("track not recorded", "", fmt.Errorf("the broadcast has more than %d tracks", maxTracks))
		return
	}
	if t := r.target.Track(name); t != nil {
		t.Reopen(ctx)
	}
	copying, stop := context.WithCancel(ctx)
	r.tracks[name] = &trackState{stop: stop}
	from, format, invented := r.source.broadcast, r.formats[name], catalog.Run(r.catalogs) == ""
	generated := r.index.has(name)
	if generated {
		from, invented = r.index.tracks, false
	}
	heard := func() { r.heard.Store(time.Now().UnixNano()) }
	if r.incidental(name) { // it says nothing about the publisher's identity, or about the end of the media
		invented, heard = false, func() {}
	}
	r.work.Go(func() {
		defer stop()
		var err error
		for failures := 1; ; failures++ {
			c := trackCopy{broadcast: from, run: r.target, limit: r.limit, name: name, format: format, prove: invented && failures > 1, generated: generated}
			c.heard, c.storing, c.twinned = heard, r.storing, r.claims != nil
			c.returned, c.opened = r.returned && failures == 1, r.opened
			if err = c.copy(copying); err == nil || copying.Err() != nil || invented && errors.Is(err, errRenumbered) {
				break
			}
			if r.source.broadcast.Err() == nil && !r.target.Deleted() && !errors.Is(err, moq.ErrNotFound) && !errors.Is(err, moq.ErrUnroutable) {
				r.warn("track interrupted; will retry", name, err)
			}
			_ = timing.Sleep(copying, backoff.After(failures, minRetry, maxRetry)) // copy looks at its context
		}
		select {
		case r.resultc <- trackResult{name, err}:
		case <-ctx.Done():
		}
	})
}

// settle takes note that the copy of a track is over.
func (r *recording) settle(ctx context.Context, result trackResult) error {
	if errors.Is(result.err, errRenumbered) {
		return result.err
	}
	t := r.tracks[result.name]
	if t.stop, t.finished = nil, result.err == nil; !t.finished && t.dropped.IsZero() { // it was listed again as it was stopped
		delete(r.tracks, result.name)
		r.start(ctx, result.name)
	} else if recorded := r.target.Track(result.name); recorded != nil && ctx.Err() == nil {
		_ = recorded.End() // the store has logged it, and saves it with the next pass of retention
	}
	return nil
}

// advance does what is due once a second.
func (r *recording) advance(now time.Time) {
	for name, t := range r.tracks {
		r.describe(name) // the catalogs may have changed before the track was opened
		if t.stop != nil && !t.dropped.IsZero() && now.Sub(t.dropped) >= drainTimeout {
			t.stop()
		}
	}
	for _, v := range r.versions {
		if v.w != nil {
			_ = v.w.Advance() // the store logs its errors
		}
	}
	_ = r.target.Save()
}

// storing reports whether the recording has stored a frame. Any goroutine may call it.
func (r *recording) storing() bool { return r.heard.Load() != 0 }

func (r *recording) anyFinished() bool {
	for name, t := range r.tracks {
		if t.finished && !r.incidental(name) {
			return true
		}
	}
	return r.emptied
}

// complete reports whether the publisher has ended the broadcast: all tracks that had content have ended, and so have the catalogs or
// the announcement. Once they have had their time to drain, data tracks need not have ended.
func (r *recording) complete(withdrawn, drained bool) bool {
	for name, t := range r.tracks {
		if t.stop != nil && r.target.Track(name) != nil && (!drained || !r.incidental(name)) {
			return false
		}
	}
	for _, err := range r.answered {
		withdrawn = withdrawn || err == nil && len(r.answered) == len(catalogTracks) // else the other may have a last version
	}
	return withdrawn && r.anyFinished()
}

// close stops all copies, and seals what they have written.
func (r *recording) close(cancel context.CancelFunc) {
	cancel()
	for _, v := range r.versions {
		if v.w != nil {
			r.work.Go(func() { _ = v.w.Close() }) // the store logs its errors
		}
	}
	r.work.Wait()
	if heard := r.heard.Load(); heard != 0 {
		r.lastRun, r.lastFrame = r.target, time.Unix(0, heard)
	}
	if r.target != nil {
		r.target.Expect(nil)
		_ = r.target.Save()
	}
}
