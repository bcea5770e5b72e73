package server

import (
	"context"
	"errors"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/parts"
	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/hls/internal/recorded"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
)

// keepLoaded is how long a segment that was fetched for a request stays in memory, for others who watch the same place.
const keepLoaded = 30 * time.Second

// answerMedia returns a segment or a part.
func (x *rendition) answerMedia(ctx context.Context, q request) (a response, err error) {
	var s playlist.Segment
	if x.run.recorded {
		s, err = x.recordedSegment(ctx, q)
	} else {
		s, err = x.liveSegment(ctx, q)
	}
	if err != nil {
		return a, err
	}
	return mediaResponse(s, q), nil
}

func mediaResponse(s playlist.Segment, q request) response {
	a := response{media: s.Parts, shift: hlsindex.Units(time.Duration(q.media.Shift)*time.Millisecond, s.Timescale)}
	if q.media.DecodeLate && q.part <= 0 {
		a.lateStep = max(hlsindex.Units(time.Millisecond, s.Timescale), 1) // decode times stay distinct in containers that count ms
	}
	if q.kind == partFile {
		a.media = []parts.Part{s.Parts[q.part]} // a subslice would keep the other parts in memory
	}
	return a
}

// liveSegment returns the segment that has the file of a request, with its parts.
func (x *rendition) liveSegment(ctx context.Context, q request) (s playlist.Segment, err error) {
	sequence, ok := x.sequenceOf(q.run, q.media.Sequence)
	if !ok {
		return s, errNotFound
	}
	if s, err = x.awaitSegment(ctx, sequence, q.part); err != nil {
		return s, err
	}
	if q.media.Silent() && !s.File.Silent() && s.Next != nil { // a server has lost the segment
		s = s.Lost()
		s.Parts = nil
	}
	if s.Parts == nil && !s.Missing {
		if s.Parts, err = x.load(ctx, s); err != nil {
			return s, err
		}
	}
	return s, checkFile(s, q)
}

// checkFile fails unless a live segment has the file of a request.
func checkFile(s playlist.Segment, q request) error {
	s.File.Shift, s.File.DecodeLate = q.media.Shift, q.media.DecodeLate // another server's playlist may differ in these
	switch {
	case s.Folder.Run != q.run, q.part < 0 && (s.Missing || s.Next == nil):
	case q.part >= 0 && (q.part >= len(s.Parts) || s.Parts[q.part].Data == nil):
	case s.FileOf(q.part) == q.media:
		return nil
	}
	return errNotFound
}

// recordedSegment returns the first segment in the file of a request, with the parts of all of them.
func (x *rendition) recordedSegment(ctx context.Context, q request) (s playlist.Segment, err error) {
	file, last := q.media, max(q.media.Through, q.media.Sequence)
	if q.kind == partFile || file.Encoding != 0 || file.Kept != 0 || last-file.Sequence >= recorded.MaxJoined {
		return s, errNotFound
	}
	if file.Silent() {
		return x.silentSegment(ctx, file)
	}
	var all []playlist.Segment
	for sequence := file.Sequence; sequence <= last; sequence++ {
		if sequence == last && file.Frames > 0 {
			s, err = x.cutSegment(ctx, sequence, file.Frames)
		} else {
			s, err = x.awaitSegment(ctx, sequence, -1)
		}
		if err != nil {
			return s, err
		} else if s.Missing || s.File.Silent() || all != nil && s.BeginsGroup() {
			return s, errNotFound
		}
		all = append(all, s)
	}
	s = all[0]
	s.Parts, err = x.load(ctx, all...)
	return s, err
}

// silentSegment returns silence in the format of a recorded segment.
func (x *rendition) silentSegment(ctx context.Context, file playlist.File) (s playlist.Segment, err error) {
	s, ok := x.begun(file.Sequence)
	if !ok {
		if s, err = x.awaitSegment(ctx, file.Sequence, -1); err != nil {
			return s, err
		}
	}
	s.File = file
	if s.Parts = silentParts(s, x.field); s.Parts == nil {
		return s, errNotFound
	}
	return s, nil
}

func silentParts(s playlist.Segment, field hlsindex.Field) []parts.Part {
	return parts.Silence(s.Own(), s.File.Silence[0], s.File.Silence[1], field.PartTarget())
}

// cutSegment returns a segment of a recording as far as it was on the air before a takeover.
func (x *rendition) cutSegment(ctx context.Context, sequence uint64, frames int) (playlist.Segment, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, catchUpTimeout, errNotFound) // the playlist may know the timeline from another replay
	defer cancel()
	var cut hlsindex.Summary
	err := x.run.await(ctx, func() (ok bool) {
		if x.run.timeline != nil {
			cut, ok = x.cutLocked(sequence, frames)
		}
		return ok
	})
	s, ok := x.begun(sequence)
	if err != nil || !ok {
		return s, errors.Join(err, errNotFound)
	}
	return s.Until(&hlsindex.Record{Previous: cut}), nil
}

// begun returns a segment whose record is known, even if it is not complete.
func (x *rendition) begun(sequence uint64) (s playlist.Segment, ok bool) {
	x.run.mu.Lock()
	defer x.run.mu.Unlock()
	if r := x.recordLocked(sequence); r != nil {
		return x.segmentLocked(r, nil), true
	}
	return listed(&x.media, sequence)
}

// awaitSegment returns a segment of the playlist. It waits for what is about to come: the segment or, if part is not negative, that
// part of it. That is a hinted one, or what another server has listed a moment earlier.
func (x *rendition) awaitSegment(ctx context.Context, sequence uint64, part int) (playlist.Segment, error) {
	m, err := x.await(ctx, func(m *playlist.Media) bool {
		next := m.Next()
		return m.Ended || sequence < next || sequence > next+1 || sequence == next && part >= 0 && part < m.OpenParts()
	})
	s, ok := listed(&m, sequence)
	switch {
	case errors.Is(err, errLate):
		return s, errNotFound
	case err != nil || ok:
		return s, err
	case sequence == m.Next() && m.OpenParts() > 0:
		return m.Open[0], nil
	}
	if s = x.former(sequence); s.Record == nil {
		return s, errNotFound
	}
	return s, nil
}

// former returns a segment that has left a live playlist and is still available; otherwise the zero value. Older ones take the right
// to rewind.
func (x *rendition) former(sequence uint64) playlist.Segment {
	x.run.mu.Lock()
	defer x.run.mu.Unlock()
	r, next, first := x.recordLocked(sequence), x.recordLocked(sequence+1), x.media.Segments[0]
	if r == nil || next == nil || sequence >= first.Sequence {
		return playlist.Segment{}
	}
	var since time.Duration // it left the playlist
	for n := sequence + 1; n < first.Sequence && x.recordLocked(n+1) != nil; n++ {
		since += x.recordLocked(n).Length(x.recordLocked(n + 1))
	}
	if since > x.availabilityLocked() {
		return playlist.Segment{}
	}
	return x.segmentLocked(r, next)
}

// load returns the parts of consecutive segments that no playlist holds.
func (x *rendition) load(ctx context.Context, segments ...playlist.Segment) ([]parts.Part, error) {
	if s := segments[0]; s.File.Silent() { // which is cheap to make, and needs no publisher
		x.run.mu.Lock()
		_, field, _ := x.spanLocked(s.Sequence)
		x.run.mu.Unlock()
		return silentParts(s, field), nil
	}
	var size int64
	for _, s := range segments {
		size += s.Next.Previous.Bytes
	}
	if size > hlsindex.MaxBytes {
		return nil, errNotFound
	}
	key := cacheKey{rendition: x, sequence: segments[0].Sequence, joined: len(segments) - 1, cut: segments[len(segments)-1].File.Frames}
	return x.run.service.cache.get(ctx, key, size, keepLoaded, func() (all []parts.Part, err error) {
		for _, s := range segments {
			made, err := x.loadOne(s)
			if err != nil {
				return nil, err
			}
			all = append(all, made...)
		}
		return all, nil
	})
}

func (x *rendition) loadOne(s playlist.Segment) ([]parts.Part, error) {
	r := x.run
	r.mu.Lock()
	from := r.attached
	r.mu.Unlock()
	if from == nil && r.recorded {
		return nil, errDetached
	} else if from == nil {
		return nil, errNotFound
	}
	made, err := x.fetch(from.ctx, from.media, s, fetchTimeout)
	if err != nil && r.recorded && (interrupted(err) || from.ctx.Err() != nil || from.media.Broadcast.Err() != nil) {
		return nil, errDetached
	} else if err != nil && from.ctx.Err() == nil {
		r.service.lost(r, s.Track, err)
	}
	return made, err
}

// fetch makes the parts of a complete segment. live is the source of the current span.
func (x *rendition) fetch(ctx context.Context, live feed.Source, s playlist.Segment, timeout time.Duration) ([]parts.Part, error) {
	from, field, err := x.sourceOf(s.Sequence, live)
	if s.File.Silent() {
		return silentParts(s, field), nil
	} else if err != nil {
		return nil, err
	}
	return fetchSegment(ctx, from, field, s.Own(), s.Next, timeout)
}

// cutLocked returns how a span of the recording's timeline ends, if it does so after some frames of a segment.
func (x *rendition) cutLocked(sequence uint64, frames int) (cut hlsindex.Summary, ok bool) {
	for _, s := range x.run.timeline.Editions(x.run.recording) {
		if s.HLS == nil {
			continue
		}
		if end := s.HLS.Ends[x.field.Name]; end.Last == sequence && end.Summary.Cut && end.Summary.Frames == frames {
			return end.Summary, true
		}
	}
	return cut, false
}
