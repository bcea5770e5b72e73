package server

import (
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"fmt"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/parts"
	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/internal/gate"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
)

// rendition is one media playlist of a run. The mutex of the run guards it.
type rendition struct {
	run        *run
	entry      hlsindex.Rendition // in the last catalog that had it
	field      hlsindex.Field     // of the current span; it changes only while no follower runs
	references []string           // the other broadcasts whose tracks it has had; it only grows

	records []*hlsindex.Record // consecutive
	indexed gate.Gate          // opens when records changes

	media    playlist.Media        // without segments until it is ready; those that it has never change
	changed  gate.Gate             // opens when media does
	versions map[version]*document // of media, as far as they were asked for
	pinned   int64                 // bytes

	drained    bool // the index of the current span has ended, and all of it is listed
	unfinished unfinished
	reached    position  // of the last live frame
	advanced   gate.Gate // opens when reached or media changes

	inits      map[string][]byte // by URI
	lastInit   []byte
	lastMap    string
	hasSilence bool // for lastInit
}

// version is one way to write a playlist: its URIs depend on its own URL.
type version struct {
	run, file string
	delta     bool
}

// maxVersions bounds those that are kept of a playlist.
const maxVersions = 4

func newRendition(r *run, f hlsindex.Field, n *timeline.Numbering) *rendition {
	x := &rendition{run: r, field: f, inits: make(map[string][]byte), versions: make(map[version]*document)}
	if n.Target >= f.Duration {
		f.Duration, f.Part = n.Target, n.Part
	}
	if x.media.Target = f.Target(); !r.recorded {
		x.media.PartTarget = f.PartTarget()
	}
	return x
}

func (x *rendition) readyLocked() bool { return len(x.media.Segments) > 0 }

// recordLocked returns the record of a segment; nil = it is not known, or no longer.
func (x *rendition) recordLocked(sequence uint64) *hlsindex.Record {
	if len(x.records) == 0 || sequence-x.records[0].Sequence >= uint64(len(x.records)) {
		return nil
	}
	return x.records[sequence-x.records[0].Sequence]
}

// segmentLocked describes the segment of a record. next is nil while it is open.
func (x *rendition) segmentLocked(r, next *hlsindex.Record) playlist.Segment {
	span, _, _ := x.spanLocked(r.Sequence)
	s := playlist.Segment{
		Record: r, Map: x.mapLocked(r.Init), Folder: playlist.Folder{Run: span.Source, Rendition: x.field.Name},
		File: playlist.File{Sequence: r.Sequence - uint64(span.HLS.Starts[x.field.Name].Offset), Shift: span.HLS.Shift},
	}
	if x.entry.Video && x.discontinuousLocked(r, span) {
		s = s.AfterDiscontinuity()
	}
	if s.HasSilence = x.hasSilence; next != nil {
		s = s.Until(next)
	}
	return s
}

// discontinuousLocked reports whether a discontinuity comes just before a segment of a span.
func (x *rendition) discontinuousLocked(r *hlsindex.Record, span timeline.Span) bool {
	if span.Number > 0 && r.Sequence == span.HLS.Starts[x.field.Name].Sequence() {
		return true
	}
	before := x.recordLocked(r.Sequence - 1)
	if before == nil && x.readyLocked() {
		s, _ := listed(&x.media, r.Sequence-1)
		before = s.Record
	}
	return before != nil && before.Discontinuity != r.Discontinuity
}

// maxInits is how many init segments a rendition has before it forgets those that no record needs.
const maxInits = 64

// mapLocked returns the URI of an init segment, and serves it from now on.
func (x *rendition) mapLocked(init []byte) string {
	if bytes.Equal(init, x.lastInit) {
		return x.lastMap
	}
	sum := sha256.Sum256(init)
	x.lastInit, x.lastMap = init, fmt.Sprintf("init-%x.mp4", sum[:8])
	x.hasSilence = parts.HasSilence(init)
	if len(x.inits) >= maxInits+len(x.records) && !x.run.recorded {
		listed := make(map[string][]byte)
		for _, s := range x.media.Segments {
			listed[s.Map] = s.Init
		}
		x.inits = listed
	}
	x.inits[x.lastMap] = init
	return x.lastMap
}

// publishLocked makes a change of media visible.
func (x *rendition) publishLocked() {
	clear(x.versions)
	x.changed.Open()
	x.advanced.Open()
	x.run.reviewLocked()
}

// pinLocked sets how much memory the rendition holds.
func (x *rendition) pinLocked(bytes int64) {
	_ = x.run.hold(bytes - x.pinned) // without it the run stops
	x.pinned = bytes
}

// await waits until the playlist is as wanted, but no longer than three target durations, and returns it.
func (x *rendition) await(ctx context.Context, want func(*playlist.Media) bool) (m playlist.Media, err error) {
	r := x.run
	var timeout <-chan time.Time
	for {
		r.mu.Lock()
		if m = x.media; want(&x.media) {
			r.mu.Unlock()
			return m, nil
		}
		changed := x.changed.Next()
		r.mu.Unlock()
		if timeout == nil {
			timer := time.NewTimer(3 * m.Target)
			defer timer.Stop() //nolint:gocritic // once
			timeout = timer.C
		}
		select {
		case <-changed:
		case <-timeout:
			return m, errLate
		case <-r.stopped:
			return m, errStopped
		case <-ctx.Done():
			return m, context.Cause(ctx)
		}
	}
}

// playlist returns the playlist as it is now.
func (x *rendition) playlist(v version) *document {
	r := x.run
	r.mu.Lock()
	defer r.mu.Unlock()
	if x.versions[v] == nil {
		m := x.media
		m.DateRanges = r.dateRangesLocked()
		m.Folder, m.File = playlist.Folder{Run: v.run, Rendition: x.field.Name}, v.file
		for _, other := range r.renditions {
			if other != x && other.readyLocked() {
				m.Reports = append(m.Reports, other.media.Report(other.field.Name))
			}
		}
		m.Reports = append(m.Reports, r.transcodedReportsLocked(x.field.Name)...)
		if len(x.versions) == maxVersions {
			clear(x.versions)
		}
		x.versions[v] = newDocument(func() []byte { return m.Append(make([]byte, 0, 4096), v.delta) })
	}
	return x.versions[v]
}

// document is a version of a playlist, which is written and compressed once, without a lock.
type document struct{ plain, gzipped func() []byte }

var compressors = sync.Pool{New: func() any { return gzip.NewWriter(nil) }}

func newDocument(write func() []byte) *document {
	d := &document{plain: sync.OnceValue(write)}
	d.gzipped = sync.OnceValue(func() []byte {
		var b bytes.Buffer
		w := compressors.Get().(*gzip.Writer)
		defer compressors.Put(w)
		w.Reset(&b)
		_, _ = w.Write(d.plain()) // a Buffer takes everything
		_ = w.Close()
		return b.Bytes()
	})
	return d
}
