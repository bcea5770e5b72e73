package live

import (
	"context"
	"errors"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/hls/internal/parts"
	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/hls/internal/upstream"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/replay"
)

// segment is the segmentFinder of a rendition that the publisher has.
func (x *rendition) segment(ctx context.Context, q message.Request) (s playlist.Segment, err error) {
	sequence, ok := x.locate(ctx, q)
	if !ok {
		return s, message.ErrNotFound
	}
	x.awaitSpan(ctx, func(start uint64) bool { return sequence >= start })
	if s, err = x.AwaitSegment(ctx, sequence, q.Part); errors.Is(err, message.ErrNotFound) {
		s, err = x.former(sequence)
	}
	if err != nil {
		return s, err
	}
	if q.Media.Silent() && !s.File.Silent() && s.Next != nil { // a server has lost the segment
		s = s.Lost()
		s.Parts = nil
	}
	if s.Parts == nil && !s.Missing {
		s.Parts, err = x.load(ctx, s)
	}
	return s, err
}

// checkFile fails unless a segment has the file of a request.
func checkFile(s playlist.Segment, q message.Request) error {
	s.File.Shift, s.File.DecodeLate = q.Media.Shift, q.Media.DecodeLate // another server's playlist may differ in these
	switch {
	case s.Folder.Run != q.Run, q.Part < 0 && (s.Missing || s.Next == nil):
	case q.Part >= 0 && (q.Part >= len(s.Parts) || s.Parts[q.Part].Data == nil):
	case s.FileOf(q.Part) == q.Media:
		return nil
	}
	return message.ErrNotFound
}

// available reports whether the segment of a request is in the playlist, is yet to come, or has only just left.
func (x *rendition) available(ctx context.Context, q message.Request) bool {
	sequence, ok := x.locate(ctx, q)
	x.stream.Mu.Lock()
	left := sequence < x.Media.Segments[0].Sequence
	x.stream.Mu.Unlock()
	if ok && left {
		_, err := x.former(sequence)
		return err == nil
	}
	return ok
}

// former returns a segment that has left the playlist and is still available. Older ones take the right to rewind.
func (x *rendition) former(sequence uint64) (playlist.Segment, error) {
	x.stream.Mu.Lock()
	defer x.stream.Mu.Unlock()
	r, next, first := x.RecordLocked(sequence), x.RecordLocked(sequence+1), x.Media.Segments[0]
	if r == nil || next == nil || sequence >= first.Sequence {
		return playlist.Segment{}, message.ErrNotFound
	}
	var since time.Duration // it left the playlist
	for n := sequence + 1; n < first.Sequence && x.RecordLocked(n+1) != nil; n++ {
		since += x.RecordLocked(n).Length(x.RecordLocked(n + 1))
	}
	if since > x.availabilityLocked() {
		return playlist.Segment{}, message.ErrNotFound
	}
	return x.segmentLocked(r, next), nil
}

// load returns the parts of a segment that the playlist does not hold.
func (x *rendition) load(ctx context.Context, s playlist.Segment) ([]parts.Part, error) {
	if s.File.Silent() { // which is cheap to make, and needs no publisher
		return x.fetch(ctx, feed.Source{}, s, 0)
	}
	return x.Load(ctx, x.loadOne, s)
}

// loadOne gets a segment from its publisher, or else from its replay. It returns ErrDetached while the publisher may be
// changing relays, so that the request waits.
func (x *rendition) loadOne(s playlist.Segment) ([]parts.Part, error) {
	st := x.stream
	st.Mu.Lock()
	span, field, current := x.spanLocked(s.Sequence)
	attached, mayReturn := st.attached, current && st.state != ended
	st.Mu.Unlock()
	ctx := st.Ctx
	from, err := st.Host.LookUp(replay.Path(st.Broadcast, span.Run))
	switch {
	case current && attached != nil:
		ctx, from = attached.Ctx, attached.Media
	case err != nil && mayReturn:
		return nil, message.ErrDetached
	case err != nil:
		return nil, err
	}
	made, err := upstream.FetchSegment(ctx, from, field, s.Own(), s.Next, upstream.FetchTimeout)
	if err != nil && (message.Interrupted(err) || ctx.Err() != nil || from.Broadcast.Err() != nil) {
		return nil, message.ErrDetached
	} else if err != nil {
		st.Lost(s.Track, err)
	}
	return made, err
}

// fetch makes the parts of a complete segment. live is the source of the current span.
func (x *rendition) fetch(
	ctx context.Context, live feed.Source, s playlist.Segment, timeout time.Duration,
) ([]parts.Part, error) {
	from, field, err := x.sourceOf(s.Sequence, live)
	if s.File.Silent() {
		return s.SilentParts(field), nil
	} else if err != nil {
		return nil, err
	}
	return upstream.FetchSegment(ctx, from, field, s.Own(), s.Next, timeout)
}
