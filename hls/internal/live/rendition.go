package live

import (
	"context"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/parts"
	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/hls/internal/presentation"
	"github.com/moqmesh/moqmesh/hls/internal/upstream"
	"github.com/moqmesh/moqmesh/internal/gate"
	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/media/events"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// rendition is a sliding playlist with parts. The mutex of the stream guards it.
type rendition struct {
	*presentation.Rendition
	stream     *Stream
	references []string // the other broadcasts whose tracks it has had; it only grows

	unfinished unfinished
	listedAt   time.Time // when the newest part of the open segment was listed
	reached    position  // of the last frame
	advanced   gate.Gate // opens when reached or the playlist changes

	shown     playlist.Segment // the open one, as it was last published
	withdrawn []withdrawal
}

// newRenditionLocked returns a rendition with the targets of the playlists, which those of a later run may be below.
func (st *Stream) newRenditionLocked(f hlsindex.Field) *rendition {
	x := &rendition{Rendition: presentation.NewRendition(st.Base, f), stream: st}
	if n := st.spans[len(st.spans)-1].HLS; n.Target >= f.Duration {
		f.Duration, f.Part = n.Target, n.Part
	}
	x.Media.Target, x.Media.PartTarget = f.Target(), f.PartTarget()
	return x
}

// serve keeps the playlist up to date. It returns nil when the index has ended, and can be called again after that or
// an error.
func (x *rendition) serve(ctx context.Context, from upstream.Sources) error {
	w := &worker{rendition: x, follower: presentation.NewFollower(x.Rendition, from)}
	w.making.Of = x.Of
	if err := w.follower.Run(ctx, w.readIndex, w.work); err != nil {
		return err
	}
	x.stream.Mu.Lock()
	defer x.stream.Mu.Unlock()
	x.Drained = true
	x.stream.reviewLocked()
	return nil
}

// segmentLocked describes the segment of a record. next is nil while it is open.
func (x *rendition) segmentLocked(r, next *hlsindex.Record) playlist.Segment {
	span, _, _ := x.spanLocked(r.Sequence)
	return x.DescribeLocked(span, r, next)
}

// publishLocked makes a change of the playlist visible.
func (x *rendition) publishLocked() {
	x.noteWithdrawalLocked()
	x.ForgetInitsLocked()
	x.PublishLocked()
	x.advanced.Open()
	x.stream.reviewLocked()
}

// windowStartLocked returns the index of the first of some segments that the playlist lists.
func (x *rendition) windowStartLocked(segments []playlist.Segment) int {
	isCues := func(t catalog.DataTrack) bool { return events.IsSCTE35(t.EventType) }
	if x.Entry.Video && slices.ContainsFunc(x.stream.Catalog.Events, isCues) {
		return playlist.EarlyWindowStart(segments, x.Media.Target)
	}
	return playlist.WindowStart(segments, x.Media.Target)
}

// position is a decode time within a segment.
type position struct {
	sequence uint64
	dts      int64
}

// reach tells transcoded renditions how far the open segment goes at least.
func (x *rendition) reach(p position) {
	x.stream.Mu.Lock()
	defer x.stream.Mu.Unlock()
	x.reached = p
	x.advanced.Open()
}

// keep remembers how far the open segment has come, in case its publisher does not return.
func (x *rendition) keep(u unfinished) {
	x.stream.Mu.Lock()
	defer x.stream.Mu.Unlock()
	if u.sequence != x.unfinished.sequence || u.summary.Frames > x.unfinished.summary.Frames {
		x.unfinished = u
	}
}

// list shows the parts of the open segment. After a lost connection they are made again, and are the same.
func (x *rendition) list(r *hlsindex.Record, so []parts.Part) {
	x.stream.Mu.Lock()
	defer x.stream.Mu.Unlock()
	if len(so) > x.Media.OpenParts() {
		s := x.segmentLocked(r, nil)
		s.Parts = so
		x.Media.Open, x.listedAt = []playlist.Segment{s}, time.Now()
		x.publishLocked()
	}
}

// partSpacing is the least time between two versions of a playlist, if the second one adds parts to a segment and ends
// it. If that arrives while the Web Worker of hls.js 1.7 parses the part before, hls.js can skip the rest of the
// segment, and stall at the hole. A short last part is ready at just that moment. The next part takes a whole part
// target, so the wait delays nothing else.
func partSpacing(m *playlist.Media) time.Duration { return m.PartTarget / 2 }

// awaitSpacing waits until a complete segment may be listed, or ctx ends; see partSpacing.
func (x *rendition) awaitSpacing(ctx context.Context, s playlist.Segment) {
	x.stream.Mu.Lock()
	listed, wait := x.Media.OpenParts(), partSpacing(&x.Media)-time.Since(x.listedAt)
	x.stream.Mu.Unlock()
	if listed > 0 && len(s.Parts) > listed && wait > 0 {
		_ = timing.Sleep(ctx, wait) // the segment is complete, and is listed in any case
	}
}

// appendLocked adds a complete segment to a live playlist, and moves its window. One that is missing keeps the parts that are
// listed already.
func (x *rendition) appendLocked(s playlist.Segment) {
	m := &x.Media
	s.Completed = time.Now()
	x.unfinished = unfinished{}
	if s.Missing || s.File.Silent() {
		s = x.replaceLocked(s)
	}
	if s.Missing {
		s.Parts = nil
		if len(m.Open) > 0 {
			s.Parts = slices.Clip(m.Open[0].Parts)
		}
		s.Parts = parts.Pad(s.Parts, s.Duration, m.PartTarget)
	}
	m.Segments, m.Open = append(m.Segments, s), nil
	if s.Next.Init != nil && !s.Next.Gap() {
		m.Open = []playlist.Segment{x.segmentLocked(s.Next, nil)}
	}
	first := x.windowStartLocked(m.Segments)
	for _, old := range m.Segments[:first] {
		if !old.Missing && !old.File.Silent() {
			x.Keep(old, x.availabilityLocked())
		}
	}
	m.Segments = slices.Clone(m.Segments[first:]) // so that nothing holds the old ones
	pinned := x.withdrawnSizeLocked()
	for _, s := range m.Segments {
		pinned += parts.Size(s.Parts)
	}
	x.PinLocked(int64(pinned))
}

// replaceLocked returns what stands in for a segment without media: silence, unless some of its parts are listed already.
func (x *rendition) replaceLocked(s playlist.Segment) playlist.Segment {
	if s = s.Lost(); s.File.Silent() {
		_, field, _ := x.spanLocked(s.Sequence)
		s.Parts = s.SilentParts(field)
		if s.Parts == nil || x.Media.OpenParts() > 0 {
			s.Missing, s.File.Silence = true, [2]int64{}
		}
	}
	return s
}

// availabilityLocked is how long a segment is served after it has left the playlist: its own duration and that of the playlist
// (RFC 8216bis, section 6.2.2).
func (x *rendition) availabilityLocked() time.Duration {
	d := 2 * x.Media.Target
	for _, s := range x.Media.Segments {
		d += s.Duration
	}
	return d
}

// endLocked ends the playlist. A segment that is still open is listed as far as it has come.
func (x *rendition) endLocked() {
	if x.Media.Ended {
		return
	}
	if u := x.unfinished; len(x.Media.Open) > 0 && u.sequence == x.Media.Next() {
		s := x.Media.Open[0].Until(&hlsindex.Record{Previous: u.summary})
		s.Parts = u.parts
		x.appendLocked(s)
	}
	x.Media.Ended = true
	x.publishLocked()
}
