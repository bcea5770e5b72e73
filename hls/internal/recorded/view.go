package recorded

import (
	"cmp"
	"sync"

	"github.com/moqmesh/moqmesh/hls/internal/dateranges"
	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/hls/internal/playlist"
)

// view is a version of one playlist of an edition, which is made once for all viewers.
type view struct {
	version string
	once    sync.Once
	held    int64 // bytes; the mutex of the recording guards it

	media       playlist.Media
	full, delta *message.Document

	variants    []playlist.Variant // of a multivariant playlist
	independent bool
}

type viewKey struct {
	rendition          string // "" = the multivariant playlist
	timeline, finished bool
	firstSpan          int // of a part that was asked for; -1 = none was
}

// view returns the playlist of an edition that a request names. It has no segments if there is no such rendition.
func (r *Recording) view(e *edition, q message.Request) *view {
	source, _ := sourceRendition(q.Rendition)
	key, size := viewKey{q.Rendition, q.Timeline, q.Finished, -1}, int64(Count(e.spans, source))*recordedSize
	if size == 0 && q.Rendition != "" {
		return &view{}
	}
	if q.Finished && q.At != nil {
		key.firstSpan = e.spans[0].Number
	}
	r.Mu.Lock()
	v := cmp.Or(r.views[key], &view{})
	if v.version != e.version {
		_ = r.Hold(size - v.held) // without it the run stops
		v = &view{version: e.version, held: size}
		r.views[key] = v
	}
	r.Mu.Unlock()
	v.once.Do(func() {
		excess := v.make(e, q)
		r.Mu.Lock()
		defer r.Mu.Unlock()
		r.NoteExcessLocked(excess)
		if r.views[key] == v { // else a newer version has taken over what it holds
			tags := v.tagBytes()
			_ = r.Hold(tags) // as above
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
func (v *view) make(e *edition, q message.Request) (excess int) {
	source, isAAC := sourceRendition(q.Rendition)
	switch {
	case q.Kind == message.MultivariantFile:
		v.variants, v.independent = Variants(e.spans), q.Finished && Independent(e.spans)
		return 0
	case q.Finished:
		v.media = Finished(e.spans, source)
	default:
		v.media = Growing(e.spans, source)
		v.media.Ended = e.ended
	}
	v.media.Reports = append(v.media.Reports, aacReports(e.spans, v.media.Reports)...)
	if isAAC {
		aacSegments(v.media.Segments)
	}
	spans := make([]dateranges.Span, len(e.spans))
	for i, s := range e.spans {
		spans[i] = dateranges.Span{Span: s.Span, Events: e.events[s.Run]}
	}
	v.media.DateRanges, excess = dateranges.List(spans)
	v.media.Folder = playlist.Folder{Run: q.Run, Rendition: q.Rendition}
	v.full = message.NewDocument(func() []byte { return v.media.Append(nil, false) })
	v.delta = message.NewDocument(func() []byte { return v.media.Append(nil, true) })
	return excess
}

func (v *view) document(delta bool) *message.Document {
	if delta {
		return v.delta
	}
	return v.full
}
