package live

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/aligned"
	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/hls/internal/parts"
	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/hls/internal/presentation"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
)

// idleTargets is for how many target durations a transcoded rendition outlasts its last request. One can block for three.
const idleTargets = 4

// transcodedRendition is the playlist of a transcoded rendition, while players request it. The mutex of the stream guards it.
type transcodedRendition struct {
	*rendition
	original *rendition
	worker   *transcodedWorker
	began    time.Time
	used     time.Time
	stop     context.CancelFunc
	warm     bool               // players can start on the playlist, or have waited long enough for that
	expired  []playlist.Segment // have left the playlist, and are still available
}

// play returns a transcoded rendition once it is warm, and starts it if need be.
func (st *Stream) play(ctx context.Context, name string) (*transcodedRendition, error) {
	t := st.startTranscoded(name)
	if t == nil {
		st.awaitOffers(ctx)
		st.awaitOfferedRun(ctx, name)
		if t = st.startTranscoded(name); t == nil {
			return nil, message.ErrNotFound
		}
	}
	_, err := t.Await(ctx, func(*playlist.Media) bool { return t.warm })
	return t, err
}

func (st *Stream) startTranscoded(name string) *transcodedRendition {
	st.Mu.Lock()
	defer st.Mu.Unlock()
	if t := st.transcoding.played[name]; t != nil {
		t.used = time.Now()
		return t
	}
	o, offered := st.transcoding.offers[name]
	original := st.formerOriginalLocked(o)
	if !offered || original == nil || st.state == ended {
		return nil
	}
	field := original.Field
	field.Name = name
	w := newTranscodedWorker(st.newRenditionLocked(field), original, o)
	w.Media.Target, w.Media.PartTarget = original.Media.Target, original.Media.PartTarget
	w.startLocked()
	return w.transcodedRendition
}

func newTranscodedWorker(x, original *rendition, o offer) *transcodedWorker {
	t := &transcodedRendition{rendition: x, original: original, began: time.Now(), used: time.Now()}
	t.worker = &transcodedWorker{transcodedRendition: t, offer: o, making: presentation.Reservation{Of: x.Of}}
	return t.worker
}

// startLocked has the rendition played.
func (w *transcodedWorker) startLocked() {
	ctx, stop := context.WithCancel(context.Background())
	w.stop = stop
	w.stream.transcoding.played[w.Field.Name] = w.transcodedRendition
	w.stream.Host.Working.Go(func() { w.work(ctx) })
	w.stream.Host.Working.Go(func() { w.demand(ctx) })
}

// demand subscribes to each track as soon as it is offered. The segments of a new publisher are known only seconds later, and
// an encoder that started then would miss them.
func (t *transcodedRendition) demand(ctx context.Context) {
	var current offer
	release := func() {}
	defer func() { release() }()
	replaced := func() bool {
		before := current
		if current = t.stream.transcoding.offers[t.Field.Name]; t.Media.Ended {
			current = offer{}
		}
		return current.Name != before.Name || current.source != before.source
	}
	for t.stream.Changed.Wait(ctx, &t.stream.Mu, replaced) == nil && current.Name != "" {
		if current.source.Broadcast == nil { // it was offered to the last process
			continue
		}
		if track, err := current.source.Subscribe(ctx, current.Name); err == nil { // otherwise its segments are reported as lost
			release()
			release = track.Close
		}
	}
}

// segment is the segmentFinder of a transcoded rendition.
func (t *transcodedRendition) segment(ctx context.Context, q message.Request) (s playlist.Segment, err error) {
	sequence, ok := t.original.locate(ctx, q)
	if !ok || q.Media.Encoding == 0 { // the original serves the segments that stand in
		return s, message.ErrNotFound
	}
	s, err = t.AwaitSegment(ctx, sequence, q.Part)
	t.stream.Mu.Lock()
	if i := slices.IndexFunc(t.expired, func(s playlist.Segment) bool { return s.Sequence == sequence }); i >= 0 && errors.Is(err, message.ErrNotFound) {
		s, err = t.expired[i], nil
	}
	field := t.fieldLocked(sequence)
	t.stream.Mu.Unlock()
	if err != nil {
		return s, err
	}
	if q.Media.Silent() && !s.File.Silent() && s.Next != nil { // another server has lost the segment
		s = aligned.Lost(s)
		s.Parts = s.SilentParts(field)
	}
	return s, nil
}

// fieldLocked returns the targets of the run that has a segment. Its part target was rounded up to video frames, and can exceed
// the playlist's after a takeover, so audio does without that excess.
func (t *transcodedRendition) fieldLocked(sequence uint64) hlsindex.Field {
	_, field, _ := t.original.spanLocked(sequence)
	if !t.original.Entry.Video {
		field.Part = field.PartTarget().Truncate(100 * time.Millisecond).Milliseconds()
	}
	return field
}

// placeLocked gives a segment its folder and its map.
func (t *transcodedRendition) placeLocked(s playlist.Segment) playlist.Segment {
	s.Folder.Rendition, s.Map = t.Field.Name, t.MapLocked(s.Init)
	return s
}

// addLocked lists a complete segment, and moves the window.
func (t *transcodedRendition) addLocked(s playlist.Segment) {
	m := &t.Media
	if s.File.Silent() {
		field := t.fieldLocked(s.Sequence)
		s.Parts = s.SilentParts(field)
	}
	s.Missing = s.Parts == nil
	if s.Missing {
		s.Parts = parts.Pad(nil, s.Duration, m.PartTarget)
	}
	if t.ReadyLocked() && m.Next() != s.Sequence { // the original has jumped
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
	size := t.withdrawnSizeLocked()
	for _, s := range all[oldest:] {
		size += parts.Size(s.Parts)
	}
	t.PinLocked(int64(size))
}

// showLocked makes a change visible. The past was not encoded, so the first playlist waits until players would start after it.
func (t *transcodedRendition) showLocked() {
	if !t.warm && t.ReadyLocked() {
		current := t.Media.Next() >= t.original.Media.Next()
		t.warm = t.Media.Ended || current && t.Media.StartsTranscoded() || time.Since(t.began) >= encoderTimeout
	}
	t.publishLocked()
}
