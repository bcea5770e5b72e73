package presentation

import (
	"context"
	"errors"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/hls/internal/parts"
	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
)

// This file answers the requests for a rendition, as far as that is the same for a live stream and a recording.

// keepLoaded is how long a segment that was fetched for a request stays in memory, for others who watch the same place.
const keepLoaded = 30 * time.Second

// Await waits until the playlist is as wanted, but no longer than three target durations, and returns it. It calls want
// with the lock held.
func (x *Rendition) Await(ctx context.Context, want func(*playlist.Media) bool) (m playlist.Media, err error) {
	var timeout <-chan time.Time
	for {
		x.Of.Mu.Lock()
		if m = x.Media; want(&x.Media) {
			x.Of.Mu.Unlock()
			return m, nil
		}
		changed := x.changed.Next()
		x.Of.Mu.Unlock()
		if timeout == nil {
			timeout = time.After(3 * m.Target)
		}
		select {
		case <-changed:
		case <-timeout:
			return m, message.ErrLate
		case <-x.Of.Ctx.Done():
			return m, message.ErrStopped
		case <-ctx.Done():
			return m, context.Cause(ctx)
		}
	}
}

// AnswerPlaylist returns the playlist once it meets the directives of a query. annotate adds the date ranges and the
// reports to a copy of Media, with the lock held.
func (x *Rendition) AnswerPlaylist(
	ctx context.Context, q message.Request, query string, annotate func(*playlist.Media),
) (message.Response, error) {
	d, valid := message.ParseDirectives(query)
	m, err := x.Await(ctx, func(m *playlist.Media) bool {
		valid = valid && d.Sequence <= m.Next()+1
		return !valid || d.MetBy(m) && (q.First < m.Next() || m.Ended)
	})
	if err != nil {
		return message.Response{}, err
	}
	if q.First >= m.Next() {
		return message.Response{}, message.ErrNotFound
	}
	return d.Answer(&m, valid, x.document(variant{q.Run, q.File, d.Skip && q.Recorded, q.First, q.Since.UnixMilli()}, annotate))
}

// document returns the playlist as it is now.
func (x *Rendition) document(v variant, annotate func(*playlist.Media)) *message.Document {
	x.Of.Mu.Lock()
	defer x.Of.Mu.Unlock()
	if x.documents[v] != nil && x.annotations == x.Of.annotations {
		return x.documents[v]
	}
	m := x.Media
	m.Folder, m.File = playlist.Folder{Run: v.run, Rendition: x.Field.Name}, v.file
	annotate(&m)
	m.DropBefore(v.first)
	if x.annotations != x.Of.annotations || len(x.documents) == maxVariants {
		clear(x.documents)
		x.annotations = x.Of.annotations
	}
	x.documents[v] = message.NewDocument(func() []byte { return m.Append(make([]byte, 0, 4096), v.delta) })
	return x.documents[v]
}

// AnswerInit returns an init segment.
func (x *Rendition) AnswerInit(file string) (message.Response, error) {
	x.Of.Mu.Lock()
	defer x.Of.Mu.Unlock()
	if init := x.inits[file]; init != nil {
		return message.Response{Media: []parts.Part{{Data: init}}}, nil
	}
	return message.Response{}, message.ErrNotFound
}

// AwaitSegment returns a segment of the playlist. It waits for what is about to come: the segment or, if part is not
// negative, that part of it. That is a hinted one, or what another server has listed a moment earlier.
func (x *Rendition) AwaitSegment(ctx context.Context, sequence uint64, part int) (playlist.Segment, error) {
	m, err := x.Await(ctx, func(m *playlist.Media) bool {
		next := m.Next()
		farAhead := sequence > next+1 && x.RecordLocked(sequence) == nil
		return m.Ended || sequence < next || farAhead || sequence == next && part >= 0 && part < m.OpenParts()
	})
	s, ok := m.Listed(sequence)
	switch {
	case errors.Is(err, message.ErrLate):
	case err != nil || ok:
		return s, err
	case sequence == m.Next() && m.OpenParts() > 0:
		return m.Open[0], nil
	}
	return s, message.ErrNotFound
}

// Load returns the parts of consecutive segments that no playlist holds: from the cache, or else from fetch.
func (x *Rendition) Load(
	ctx context.Context, fetch func(playlist.Segment) ([]parts.Part, error), segments ...playlist.Segment,
) ([]parts.Part, error) {
	var size int64
	for _, s := range segments {
		size += s.Next.Previous.Bytes
	}
	if size > hlsindex.MaxBytes {
		return nil, message.ErrNotFound
	}
	return x.Of.Host.Cache.get(ctx, x.keyOf(segments...), size, keepLoaded, func() (all []parts.Part, err error) {
		for _, s := range segments {
			made, err := fetch(s)
			if err != nil {
				return nil, err
			}
			all = append(all, made...)
		}
		return all, nil
	})
}

// Keep gives the cache a segment that leaves the playlist.
func (x *Rendition) Keep(s playlist.Segment, keep time.Duration) {
	x.Of.Host.Cache.put(x.keyOf(s), s.Parts, keep)
}

func (x *Rendition) keyOf(segments ...playlist.Segment) cacheKey {
	last := len(segments) - 1
	return cacheKey{rendition: x, sequence: segments[0].Sequence, joined: last, cut: segments[last].File.Frames}
}
