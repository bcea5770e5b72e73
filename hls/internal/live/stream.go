// Package live keeps the Low-Latency HLS playlists of a live broadcast, through all the runs that continue them.
//
// A [Stream] decides nothing about segments if it can avoid that: it follows the index of package hlsindex, and the
// archive's numbering of takeovers, so that all servers answer a URL with the same bytes. state.go names who does what,
// and has the invariants.
package live

import (
	"cmp"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/singleflight"

	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/hls/internal/presentation"
	"github.com/moqmesh/moqmesh/hls/internal/upstream"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
)

// Indexing is what a server does for a broadcast that nobody else indexes or numbers.
type Indexing struct {
	Own          func() bool   // reports whether it may now begin to do either itself
	Target, Part time.Duration // of its own index; see [hlsindex.Options]
}

// Stream is a live broadcast. The mutex of its Base guards the fields from state on, and the renditions.
type Stream struct {
	*presentation.Base
	index     Indexing
	began     time.Time
	heard     atomic.Int64       // Unix ns of the last frame; 0 = the broadcast has been off the air since
	timelines singleflight.Group // by run; see archivedTimeline

	state    state                // changed only by enterLocked
	attached *upstream.Attachment // while it is following
	endedAt  time.Time
	author   author
	numberer numberer

	id         string          // of the current publisher's run; "" = not known yet
	spans      []timeline.Span // that the playlists are made of, each with its numbering
	takeovers  int             // how often this server has continued the playlists with another publisher
	handedOver bool            // the name has passed to another stream, which must not continue the playlists

	replays     map[string]time.Time // the paths at which it is recorded, and when they were last seen
	inherited   []playlist.DateRange // were listed by the process that the stream was resumed from
	opened      opening              // that the last anonymous viewer had
	renditions  presentation.Renditions[*rendition]
	transcoding transcoding
}

// New returns a stream that begins to read with Serve.
func New(base *presentation.Base, index Indexing) *Stream {
	now := time.Now()
	return &Stream{
		Base: base, index: index, began: now, replays: make(map[string]time.Time),
		transcoding: transcoding{
			offers: make(map[string]offer), played: make(map[string]*transcodedRendition), pending: now,
		},
	}
}

// Status describes a stream to the server.
type Status struct {
	Run      string // the id of the current one; "" = not known yet
	Ended    bool
	OwnIndex bool // this server writes the index
}

// Status returns the status of the stream.
func (st *Stream) Status() Status {
	st.Mu.Lock()
	defer st.Mu.Unlock()
	return Status{Run: st.id, Ended: st.state == ended, OwnIndex: st.author == serverIndexes}
}

// Rank says how well a stream suits a request.
type Rank int

// Ranks, from the worst to the best.
const (
	Unsuited   Rank = iota
	OnAir           // it goes on, and may get the run that the request names
	NamedEnded      // it has that run, and has ended
	Named           // it has that run, and goes on
)

// Rank returns the rank of the stream. A publisher that is on the air again is not answered for by playlists that have
// ended.
func (st *Stream) Rank(q message.Request) Rank {
	st.Mu.Lock()
	defer st.Mu.Unlock()
	has, over := st.hasLocked(q), st.state == ended || st.handedOver
	switch {
	case st.Stopped() || over && !has:
		return Unsuited
	case !has:
		return OnAir
	case over:
		return NamedEnded
	}
	return Named
}

// hasLocked reports whether the playlists have a span of the run that a request names. Players keep the URL of a
// playlist after its run has been deleted or forgotten, so any is accepted once that has happened to a span.
func (st *Stream) hasLocked(q message.Request) bool {
	if slices.ContainsFunc(st.spans, func(s timeline.Span) bool { return s.Source == q.Run }) {
		return true
	}
	last, ok := timeline.Last(st.spans, nil)
	return ok && q.Kind == message.MediaPlaylistFile && st.state != ended && len(st.spans) <= last.Number-last.HLS.Playlist
}

// setCatalog takes a catalog, and returns the renditions. first says that it is the first from its source.
func (st *Stream) setCatalog(c hlsindex.Catalog, from sources, first bool) ([]*rendition, error) {
	st.Mu.Lock()
	defer st.Mu.Unlock()
	if c.Run != st.id {
		return nil, errors.New("the catalog names another run")
	}
	st.Catalog, st.Source, st.author = c, from.Announced, from.author
	st.renditions.Update(c.Renditions, first, st.newRenditionLocked)
	for _, x := range st.renditions {
		x.noteTrackLocked(x.Entry.Name)
	}
	st.noteReplayLocked(time.Now())
	st.reviewLocked()
	return slices.Clone(st.renditions), nil
}

func (st *Stream) reviewLocked() { st.renditions.ReviewLocked(st.Base) }

// end ends the playlists, which are still served for a while. A stream without any stops, so that the next request
// begins anew.
func (st *Stream) end(err error) {
	if st.Stopped() { // the server stops, or nobody asks: the broadcast has not ended
		return
	}
	st.Mu.Lock()
	defer st.Mu.Unlock()
	st.Over, st.endedAt = cmp.Or(err, message.ErrNotFound), time.Now()
	st.enterLocked(ended, nil)
	if len(st.renditions.Ready()) == 0 {
		st.Stop(st.Over)
		return
	}
	for _, x := range st.renditions {
		x.endLocked()
	}
}

// Close frees what a stream that has stopped holds.
func (st *Stream) Close(cause error) {
	st.Mu.Lock()
	defer st.Mu.Unlock()
	for _, t := range st.transcoding.played {
		t.stop()
	}
	st.enterLocked(ended, nil)
	st.CloseLocked(cause)
}
