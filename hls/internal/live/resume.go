package live

import (
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/parts"
	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/hls/internal/resume"
	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/media/container"
)

// This file carries a stream from one process to the next. There it goes on as it does after the loss of a relay: it is
// searching, and keeps its playlists as they are.

// Suspend returns what continues a stream that has stopped and whose goroutines have returned. ok is false if it has no
// playlists that could go on.
func (st *Stream) Suspend() (s resume.Stream, ok bool) {
	st.Mu.Lock()
	defer st.Mu.Unlock()
	if !st.SettledLocked() || !st.endedAt.IsZero() || st.handedOver {
		return s, false
	}
	s = resume.Stream{
		Broadcast: st.Broadcast, Owner: st.OwnerLocked(), Began: st.began, Heard: st.heard.Load(),
		Author: uint8(st.author), Numberer: uint8(st.numberer), Spans: st.spans, Takeovers: st.takeovers,
		Replays: st.replays, Entries: st.Catalog.Renditions, DateRanges: st.dateRangesLocked(),
	}
	for _, x := range st.renditions.Ready() {
		u := x.unfinished
		s.Renditions = append(s.Renditions, resume.Rendition{
			Playlist: x.suspendLocked(), Entry: x.Entry, Records: x.Records, References: x.references,
			Unfinished: resume.Unfinished{Sequence: u.sequence, Summary: u.summary, Parts: u.parts},
		})
	}
	for _, name := range slices.Sorted(maps.Keys(st.transcoding.played)) {
		if t := st.transcoding.played[name]; t.warm {
			s.Transcoded = append(s.Transcoded, t.worker.suspendLocked())
		}
	}
	return s, true
}

func (x *rendition) suspendLocked() resume.Playlist {
	m := x.Media
	return resume.Playlist{
		Field: x.Field, Target: m.Target, PartTarget: m.PartTarget, Segments: slices.Clone(m.Segments), Open: slices.Clone(m.Open),
	}
}

func (w *transcodedWorker) suspendLocked() resume.Transcoded {
	return resume.Transcoded{
		Playlist: w.rendition.suspendLocked(), Original: w.original.Field.Name, Offer: w.offer.Rendition,
		Expired: slices.Clone(w.expired), Decodable: w.decodable, Progress: w.interrupted,
	}
}

var errIncomplete = errors.New("a playlist lacks its segments, its span or its original")

// Resume gives a new stream the playlists of one that was suspended. Call it before Serve, and stop the stream if it fails.
func (st *Stream) Resume(s resume.Stream) error {
	workers, err := st.restore(s)
	if err == nil {
		err = st.Check()
	}
	if err != nil {
		return err
	}
	st.Mu.Lock()
	defer st.Mu.Unlock()
	for _, w := range workers {
		w.startLocked()
	}
	return nil
}

// restore returns the workers of the transcoded renditions, which are not yet played.
func (st *Stream) restore(s resume.Stream) (workers []*transcodedWorker, err error) {
	st.Mu.Lock()
	defer st.Mu.Unlock()
	if len(s.Spans) == 0 {
		return nil, errIncomplete
	}
	st.began, st.author, st.numberer = s.Began, author(s.Author), numberer(s.Numberer)
	st.id, st.spans, st.takeovers = s.Spans[len(s.Spans)-1].Source, s.Spans, s.Takeovers
	st.Catalog.Renditions, st.inherited = s.Entries, s.DateRanges
	st.heard.Store(s.Heard)
	maps.Copy(st.replays, s.Replays)
	if err := st.checkSpansLocked(); err != nil {
		return nil, err
	}
	for _, r := range s.Renditions {
		x, err := st.restoreRenditionLocked(r.Playlist, nil)
		if err != nil {
			return nil, err
		}
		x.Entry, x.Records, x.references = r.Entry, r.Records, r.References
		x.unfinished = unfinished{r.Unfinished.Sequence, r.Unfinished.Summary, r.Unfinished.Parts}
		st.renditions = append(st.renditions, x)
	}
	for _, t := range s.Transcoded {
		w, err := st.restoreTranscodedLocked(t)
		if err != nil {
			return nil, err
		}
		workers = append(workers, w)
	}
	st.reviewLocked()
	return workers, nil
}

func (st *Stream) restoreRenditionLocked(p resume.Playlist, expired []playlist.Segment) (*rendition, error) {
	all := slices.Concat(expired, p.Segments, p.Open)
	if len(p.Segments) == 0 || slices.ContainsFunc(all, func(s playlist.Segment) bool { return s.Record == nil }) {
		return nil, errIncomplete
	}
	x := st.newRenditionLocked(p.Field)
	x.Media = playlist.Media{Target: p.Target, PartTarget: p.PartTarget, Segments: p.Segments, Open: p.Open}
	var size int
	for _, s := range all {
		size += parts.Size(s.Parts)
		if s.Folder.Rendition == x.Field.Name { // and not the original, which stands in
			x.MapLocked(s.Init)
		}
	}
	x.PinLocked(int64(size))
	x.noteWithdrawalLocked()
	return x, nil
}

// restoreTranscodedLocked counts the offer as withdrawn until a transcoder makes it again.
func (st *Stream) restoreTranscodedLocked(t resume.Transcoded) (*transcodedWorker, error) {
	original := st.renditions.Find(t.Original)
	if original == nil {
		return nil, errIncomplete
	}
	init, err := cmaf.ParseInit(t.Offer.Init)
	if err != nil {
		return nil, err
	}
	x, err := st.restoreRenditionLocked(t.Playlist, t.Expired)
	if err != nil {
		return nil, err
	}
	o := offer{Track: container.Track{Rendition: t.Offer, Parsed: init}, withdrawn: time.Now()}
	st.transcoding.offers[x.Field.Name] = o
	w := newTranscodedWorker(x, original, o)
	w.warm, w.expired = true, t.Expired
	w.sequence, w.decodable, w.interrupted = x.Media.Next(), t.Decodable, t.Progress
	return w, nil
}
