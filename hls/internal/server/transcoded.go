package server

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/aligned"
	"github.com/moqmesh/moqmesh/hls/internal/parts"
	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
)

// idleTargets is for how many target durations a transcoded rendition outlasts its last request. One can block for three.
const idleTargets = 4

// transcodedRendition is the playlist of a transcoded rendition, while players request it. The mutex of the run guards it.
type transcodedRendition struct {
	*rendition
	original *rendition
	began    time.Time
	used     time.Time
	stop     context.CancelFunc
	warm     bool               // players can start on the playlist, or have waited long enough for that
	expired  []playlist.Segment // have left the playlist, and are still available
}

// answerTranscoded returns a file of a rendition that the publisher does not have.
func (r *run) answerTranscoded(ctx context.Context, q request, query string) (a response, err error) {
	t, err := r.play(ctx, q.rendition)
	if err != nil {
		return a, err
	}
	return t.answer(ctx, q, query, t.answerMedia)
}

func (t *transcodedRendition) answerMedia(ctx context.Context, q request) (a response, err error) {
	s, err := t.segment(ctx, q)
	if err != nil {
		return a, err
	}
	return mediaResponse(s, q), nil
}

// play returns a transcoded rendition once it is warm, and starts it if need be.
func (r *run) play(ctx context.Context, name string) (*transcodedRendition, error) {
	t := r.startTranscoded(name)
	if t == nil {
		r.awaitOffers(ctx)
		if t = r.startTranscoded(name); t == nil {
			return nil, errNotFound
		}
	}
	_, err := t.await(ctx, func(*playlist.Media) bool { return t.warm })
	return t, err
}

func (r *run) startTranscoded(name string) *transcodedRendition {
	r.mu.Lock()
	defer r.mu.Unlock()
	if t := r.transcoding.played[name]; t != nil {
		t.used = time.Now()
		return t
	}
	o, offered := r.transcoding.offers[name]
	original := r.originalLocked(o)
	if !offered || original == nil || r.over != nil {
		return nil
	}
	field := original.field
	field.Name = name
	ctx, stop := context.WithCancel(context.Background())
	t := &transcodedRendition{rendition: newRendition(r, field, r.spans[len(r.spans)-1].HLS), original: original, began: time.Now(), used: time.Now(), stop: stop}
	t.media.Target, t.media.PartTarget = original.media.Target, original.media.PartTarget
	r.transcoding.played[name] = t
	w := &transcodedWorker{transcodedRendition: t, offer: o, making: reservation{run: r}}
	r.service.working.Go(func() { w.work(ctx) })
	r.service.working.Go(func() { t.demand(ctx) })
	return t
}

// demand subscribes to each track as soon as it is offered. The segments of a new publisher are known only seconds later, and
// an encoder that started then would miss them.
func (t *transcodedRendition) demand(ctx context.Context) {
	var current offer
	release := func() {}
	defer func() { release() }()
	replaced := func() bool {
		before := current
		if current = t.run.transcoding.offers[t.field.Name]; t.media.Ended {
			current = offer{}
		}
		return current.Name != before.Name || current.source != before.source
	}
	for t.run.changed.Wait(ctx, &t.run.mu, replaced) == nil && current.Name != "" {
		if track, err := current.source.Subscribe(ctx, current.Name); err == nil { // otherwise its segments are reported as lost
			release()
			release = track.Close
		}
	}
}

// segment returns the one that has the file of a request.
func (t *transcodedRendition) segment(ctx context.Context, q request) (s playlist.Segment, err error) {
	sequence, ok := t.original.sequenceOf(q.run, q.media.Sequence)
	if !ok || q.media.Encoding == 0 { // the original serves the segments that stand in
		return s, errNotFound
	}
	s, err = t.awaitSegment(ctx, sequence, q.part)
	t.run.mu.Lock()
	if i := slices.IndexFunc(t.expired, func(s playlist.Segment) bool { return s.Sequence == sequence }); i >= 0 && errors.Is(err, errNotFound) {
		s, err = t.expired[i], nil
	}
	field := t.fieldLocked(sequence)
	t.run.mu.Unlock()
	if err != nil {
		return s, err
	}
	if q.media.Silent() && !s.File.Silent() && s.Next != nil { // another server has lost the segment
		s = aligned.Lost(s)
		s.Parts = silentParts(s, field)
	}
	return s, checkFile(s, q)
}

// fieldLocked returns the targets of the run that has a segment. Its part target was rounded up to video frames, and can exceed
// the playlist's after a takeover, so audio does without that excess.
func (t *transcodedRendition) fieldLocked(sequence uint64) hlsindex.Field {
	_, field, _ := t.original.spanLocked(sequence)
	if !t.original.entry.Video {
		field.Part = field.PartTarget().Truncate(100 * time.Millisecond).Milliseconds()
	}
	return field
}

// placeLocked gives a segment its folder and its map.
func (t *transcodedRendition) placeLocked(s playlist.Segment) playlist.Segment {
	s.Folder.Rendition, s.Map = t.field.Name, t.mapLocked(s.Init)
	return s
}

// addLocked lists a complete segment, and moves the window.
func (t *transcodedRendition) addLocked(s playlist.Segment) {
	m := &t.media
	if s.File.Silent() {
		field := t.fieldLocked(s.Sequence)
		s.Parts = silentParts(s, field)
	}
	if s.Missing = s.Parts == nil; s.Missing {
		s.Parts = parts.Pad(nil, s.Duration, m.PartTarget)
	}
	if t.readyLocked() && m.Next() != s.Sequence { // the original has jumped
		m.Segments, t.expired = nil, nil
	}
	all := slices.Concat(t.expired, m.Segments, []playlist.Segment{s})
	first := max(t.original.windowStartLocked(all), len(t.expired))
	m.Segments, m.Open = slices.Clone(all[first:]), nil
	oldest := first
	for left := t.availabilityLocked(); oldest > 0 && left >= 0; left -= all[oldest].Duration {
		oldest--
	}
	t.expired = slices.Clone(all[oldest:first])
	size := 0
	for _, s := range all[oldest:] {
		size += parts.Size(s.Parts)
	}
	t.pinLocked(int64(size))
}

// showLocked makes a change visible. The past was not encoded, so the first playlist waits until players would start after it.
func (t *transcodedRendition) showLocked() {
	if !t.warm && t.readyLocked() {
		current := t.media.Next() >= t.original.media.Next()
		t.warm = t.media.Ended || current && t.media.StartsTranscoded() || time.Since(t.began) >= encoderTimeout
	}
	t.publishLocked()
}
