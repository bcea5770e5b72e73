package message

import (
	"bytes"
	"compress/gzip"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/parts"
	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
)

// Response is a successful answer: a playlist, media, a thumbnail, or a redirection.
type Response struct {
	Playlist *Document
	MaxAge   time.Duration // for which caches may keep the playlist
	Media    []parts.Part  // which never changes
	Shift    int64         // is added to the timestamps of the media
	LateStep int64         // unless it is 0, the first part is decoded late, with this step
	Private  bool          // the answer depends on the token, even if the broadcast is public
	Run      string        // of which a thumbnail is; its JPEG is the media
	Location string        // unless it is "", the name of another file in the same folder, which stands in
}

// MediaResponse returns the segment, or the part of it, that a request names.
func MediaResponse(s playlist.Segment, q Request) Response {
	a := Response{Media: s.Parts, Shift: hlsindex.Units(time.Duration(q.Media.Shift)*time.Millisecond, s.Timescale)}
	if q.Media.DecodeLate && q.Part <= 0 {
		// Decode times stay distinct in containers that count ms.
		a.LateStep = max(hlsindex.Units(time.Millisecond, s.Timescale), 1)
	}
	if q.Kind == PartFile {
		a.Media = []parts.Part{s.Parts[q.Part]} // a subslice would keep the other parts in memory
	}
	return a
}

// MetBy reports whether a request need not wait for a later version of a playlist.
func (d Directives) MetBy(m *playlist.Media) bool { return !d.Blocking || m.Has(d.Sequence, d.Part) }

// Answer follows the rules for blocking reloads (RFC 8216bis, section 6.2.5.2), and those for caches (appendix B.1).
func (d Directives) Answer(m *playlist.Media, valid bool, text *Document) (Response, error) {
	switch {
	case !valid && !m.Ended:
		return Response{}, ErrDirectives
	case d.Blocking || m.Ended:
		return Response{Playlist: text, MaxAge: 6 * m.Target}, nil
	}
	return Response{Playlist: text, MaxAge: m.Target / 2}, nil
}

// Document is a version of a playlist, which is written and compressed once, without a lock.
type Document struct{ Plain, Gzipped func() []byte }

var compressors = sync.Pool{New: func() any { return gzip.NewWriter(nil) }}

// NewDocument returns a document that calls write when it is first read.
func NewDocument(write func() []byte) *Document {
	d := &Document{Plain: sync.OnceValue(write)}
	d.Gzipped = sync.OnceValue(func() []byte {
		var b bytes.Buffer
		w := compressors.Get().(*gzip.Writer)
		defer compressors.Put(w)
		w.Reset(&b)
		_, _ = w.Write(d.Plain()) // a Buffer takes everything
		_ = w.Close()
		return b.Bytes()
	})
	return d
}
