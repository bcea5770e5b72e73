package server

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/internal/gate"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
	"github.com/moqmesh/moqmesh/internal/share/quota"
	"github.com/moqmesh/moqmesh/moq"
)

// run serves the recording of one run, or a live broadcast through all the runs that continue its playlists.
type run struct {
	service   *Service
	broadcast string
	path      string // of the broadcast, or of the replay of a recording
	recorded  bool
	began     time.Time
	recording string       // its id
	heard     atomic.Int64 // Unix ns of the last live frame; 0 = the broadcast has been off the air since
	used      atomic.Int64 // Unix ns of the last request
	stop      context.CancelCauseFunc
	memory    *quota.Lease
	stopped   <-chan struct{}

	mu         sync.Mutex // guards what follows, and the renditions
	changed    gate.Gate
	id         string               // of the current publisher's run; "" = not known yet
	stream     string               // of the control API, whose tokens it answers; "" = none has asked
	source     *moq.Broadcast       // what path led to at the last catalog; nil = none has come
	replays    map[string]time.Time // of a live run: their paths, and when they were last seen
	catalog    hlsindex.Catalog
	renditions []*rendition
	attached   *attachment // nil = the source is gone
	ownIndex   bool
	borrowed   bool        // an archive writes the index
	patience   *time.Timer // set when the first rendition is ready
	settled    bool        // all renditions are ready, or have had their time
	over       error       // why it has ended
	overSince  time.Time

	spans      []timeline.Span // that the playlists are made of, each with its numbering; a recording has one
	archived   bool            // an archive has numbered them
	continued  bool            // this server has continued the playlists with another publisher
	handedOver bool            // the name has passed to another stream, which must not continue them

	transcoding transcoding // of a live run
	events      timedEvents

	timeline *timeline.Timeline // of a recording; nil = not known yet
	version  int                // counts its changes, and those of the playlists
	views    map[viewKey]*view
}

// setCatalog takes a catalog, and returns the renditions. first says that it is the first from its source.
func (r *run) setCatalog(c hlsindex.Catalog, from sources, first bool) ([]*rendition, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if c.Run != r.id {
		return nil, errors.New("the catalog names another run")
	}
	r.catalog, r.source, r.ownIndex, r.borrowed = c, from.announced, from.own, from.borrowed
	entries := c.Renditions
	if r.recorded {
		entries = slices.Concat(c.Former, entries)
	}
	for _, entry := range entries {
		if entry.HLS == nil {
			continue
		}
		x := r.renditionLocked(entry.HLS.Name)
		if x == nil && len(r.renditions) < hlsindex.MaxRenditions {
			x = newRendition(r, *entry.HLS, r.spans[len(r.spans)-1].HLS)
			r.renditions = append(r.renditions, x)
		} else if x == nil {
			continue
		}
		x.noteTrackLocked(entry.Name)
		if x.entry = entry; first {
			x.field = *entry.HLS
		}
	}
	r.noteReplayLocked(time.Now())
	r.reviewLocked()
	return slices.Clone(r.renditions), nil
}

// hasLocked reports whether the playlists have a span of the run that a request names. Players keep the URL of a playlist after its
// run has been deleted or forgotten, so any is accepted once that has happened to a span.
func (r *run) hasLocked(q request) bool {
	last, ok := timeline.Last(r.spans, nil)
	return slices.ContainsFunc(r.spans, func(s timeline.Span) bool { return s.Source == q.run }) ||
		ok && q.kind == mediaPlaylistFile && r.over == nil && len(r.spans) <= last.Number-last.HLS.Playlist
}

func (r *run) renditionLocked(name string) *rendition {
	for _, x := range r.renditions {
		if x.field.Name == name {
			return x
		}
	}
	return nil
}

func (r *run) allDrainedLocked() bool {
	return len(r.renditions) > 0 && !slices.ContainsFunc(r.renditions, func(x *rendition) bool { return !x.drained })
}

// reviewLocked is called when a playlist has changed. A track that is in the catalog may never bring a frame, so the others wait
// for it only two target durations.
func (r *run) reviewLocked() {
	r.version++
	if i := slices.IndexFunc(r.renditions, (*rendition).readyLocked); !r.settled && i >= 0 {
		r.settled = !slices.ContainsFunc(r.renditions, func(x *rendition) bool { return !x.readyLocked() && !x.drained })
		if !r.settled && r.patience == nil {
			r.patience = time.AfterFunc(2*r.renditions[i].field.Target(), func() {
				r.mu.Lock()
				defer r.mu.Unlock()
				r.settled = true
				r.changed.Open()
			})
		}
	}
	r.changed.Open()
}

func (r *run) isSettled() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.settled
}

// end ends the playlists of a live run, which are still served for a while. Other runs stop, so that the next request begins anew.
func (r *run) end(err error) {
	if r.isStopped() { // the server stops, or nobody asks: the broadcast has not ended
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.over, r.overSince = err, time.Now(); err == nil {
		r.over = errNotFound
	}
	if r.recorded || !slices.ContainsFunc(r.renditions, (*rendition).readyLocked) {
		r.stop(r.over)
	} else {
		for _, x := range r.renditions {
			x.endLocked()
		}
	}
	r.changed.Open()
}

// release frees what a run that has stopped holds.
func (r *run) release(cause error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.over == nil {
		r.over = cause
	}
	if r.patience != nil {
		r.patience.Stop()
	}
	for _, t := range r.transcoding.played {
		t.stop()
	}
	r.memory.Release()
	r.changed.Open()
}

// startTimeout is how long a request waits for the first segments of a broadcast that has just begun.
const startTimeout = 3 * hlsindex.MaxTarget

// await waits until a condition holds, which it calls with the lock held. It fails if the run is over first.
func (r *run) await(ctx context.Context, holds func() bool) (err error) {
	r.mu.Lock()
	ok := holds()
	r.mu.Unlock()
	if ok {
		return nil
	}
	ctx, cancel := context.WithTimeoutCause(ctx, startTimeout, errLate)
	defer cancel()
	failed := r.changed.Wait(ctx, &r.mu, func() bool {
		if holds() {
			return true
		}
		err = r.over
		return err != nil
	})
	return errors.Join(failed, err)
}

// rendition returns a rendition once its playlist has a segment.
func (r *run) rendition(ctx context.Context, name string) (x *rendition, err error) {
	err = r.await(ctx, func() bool {
		x = r.renditionLocked(name)
		return r.settled && (x == nil || x.readyLocked())
	})
	if err == nil && x == nil {
		err = errNotFound
	}
	return x, err
}

// index returns the multivariant playlist of a live run.
func (r *run) index(ctx context.Context, q request) (response, error) {
	if err := r.await(ctx, func() bool { return r.settled }); err != nil {
		return response{}, err
	}
	r.awaitOffers(ctx)
	withheld, private := r.withheld(ctx, q)
	r.mu.Lock()
	defer r.mu.Unlock()
	var entries []hlsindex.Rendition
	var segments [][]playlist.Segment
	var start, target time.Duration
	for _, entry := range r.catalog.Renditions {
		if entry.HLS == nil {
			continue
		}
		if x := r.renditionLocked(entry.HLS.Name); x != nil && x.readyLocked() && !slices.Contains(withheld, x) {
			entries, segments, target = append(entries, entry), append(segments, x.media.Segments), x.field.Target()
			if entry.Video {
				start = max(start, x.media.Start())
			}
		}
	}
	if entries == nil {
		return response{}, errLate
	}
	folder, transcoded := r.id+"/", r.transcodedVariantsLocked()
	return response{maxAge: target / 2, private: private, playlist: newDocument(func() []byte {
		variants := make([]playlist.Variant, len(entries))
		for i, entry := range entries {
			variants[i] = playlist.Measure(entry, segments[i])
		}
		return playlist.Index{Folder: folder, File: playlistName(false, 0), Variants: append(variants, transcoded...), Start: start}.Bytes()
	})}, nil
}
