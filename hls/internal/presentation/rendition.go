package presentation

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/hls/internal/parts"
	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/internal/gate"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
)

// Rendition is one media playlist. The mutex of its presentation guards it.
type Rendition struct {
	Of    *Base
	Entry hlsindex.Rendition // in the last catalog that had it
	Field hlsindex.Field     // of the current span; it changes only while no Follower runs

	Records []*hlsindex.Record // the newest of its index, consecutive
	Indexed gate.Gate          // opens when Records changes
	Drained bool               // the index of the current span has ended, and all of it is listed

	Media       playlist.Media                // without segments until it is ready; those that it has never change
	changed     gate.Gate                     // opens when Media does
	documents   map[variant]*message.Document // of Media, as far as they were asked for
	annotations int                           // of the presentation, when the documents were written
	pinned      int64                         // bytes

	inits      map[string][]byte // by URI
	lastInit   []byte
	lastMap    string
	hasSilence bool // silence can be made in the format of lastInit
}

// variant is one way to write a playlist: its URIs depend on its own URL.
type variant struct {
	run, file string
	delta     bool
	first     uint64 // the lowest segment that it lists
	since     int64  // when its viewers' stream became public, in Unix ms
}

const (
	// maxVariants bounds the documents that are kept of a playlist.
	maxVariants = 4
	// maxInits is how many init segments a rendition may have beyond one for each record.
	maxInits = 64
)

// NewRendition returns a rendition with an empty playlist, which has no parts.
func NewRendition(of *Base, f hlsindex.Field) *Rendition {
	return &Rendition{
		Of: of, Field: f, Media: playlist.Media{Target: f.Target()},
		inits: make(map[string][]byte), documents: make(map[variant]*message.Document),
	}
}

// ReadyLocked reports whether the playlist has a segment.
func (x *Rendition) ReadyLocked() bool { return len(x.Media.Segments) > 0 }

// RecordLocked returns the record of a segment; nil = it is not known, or no longer.
func (x *Rendition) RecordLocked(sequence uint64) *hlsindex.Record {
	if len(x.Records) == 0 || sequence-x.Records[0].Sequence >= uint64(len(x.Records)) {
		return nil
	}
	return x.Records[sequence-x.Records[0].Sequence]
}

// DescribeLocked returns the segment of a record of a span. next is nil while the segment is open.
func (x *Rendition) DescribeLocked(span timeline.Span, r, next *hlsindex.Record) playlist.Segment {
	s := playlist.Segment{
		Record: r, Map: x.MapLocked(r.Init), Folder: playlist.Folder{Run: span.Source, Rendition: x.Field.Name},
		File: playlist.File{Sequence: r.Sequence - uint64(span.HLS.Starts[x.Field.Name].Offset), Shift: span.HLS.Shift},
	}
	if x.Entry.Video && x.discontinuousLocked(r, span) {
		s = s.AfterDiscontinuity()
	}
	s.HasSilence = x.hasSilence
	if next != nil {
		s = s.Until(next)
	}
	return s
}

// discontinuousLocked reports whether a discontinuity comes just before a segment of a span.
func (x *Rendition) discontinuousLocked(r *hlsindex.Record, span timeline.Span) bool {
	if span.Number > 0 && r.Sequence == span.HLS.Starts[x.Field.Name].Sequence() {
		return true
	}
	before := x.RecordLocked(r.Sequence - 1)
	if before == nil && x.ReadyLocked() {
		s, _ := x.Media.Listed(r.Sequence - 1)
		before = s.Record
	}
	return before != nil && before.Discontinuity != r.Discontinuity
}

// MapLocked returns the URI of an init segment, and serves it from now on.
func (x *Rendition) MapLocked(init []byte) string {
	if bytes.Equal(init, x.lastInit) {
		return x.lastMap
	}
	sum := sha256.Sum256(init)
	x.lastInit, x.lastMap = init, fmt.Sprintf("init-%x.mp4", sum[:8])
	x.hasSilence = parts.HasSilence(init)
	x.inits[x.lastMap] = init
	return x.lastMap
}

// InitsLocked returns the number of init segments that the rendition serves.
func (x *Rendition) InitsLocked() int { return len(x.inits) }

// ForgetInitsLocked drops the init segments that a sliding window has left behind, once there are too many.
func (x *Rendition) ForgetInitsLocked() {
	if len(x.inits) <= maxInits+len(x.Records) {
		return
	}
	x.inits = map[string][]byte{x.lastMap: x.lastInit}
	for _, s := range slices.Concat(x.Media.Segments, x.Media.Open) {
		x.inits[s.Map] = s.Init
	}
}

// PublishLocked makes a change of Media visible to the requests for the rendition. The caller reviews the presentation.
func (x *Rendition) PublishLocked() {
	clear(x.documents)
	x.changed.Open()
}

// PinLocked sets how much memory the rendition holds.
func (x *Rendition) PinLocked(bytes int64) {
	_ = x.Of.Hold(bytes - x.pinned) // without it the presentation stops
	x.pinned = bytes
}

// CheckLocked returns the invariant that the rendition breaks, if any.
func (x *Rendition) CheckLocked() error {
	for i, r := range x.Records {
		if r.Sequence != x.Records[0].Sequence+uint64(i) {
			return fmt.Errorf("record %d follows %d", r.Sequence, x.Records[i-1].Sequence)
		}
	}
	all := slices.Concat(x.Media.Segments, x.Media.Open)
	for i, s := range all {
		switch {
		case s.Sequence != all[0].Sequence+uint64(i):
			return fmt.Errorf("segment %d follows %d", s.Sequence, all[i-1].Sequence)
		case i > 0 && s.Discontinuity < all[i-1].Discontinuity:
			return fmt.Errorf("the count of discontinuities goes back at segment %d", s.Sequence)
		case (s.Next != nil) != (i < len(x.Media.Segments)):
			return fmt.Errorf("segment %d is listed as complete and is open, or the reverse", s.Sequence)
		case s.Folder.Rendition == x.Field.Name && x.inits[s.Map] == nil:
			return fmt.Errorf("the init segment of segment %d is not served", s.Sequence)
		}
	}
	return nil
}
