package live

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
)

// Answer returns a file of the stream.
func (st *Stream) Answer(ctx context.Context, q message.Request, query string, may Access) (message.Response, error) {
	if q.Kind == message.MultivariantFile {
		return st.answerVariants(ctx, query, may)
	}
	x, err := st.renditions.Await(ctx, st.Base, q.Rendition)
	if errors.Is(err, message.ErrNotFound) {
		t, err := st.play(ctx, q.Rendition)
		if err != nil {
			return message.Response{}, err
		}
		q.First, err = t.original.firstSince(ctx, q.Since)
		if err != nil {
			return message.Response{}, err
		}
		return t.answer(ctx, q, query, t.segment)
	} else if err != nil {
		return message.Response{}, err
	}
	q.First, err = x.firstSince(ctx, q.Since)
	if err != nil {
		return message.Response{}, err
	}
	a, err := x.answer(ctx, q, query, x.segment)
	ok, private := x.permits(may) // only now is it known which tracks the answer can have
	if !ok {
		return message.Response{}, message.ErrNotFound
	}
	a.Private = private
	return a, err
}

// AwaitRun fails unless the stream has the run that a request names. Another server may have listed the next publisher
// a moment earlier, so it waits while it has none, or the archive has that one.
func (st *Stream) AwaitRun(ctx context.Context, q message.Request) error {
	if q.Run == "" {
		return nil
	}
	var known bool
	decided := func() bool {
		known = st.hasLocked(q)
		return known || st.state == following
	}
	err := st.Await(ctx, decided)
	if err == nil && !known {
		st.awaitTakeover(ctx, q.Run)
		err = st.Await(ctx, decided)
	}
	switch {
	case errors.Is(err, errReplaced):
		return message.ErrDetached
	case err == nil && !known:
		return message.ErrNotFound
	}
	return err
}

// Verify returns the id of the run that a request is for, unless its segment left the playlist too long ago.
func (st *Stream) Verify(ctx context.Context, q message.Request) (id string, err error) {
	err = st.Await(ctx, func() bool {
		id = cmp.Or(q.Run, st.id)
		return id != ""
	})
	if err != nil || q.Kind != message.SegmentFile && q.Kind != message.PartFile {
		return id, err
	}
	x, err := st.renditions.Await(ctx, st.Base, q.Rendition)
	if errors.Is(err, message.ErrNotFound) {
		var t *transcodedRendition
		if t, err = st.play(ctx, q.Rendition); err == nil {
			x = t.original
		}
	}
	if err == nil {
		q.First, err = x.firstSince(ctx, q.Since)
	}
	if err == nil && (st.deleted(ctx, q.Run) || !x.available(ctx, q) || x.precedes(ctx, q)) {
		err = message.ErrNotFound
	}
	return id, err
}

// fallbackParameter in the query of index.m3u8 asks for [playlist.Index.AlwaysFallback].
const fallbackParameter = "audio=fallback"

// answerVariants returns the multivariant playlist.
func (st *Stream) answerVariants(ctx context.Context, query string, may Access) (message.Response, error) {
	if err := st.Await(ctx, st.SettledLocked); err != nil {
		return message.Response{}, err
	}
	st.awaitOffers(ctx)
	withheld, private := st.withheld(may)
	st.Mu.Lock()
	defer st.Mu.Unlock()
	var entries []hlsindex.Rendition
	var segments [][]playlist.Segment
	var start, target time.Duration
	for _, entry := range st.Catalog.Renditions {
		if entry.HLS == nil {
			continue
		}
		if x := st.renditions.Find(entry.HLS.Name); x != nil && x.ReadyLocked() && !slices.Contains(withheld, x) {
			entries, segments, target = append(entries, entry), append(segments, x.Media.Segments), x.Field.Target()
			if entry.Video {
				start = max(start, x.Media.Start())
			}
		}
	}
	if entries == nil {
		return message.Response{}, message.ErrLate
	}
	index := playlist.Index{Folder: st.id + "/", File: message.PlaylistName(false, 0), Start: start}
	index.AlwaysFallback = slices.Contains(strings.Split(query, "&"), fallbackParameter)
	index.Variants = st.transcodedVariantsLocked()
	text := message.NewDocument(func() []byte {
		for i, entry := range entries {
			index.Variants = append(index.Variants, playlist.Measure(entry, segments[i]))
		}
		return index.Bytes()
	})
	return message.Response{Playlist: text, MaxAge: target / 2, Private: private}, nil
}

// segmentFinder returns the segment with the number of a request, and its parts.
type segmentFinder func(context.Context, message.Request) (playlist.Segment, error)

// answer returns a file of the rendition.
func (x *rendition) answer(
	ctx context.Context, q message.Request, query string, find segmentFinder,
) (message.Response, error) {
	switch {
	case q.Kind == message.MediaPlaylistFile:
		return x.AnswerPlaylist(ctx, q, query, func(m *playlist.Media) { x.annotateLocked(m, q.Since) })
	case x.stream.deleted(ctx, q.Run), q.Kind != message.InitFile && x.precedes(ctx, q):
		return message.Response{}, message.ErrNotFound
	case q.Kind == message.InitFile:
		if a, err := x.AnswerInit(q.File); err == nil {
			return a, nil
		}
		x.awaitSpan(ctx, func(uint64) bool { return true })
		return x.AnswerInit(q.File)
	}
	return x.answerMedia(ctx, q, find)
}

// answerMedia returns a segment or a part.
func (x *rendition) answerMedia(ctx context.Context, q message.Request, find segmentFinder) (message.Response, error) {
	if kept, ok := x.findWithdrawn(q); ok { // find would wait for the segment that takes its place
		return message.MediaResponse(kept, q), nil
	}
	s, err := find(ctx, q)
	if err == nil && checkFile(s, q) == nil {
		return message.MediaResponse(s, q), nil
	}
	if kept, ok := x.findWithdrawn(q); ok { // it was withdrawn during the search
		return message.MediaResponse(kept, q), nil
	}
	if err != nil {
		return message.Response{}, err
	}
	if name, ok := x.otherCut(ctx, s, q); ok {
		return message.Response{Location: name}, nil
	}
	return message.Response{}, message.ErrNotFound
}

func (x *rendition) annotateLocked(m *playlist.Media, since time.Time) {
	st := x.stream
	m.DateRanges = st.sentSinceLocked(st.dateRangesLocked(), m, since)
	m.Reports = append(st.renditions.Reports(x.Rendition), st.transcodedReportsLocked(x.Field.Name)...)
}
