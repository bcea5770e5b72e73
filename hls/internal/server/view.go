package server

import (
	"cmp"
	"sync"

	"github.com/moqmesh/moqmesh/hls/internal/dateranges"
	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/hls/internal/recorded"
)

// view is a version of one playlist of an edition, which is made once for all viewers.
type view struct {
	version string
	once    sync.Once
	held    int64 // bytes; the mutex of the run guards it

	media       playlist.Media
	full, delta *document

	variants    []playlist.Variant // of a multivariant playlist
	independent bool
}

type viewKey struct {
	rendition          string // "" = the multivariant playlist
	timeline, finished bool
}

// view returns the playlist of an edition that a request names. It has no segments if there is no such rendition.
func (r *run) view(e *edition, q request) *view {
	key, size := viewKey{q.rendition, q.timeline, q.finished}, int64(recorded.Count(e.spans, q.rendition))*recordedSize
	if size == 0 && q.rendition != "" {
		return &view{}
	}
	r.mu.Lock()
	v := cmp.Or(r.views[key], &view{})
	if v.version != e.version {
		_ = r.hold(size - v.held) // without it the run stops
		v = &view{version: e.version, held: size}
		r.views[key] = v
	}
	r.mu.Unlock()
	v.once.Do(func() {
		excess := v.make(e, q)
		r.mu.Lock()
		defer r.mu.Unlock()
		r.noteExcessLocked(excess)
		if r.views[key] == v { // else a newer version has taken over what it holds
			tags := v.tagBytes()
			_ = r.hold(tags) // as above
			v.held += tags
		}
	})
	return v
}

// tagBytes is about the memory for the view's date ranges, which its two documents repeat.
func (v *view) tagBytes() (n int64) {
	for _, r := range v.media.DateRanges {
		n += 3 * int64(len(r.Attributes))
	}
	return n
}

// make returns how many date ranges are beyond the limit of a playlist.
func (v *view) make(e *edition, q request) (excess int) {
	switch {
	case q.kind == multivariantFile:
		v.variants, v.independent = recorded.Variants(e.spans), q.finished && recorded.Independent(e.spans)
		return 0
	case q.finished:
		v.media = recorded.Finished(e.spans, q.rendition)
	default:
		v.media = recorded.Growing(e.spans, q.rendition)
		v.media.Ended = e.ended
	}
	spans := make([]dateranges.Span, len(e.spans))
	for i, s := range e.spans {
		spans[i] = dateranges.Span{Span: s.Span, Events: e.events[s.Run]}
	}
	v.media.DateRanges, excess = dateranges.List(spans)
	v.media.Folder = playlist.Folder{Run: q.run, Rendition: q.rendition}
	v.full = newDocument(func() []byte { return v.media.Append(nil, false) })
	v.delta = newDocument(func() []byte { return v.media.Append(nil, true) })
	return excess
}

func (v *view) document(delta bool) *document {
	if delta {
		return v.delta
	}
	return v.full
}
