package live

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/internal/media/container"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/replay"
)

// This file follows which renditions a transcoder offers for a stream, and lists them. That starts no encoder.

const (
	// withdrawnTimeout is how long a transcoded rendition is served without a worker. Then players have to choose another.
	withdrawnTimeout = 30 * time.Second
)

// offer is a rendition in a transcoder's catalog.
type offer struct {
	container.Track
	source    feed.Source
	withdrawn time.Time // zero = it is in the catalog
}

func (o offer) track() hlsindex.Track {
	return hlsindex.Track{Name: o.Name, Video: o.Video, Timescale: o.Parsed.Timescale, Init: o.Init}
}

// transcoding is what a stream knows of its transcoder. The mutex of the stream guards it.
type transcoding struct {
	offers  map[string]offer // by the name in URLs
	played  map[string]*transcodedRendition
	pending time.Time // since when a catalog is expected; zero = none is
}

func (st *Stream) setOffer(o feed.Offer) {
	if o.Err != nil && !message.Interrupted(o.Err) {
		st.Warn("transcoder", "transcoded renditions are unavailable; will retry", "err", o.Err)
	}
	st.Mu.Lock()
	defer st.Mu.Unlock()
	now, t := time.Now(), &st.transcoding
	t.pending = cmp.Or(t.pending, now)
	if !o.Pending {
		t.pending = time.Time{}
	}
	for name, old := range t.offers {
		old.withdrawn = cmp.Or(old.withdrawn, now)
		t.offers[name] = old
	}
	for _, track := range o.Tracks {
		name := track.Transcoded.Name
		if _, known := t.offers[name]; known || replay.ValidRun(name) && len(t.offers) < hlsindex.MaxRenditions {
			t.offers[name] = offer{Track: track, source: o.Source}
		}
	}
	st.OutdateLocked() // for the reports
	st.Changed.Open()
}

// awaitOffers gives a transcoder that is announced time to send its catalog, because players read index.m3u8 only once.
func (st *Stream) awaitOffers(ctx context.Context) {
	st.Mu.Lock()
	since := st.transcoding.pending
	st.Mu.Unlock()
	if !since.IsZero() {
		ctx, cancel := context.WithDeadline(ctx, since.Add(feed.OfferTimeout))
		defer cancel()
		_ = st.Await(ctx, func() bool { return st.transcoding.pending.IsZero() }) // the source is served without it
	}
}

// madeOfLocked reports whether an offer is made of a track of the run with an id. Publishers that write no index name no run.
func (st *Stream) madeOfLocked(o offer, id, track string) bool {
	from := o.Transcoded
	return from.From == track && (from.Run == id || from.Run == "" && id == st.id && st.author != publisherIndexes)
}

// originalLocked returns the rendition that an offer is made of; nil = the current publisher has none.
func (st *Stream) originalLocked(o offer) *rendition { return st.originalOfLocked(o, st.id) }

// formerOriginalLocked is originalLocked for any publisher in the playlists. Players keep choosing among the renditions
// of index.m3u8 while a worker has yet to follow a takeover.
func (st *Stream) formerOriginalLocked(o offer) *rendition {
	for _, s := range slices.Backward(st.spans) {
		if x := st.originalOfLocked(o, s.Source); x != nil {
			return x
		}
	}
	return nil
}

func (st *Stream) originalOfLocked(o offer, run string) *rendition {
	if st.renditions.Find(o.Transcoded.Name) != nil {
		return nil
	}
	for _, x := range st.renditions {
		if x.ReadyLocked() && x.Entry.Video == o.Video && st.madeOfLocked(o, run, x.Entry.Name) {
			return x
		}
	}
	return nil
}

// awaitOfferedRun waits for a takeover that the worker of a rendition has followed before this server.
func (st *Stream) awaitOfferedRun(ctx context.Context, name string) {
	st.Mu.Lock()
	o, offered := st.transcoding.offers[name]
	st.Mu.Unlock()
	if offered {
		st.awaitTakeover(ctx, o.Transcoded.Run)
		_ = st.Await(ctx, func() bool { return st.state == following }) // the caller looks again
	}
}

// transcodedVariantsLocked returns the variants that a worker offers now.
func (st *Stream) transcodedVariantsLocked() (all []playlist.Variant) {
	for name, o := range st.transcoding.offers {
		if x := st.originalLocked(o); x != nil && o.withdrawn.IsZero() {
			all = append(all, playlist.Transcoded(name, o.Rendition, x.Entry))
		}
	}
	return all
}

// transcodedReportsLocked returns the reports on transcoded renditions. One that nobody plays would start where its original is.
func (st *Stream) transcodedReportsLocked(except string) (all []playlist.Report) {
	for _, name := range slices.Sorted(maps.Keys(st.transcoding.offers)) {
		x := st.originalLocked(st.transcoding.offers[name])
		if t := st.transcoding.played[name]; t != nil && t.warm {
			x = t.rendition
		}
		if x != nil && name != except {
			all = append(all, x.Media.Report(name))
		}
	}
	return all
}

// sweepTranscodedLocked stops the renditions that nobody requests, or that no worker offers any more.
func (st *Stream) sweepTranscodedLocked(now time.Time) {
	if st.state == ended { // they have ended with their originals
		return
	}
	t := &st.transcoding
	maps.DeleteFunc(t.offers, func(_ string, o offer) bool { return !o.withdrawn.IsZero() && now.Sub(o.withdrawn) > withdrawnTimeout })
	for name, x := range t.played {
		if _, offered := t.offers[name]; !offered || now.Sub(x.used) > idleTargets*x.Media.Target {
			x.stop()
			delete(t.played, name)
		}
	}
}
