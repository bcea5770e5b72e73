package recorded

import (
	"context"
	"errors"

	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/hls/internal/parts"
	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/hls/internal/presentation"
	"github.com/moqmesh/moqmesh/hls/internal/upstream"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
)

// Opener returns the recording of another run of the broadcast, for the viewer of a request.
type Opener func(ctx context.Context, id string) (*Recording, error)

// Answer returns a file of the recording, or a playlist of its timeline.
func (r *Recording) Answer(ctx context.Context, q message.Request, query string, open Opener) (_ message.Response, err error) {
	source, isAAC := sourceRendition(q.Rendition)
	switch q.At, err = parseAt(query); {
	case err != nil:
		return message.Response{}, err
	case q.Kind == message.MultivariantFile:
		return r.answerVariants(ctx, q, open)
	case q.Kind == message.MediaPlaylistFile && (q.Timeline || q.Finished || isAAC):
		return r.answerEdition(ctx, q, query, open)
	}
	x, err := r.renditions.Await(ctx, r.Base, source)
	switch {
	case err != nil:
		return message.Response{}, err
	case isAAC:
		return x.answerAAC(ctx, q)
	case q.Kind == message.InitFile:
		return x.AnswerInit(q.File)
	case q.Kind == message.MediaPlaylistFile:
		if err := r.Await(ctx, r.hasEventsLocked); err != nil {
			return message.Response{}, err
		}
		return x.AnswerPlaylist(ctx, q, query, x.annotateLocked)
	}
	s, err := x.segment(ctx, q)
	if err != nil {
		return message.Response{}, err
	}
	return message.MediaResponse(s, q), nil
}

func (x *rendition) annotateLocked(m *playlist.Media) {
	r := x.recording
	r.dateEventsLocked()
	m.DateRanges, m.Reports = r.DateRangesLocked([]timeline.Span{r.span}), r.renditions.Reports(x.Rendition)
}

// segment returns the first segment in the file of a request, with the parts of all of them.
func (x *rendition) segment(ctx context.Context, q message.Request) (s playlist.Segment, err error) {
	file, last := q.Media, max(q.Media.Through, q.Media.Sequence)
	if q.Kind == message.PartFile || file.Encoding != 0 || file.Kept != 0 || last-file.Sequence >= MaxJoined {
		return s, message.ErrNotFound
	}
	if file.Silent() {
		return x.silentSegment(ctx, file)
	}
	var all []playlist.Segment
	for sequence := file.Sequence; sequence <= last; sequence++ {
		if sequence == last && file.Frames > 0 {
			s, err = x.cutSegment(ctx, sequence, file.Frames)
		} else {
			s, err = x.AwaitSegment(ctx, sequence, -1)
		}
		if err != nil {
			return s, err
		} else if s.Missing || s.File.Silent() || all != nil && s.BeginsGroup() {
			return s, message.ErrNotFound
		}
		all = append(all, s)
	}
	s = all[0]
	s.Parts, err = x.Load(ctx, x.fetch, all...)
	return s, err
}

// silentSegment returns silence in the format of a segment.
func (x *rendition) silentSegment(ctx context.Context, file playlist.File) (s playlist.Segment, err error) {
	s, ok := x.begun(file.Sequence)
	if !ok {
		if s, err = x.AwaitSegment(ctx, file.Sequence, -1); err != nil {
			return s, err
		}
	}
	s.File = file
	s.Parts = s.SilentParts(x.Field)
	if s.Parts == nil {
		return s, message.ErrNotFound
	}
	return s, nil
}

// cutSegment returns a segment as far as it was on the air before a takeover.
func (x *rendition) cutSegment(ctx context.Context, sequence uint64, frames int) (playlist.Segment, error) {
	// The playlist may know the timeline from another replay.
	ctx, cancel := context.WithTimeoutCause(ctx, presentation.CatchUpTimeout, message.ErrNotFound)
	defer cancel()
	var cut hlsindex.Summary
	err := x.recording.Await(ctx, func() (ok bool) {
		if x.recording.timeline != nil {
			cut, ok = x.cutLocked(sequence, frames)
		}
		return ok
	})
	s, ok := x.begun(sequence)
	if err != nil || !ok {
		return s, errors.Join(err, message.ErrNotFound)
	}
	return s.Until(&hlsindex.Record{Previous: cut}), nil
}

// cutLocked returns how a span of the timeline ends, if it does so after some frames of a segment.
func (x *rendition) cutLocked(sequence uint64, frames int) (cut hlsindex.Summary, ok bool) {
	for _, s := range x.recording.timeline.Editions(x.recording.ID) {
		if s.HLS == nil {
			continue
		}
		if end := s.HLS.Ends[x.Field.Name]; end.Last == sequence && end.Summary.Cut && end.Summary.Frames == frames {
			return end.Summary, true
		}
	}
	return cut, false
}

// begun returns a segment whose record is known, even if it is not complete.
func (x *rendition) begun(sequence uint64) (s playlist.Segment, ok bool) {
	x.recording.Mu.Lock()
	defer x.recording.Mu.Unlock()
	if r := x.RecordLocked(sequence); r != nil {
		return x.segmentLocked(r, nil), true
	}
	return x.Media.Listed(sequence)
}

// fetch makes the parts of a complete segment.
func (x *rendition) fetch(s playlist.Segment) ([]parts.Part, error) {
	r := x.recording
	r.Mu.Lock()
	from := r.attached
	r.Mu.Unlock()
	if from == nil {
		return nil, message.ErrDetached
	}
	made, err := upstream.FetchRecorded(from.Ctx, from.Media, x.Field, s.Own(), s.Next)
	if err != nil && (message.Interrupted(err) || from.Ctx.Err() != nil || from.Media.Broadcast.Err() != nil) {
		return nil, message.ErrDetached
	} else if err != nil {
		r.Lost(s.Track, err)
	}
	return made, err
}
