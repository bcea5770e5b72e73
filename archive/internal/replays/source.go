package replays

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/share"
	"github.com/moqmesh/moqmesh/internal/share/quota"
	"github.com/moqmesh/moqmesh/media"
	"github.com/moqmesh/moqmesh/moq"
)

const (
	// idleTime is how long a track stays open without readers, with the groups that were fetched from it.
	idleTime = 10 * time.Second
	// trackTimeout is how long a request waits for a track that the catalog lists before its recording has begun.
	trackTimeout = 3 * time.Second
)

// source is the [moq.Source] of one run.
type source struct {
	*Publisher
	run          *store.Run
	broadcast    *moq.Broadcast
	announcement *moq.Announcement
	ctx          context.Context // ends when the run is withdrawn
	stop         context.CancelFunc
	whole        bool         // only this process reads it, so it has what was not on the air too
	entries      sync.Map     // spanEntry -> time.Duration; see firstGroupOf
	dataBounds   sync.Map     // dataBound -> uint64; see firstDataOf and endOfData
	changes      sync.Map     // formatChange -> time.Duration; see findChanges
	busy         atomic.Int64 // tracks that are open

	// Publisher.mu guards these.
	until     time.Time         // it stays announced at least so long
	nextGroup map[string]uint64 // of the tracks that are generated
}

// spawn runs job on a goroutine, and reports false if the run has been withdrawn.
func (s *source) spawn(job func()) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ctx.Err() != nil || s.stopped {
		return false
	}
	s.work.Go(job)
	return true
}

// feed writes a track for its subscribers until ctx ends, or returns why the track cannot go on.
type feed func(ctx context.Context, w *moq.TrackWriter) error

// find returns how to serve a track; nil = the run has none of that name.
func (s *source) find(key moq.TrackKey) (feed, moq.TrackInfo) {
	generated := moq.TrackInfo{Priority: 100, Timescale: 1000} // as urgent as the catalogs of our publishers
	described, isTimeline := strings.CutSuffix(key.Name, replay.Timeline(""))
	page, isPage := timeline.ParsePage(key.Name)
	switch {
	case key.Suffix != "":
	case key.Name == media.HangCatalog || key.Name == media.MSFCatalog && s.run.Catalogs().MSF != nil:
		return s.feedCatalog, generated
	case key.Name == timeline.Track:
		return s.feedSpans(nil), generated
	case isPage:
		return s.feedSpans(&page), generated
	case isTimeline && !isAAC(described) && s.run.Track(described) != nil:
		return (&groupList{source: s, track: s.run.Track(described)}).feed, generated
	case s.listedTrack(key.Name) != nil:
		return feedNothing, generated
	case s.run.Track(key.Name) != nil:
		t := s.run.Track(key.Name)
		return func(ctx context.Context, w *moq.TrackWriter) error { return s.feedNewest(ctx, t, w) }, t.Info
	}
	return nil, moq.TrackInfo{}
}

// Open implements [moq.Source].
func (s *source) Open(w *moq.TrackWriter) {
	if key := w.Key(); key.Suffix != "" || !s.run.Awaits(key.Name) {
		s.open(w)
	} else if !s.spawn(func() { s.awaitTrack(key.Name); s.open(w) }) {
		w.Abort(moq.ErrClosed)
	}
}

func (s *source) awaitTrack(name string) {
	ctx, cancel := context.WithTimeout(s.ctx, trackTimeout)
	defer cancel()
	for changed := s.run.Changed(); s.run.Awaits(name); changed = s.run.Changed() {
		select {
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

func (s *source) open(w *moq.TrackWriter) {
	f, info := s.find(w.Key())
	if f == nil {
		w.Abort(moq.ErrNotFound)
	} else if err := w.SetInfo(info); err != nil {
		w.Abort(err)
	} else if !s.spawn(func() { s.serve(w, f) }) {
		w.Abort(moq.ErrClosed)
	}
}

// serve runs a feed while its track has subscribers, and releases the track when nobody has wanted it for a while.
func (s *source) serve(w *moq.TrackWriter, f feed) {
	s.busy.Add(1)
	defer s.busy.Add(-1)
	var (
		feeding  sync.WaitGroup
		stopFeed context.CancelFunc // nil = none runs
	)
	pause := func() {
		if stopFeed != nil {
			stopFeed()
			feeding.Wait()
			stopFeed = nil
			w.Idle()
		}
	}
	defer pause()
	for {
		demand, changed := w.Demand()
		var idle <-chan time.Time
		switch {
		case demand.Over:
			return
		case demand.Subscribers > 0 && stopFeed == nil:
			ctx, cancel := context.WithCancel(s.ctx)
			stopFeed = cancel
			feeding.Go(func() {
				if err := f(ctx, w); err != nil && ctx.Err() == nil {
					w.Abort(err)
				}
			})
		case demand.Subscribers == 0:
			if pause(); demand.Holders == 0 {
				idle = time.After(idleTime)
			}
		}
		select {
		case <-changed:
		case <-idle:
			if w.Release() {
				return
			}
		case <-s.ctx.Done():
			return
		}
	}
}

// Fetch implements [moq.Source].
func (s *source) Fetch(key moq.TrackKey, g *moq.GroupWriter, frame uint64, _ uint8) (cancel func()) {
	t, listed := s.run.Track(key.Name), s.listedTrack(key.Name)
	if listed == nil {
		s.Fetches.Add(1)
	}
	ctx, cancel := context.WithCancel(s.ctx)
	started := (t != nil || listed != nil) && key.Suffix == "" && s.spawn(func() {
		defer cancel()
		if listed != nil {
			s.writeListing(ctx, listed, g)
		} else {
			s.copyGroup(ctx, t, g, int(min(frame, moq.MaxFrames)))
		}
	})
	if !started {
		g.Abort(moq.ErrNotFound)
	}
	return cancel
}

// awaitRead is the [store.Limiter] of the run's account.
func (s *source) awaitRead(ctx context.Context, bytes int64) (release func(), err error) {
	if release, err = s.reads.Acquire(ctx, share.Account(s.run.Broadcast), bytes); errors.Is(err, quota.ErrQueueFull) {
		s.RefusedReads.Add(1)
	}
	return release, err
}

// copyGroup writes a recorded group from a frame on, and ends it.
func (s *source) copyGroup(ctx context.Context, t *store.Track, g *moq.GroupWriter, from int) {
	if isAAC(t.Name) && !s.whole && !s.originalAired(ctx, t, g.Sequence()) {
		if ctx.Err() != nil {
			g.Abort(moq.ErrCancelled)
		} else {
			g.Abort(moq.ErrNotFound)
		}
		return
	}
	checked := false
	for f, err := range t.FramesWithin(ctx, g.Sequence(), from, s.awaitRead) {
		if err == nil && !checked && !s.wasOnAir(ctx, t, store.Group{Number: g.Sequence(), Timestamp: f.Timestamp}) {
			err = cmp.Or(ctx.Err(), store.ErrNotFound)
		}
		switch checked = true; {
		case err == nil:
			err = g.WriteFrame(f)
		case errors.Is(err, store.ErrNotFound):
			err = moq.ErrNotFound
		case ctx.Err() != nil:
			err = moq.ErrCancelled
		}
		if err != nil {
			g.Abort(err)
			return
		}
	}
	_ = g.Close() // it fails only if nobody wants the group any more
}

// feedNewest passes on the newest group of a recorded track, and then each one that is recorded.
func (s *source) feedNewest(ctx context.Context, t *store.Track, w *moq.TrackWriter) error {
	var copies sync.WaitGroup
	defer copies.Wait()
	start := func(number uint64) {
		if g, err := w.Group(number); err == nil { // else the track has it already
			g.Arrives(time.Now())
			copies.Go(func() { s.copyGroup(ctx, t, g, 0) })
		}
	}
	news := t.Since(1<<64 - 1)
	lowest, begun := t.Highest()
	if begun {
		w.SetStart(lowest)
		start(lowest)
	}
	for !news.Ended {
		select {
		case <-news.Changed:
		case <-ctx.Done():
			return nil
		}
		news = t.Since(news.Serial)
		for _, g := range news.Groups {
			if !begun {
				lowest, begun = g.Number, true
				w.SetStart(lowest)
			}
			if g.Number >= lowest { // those below can be fetched
				start(g.Number)
			}
		}
	}
	if copies.Wait(); ctx.Err() != nil {
		return nil
	}
	if highest, ok := t.Highest(); ok {
		_ = w.SetEnd(highest + 1) // no group is above the highest
	}
	w.Finish()
	return nil
}

// number returns the number of the next group of a generated track. Numbers begin at the time of day, so that relays never take
// a group for one that an earlier process has sent.
func (s *source) number(track string) uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.nextGroup[track] == 0 {
		s.nextGroup[track] = uint64(time.Now().UnixMilli())
	}
	s.nextGroup[track]++
	return s.nextGroup[track]
}
