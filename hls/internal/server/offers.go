package server

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/internal/media/container"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/replay"
)

// This file follows which renditions a transcoder offers for a live run, and lists them. That starts no encoder.

// withdrawnTimeout is how long a transcoded rendition is served without a worker. Then players have to choose another.
const withdrawnTimeout = 30 * time.Second

// offer is a rendition in a transcoder's catalog.
type offer struct {
	container.Track
	source    feed.Source
	withdrawn time.Time // zero = it is in the catalog
}

func (o offer) track() hlsindex.Track {
	return hlsindex.Track{Name: o.Name, Video: o.Video, Timescale: o.Parsed.Timescale, Init: o.Init}
}

// transcoding is what a run knows of its transcoder. The mutex of the run guards it.
type transcoding struct {
	offers  map[string]offer // by the name in URLs
	played  map[string]*transcodedRendition
	pending time.Time // since when a catalog is expected; zero = none is
}

func (r *run) setOffer(o feed.Offer) {
	if o.Err != nil && !interrupted(o.Err) {
		r.service.warn("transcoder", "transcoded renditions are unavailable; will retry", "broadcast", r.broadcast, "err", o.Err)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	now, t := time.Now(), &r.transcoding
	if t.pending = cmp.Or(t.pending, now); !o.Pending {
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
	for _, x := range r.renditions {
		clear(x.versions) // for their reports
	}
	r.changed.Open()
}

// awaitOffers gives a transcoder that is announced time to send its catalog, because players read index.m3u8 only once.
func (r *run) awaitOffers(ctx context.Context) {
	r.mu.Lock()
	since := r.transcoding.pending
	r.mu.Unlock()
	if !since.IsZero() {
		ctx, cancel := context.WithDeadline(ctx, since.Add(feed.OfferTimeout))
		defer cancel()
		_ = r.await(ctx, func() bool { return r.transcoding.pending.IsZero() }) // the source is served without it
	}
}

// madeOfLocked reports whether an offer is made of a track of the run with an id. Publishers that write no index name no run.
func (r *run) madeOfLocked(o offer, id, track string) bool {
	from := o.Transcoded
	return from.From == track && (from.Run == id || from.Run == "" && id == r.id && (r.ownIndex || r.borrowed))
}

// originalLocked returns the rendition that an offer is made of; nil = the current publisher has none.
func (r *run) originalLocked(o offer) *rendition {
	for _, x := range r.renditions {
		if x.readyLocked() && x.entry.Video == o.Video && r.madeOfLocked(o, r.id, x.entry.Name) && r.renditionLocked(o.Transcoded.Name) == nil {
			return x
		}
	}
	return nil
}

// transcodedVariantsLocked returns the variants that a worker offers now.
func (r *run) transcodedVariantsLocked() (all []playlist.Variant) {
	for name, o := range r.transcoding.offers {
		if x := r.originalLocked(o); x != nil && o.withdrawn.IsZero() {
			all = append(all, playlist.Transcoded(name, o.Rendition, x.entry))
		}
	}
	return all
}

// transcodedReportsLocked returns the reports on transcoded renditions. One that nobody plays would start where its original is.
func (r *run) transcodedReportsLocked(except string) (all []playlist.Report) {
	for _, name := range slices.Sorted(maps.Keys(r.transcoding.offers)) {
		x := r.originalLocked(r.transcoding.offers[name])
		if t := r.transcoding.played[name]; t != nil && t.warm {
			x = t.rendition
		}
		if x != nil && name != except {
			all = append(all, x.media.Report(name))
		}
	}
	return all
}

// sweepTranscodedLocked stops the renditions that nobody requests, or that no worker offers any more.
func (r *run) sweepTranscodedLocked(now time.Time) {
	if r.over != nil { // they have ended with their originals
		return
	}
	t := &r.transcoding
	maps.DeleteFunc(t.offers, func(_ string, o offer) bool { return !o.withdrawn.IsZero() && now.Sub(o.withdrawn) > withdrawnTimeout })
	for name, x := range t.played {
		if _, offered := t.offers[name]; !offered || now.Sub(x.used) > idleTargets*x.media.Target {
			x.stop()
			delete(t.played, name)
		}
	}
}
