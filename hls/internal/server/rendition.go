package hls

import (
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"fmt"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/gate"
	"github.com/moqmesh/moqmesh/internal/hls/playlist"
	"github.com/moqmesh/moqmesh/internal/hlsindex"
)

// rendition is one media playlist of a run. The mutex of the run guards it.
type rendition struct {
	run   *run
	field hlsindex.Field

	records []*hlsindex.Record // consecutive
	indexed gate.Gate          // opens when records changes

	media    playlist.Media // without segments until it is ready; those that it has never change
	changed  gate.Gate      // opens when media does
	versions [2]*document   // of media, in full and as a delta update; nil = not asked for yet
	pinned   int64          // bytes

	inits    map[string][]byte // by URI
	lastInit []byte
	lastMap  string
}

func newRendition(r *run, f hlsindex.Field) *rendition {
	x := &rendition{run: r, field: f, media: playlist.Media{Target: f.Target()}, inits: make(map[string][]byte)}
	if !r.recorded {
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
	s := playlist.Segment{Record: r, Next: next, Map: x.mapLocked(r.Init)}
	if next != nil {
		s.Duration, s.Missing = r.Length(next), r.Gap() || next.Previous.Frames == 0
	}
	return s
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
	x.versions = [2]*document{}
	x.changed.Open()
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

// playlist returns the newest version of the playlist.
func (x *rendition) playlist(delta bool) *document {
	r := x.run
	r.mu.Lock()
	defer r.mu.Unlock()
	version := &x.versions[0]
	if delta = delta && r.recorded; delta {
		version = &x.versions[1]
	}
	if *version == nil {
		m := x.media
		for _, other := range r.renditions {
			if other != x && other.readyLocked() {
				m.Reports = append(m.Reports, other.media.Report(other.field.Name))
			}
		}
		*version = newDocument(func() []byte { return m.Append(make([]byte, 0, 4096), delta) })
	}
	return *version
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
