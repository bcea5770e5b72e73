package live

import (
	"context"
	"errors"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/aligned"
	"github.com/moqmesh/moqmesh/hls/internal/parts"
	"github.com/moqmesh/moqmesh/hls/internal/playlist"
	"github.com/moqmesh/moqmesh/hls/internal/presentation"
	"github.com/moqmesh/moqmesh/hls/internal/upstream"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
)

// encoderTimeout is by how much a transcoded segment may be later than the original, or than the first request.
const encoderTimeout = 3 * time.Second

var errNotTranscoded = errors.New("no transcoder has encoded it in time")

// transcodedWorker makes a segment for each one of the original.
type transcodedWorker struct {
	*transcodedRendition
	offer    offer       // that was used last
	track    *feed.Track // of that offer; nil = not subscribed
	sequence uint64      // of the segment that it makes
	// decodable is the track whose frames are listed without a hole since its last key frame; "" = none is.
	decodable string
	// interrupted is how far the open segment had come when this process stopped, or the last one.
	interrupted aligned.Progress
	making      presentation.Reservation
}

// work holds the playlist's memory until ctx ends.
func (w *transcodedWorker) work(ctx context.Context) {
	warming := time.AfterFunc(encoderTimeout, func() { // the original may stand still, as between two publishers
		w.stream.Mu.Lock()
		defer w.stream.Mu.Unlock()
		w.showLocked()
	})
	defer warming.Stop()
	for w.extend(ctx) {
	}
	w.unsubscribe()
	w.stream.Mu.Lock()
	if w.making.Release(); ctx.Err() == nil {
		w.Media.Ended = true
		w.showLocked()
	}
	w.stream.Mu.Unlock()
	<-ctx.Done()
	w.stream.Mu.Lock()
	defer w.stream.Mu.Unlock()
	w.PinLocked(0)
}

// sourceLocked returns the original's segment; ok is false if that has not begun, or has left its playlist.
func (w *transcodedWorker) sourceLocked() (s aligned.Source, ok bool) {
	m := &w.original.Media
	s.Segment, ok = m.Listed(w.sequence)
	if !ok && !m.Ended && len(m.Open) > 0 && m.Open[0].Sequence == w.sequence {
		s.Segment, ok = m.Open[0], true
	}
	s.Reached = -1
	if w.original.reached.sequence == w.sequence {
		s.Reached = w.original.reached.dts
	}
	return s, ok
}

// awaitSource waits until the original's segment is complete or as wanted. ok is false if it never will be.
func (w *transcodedWorker) awaitSource(ctx context.Context, want func(aligned.Source) bool) (s aligned.Source, ok bool) {
	m := &w.original.Media
	err := w.stream.Changed.Wait(ctx, &w.stream.Mu, func() bool {
		s, ok = w.sourceLocked()
		return ok && (s.Next != nil || want != nil && want(s)) || m.Ended || w.sequence < m.Next()
	})
	return s, ok && err == nil
}

// offerLocked returns the track to make a segment of. One that has left the catalog may still bring its last frames.
func (w *transcodedWorker) offerLocked(s aligned.Source) (o offer, ok bool) {
	fits := func(o offer) bool {
		return o.Video == w.offer.Video && w.stream.madeOfLocked(o, s.Folder.Run, s.Track) && !s.Gap() &&
			(!o.Video || o.Parsed.Timescale == s.Timescale && (s.BeginsGroup() || o.Name == w.decodable))
	}
	if o, ok = w.stream.transcoding.offers[w.Field.Name]; ok && o.withdrawn.IsZero() && fits(o) {
		return o, true
	}
	return w.offer, w.track != nil && w.track.Has(s.Group) && fits(w.offer)
}

// extend makes the next segment, and reports whether another may follow.
func (w *transcodedWorker) extend(ctx context.Context) bool {
	w.stream.Mu.Lock()
	w.sequence = max(w.sequence, w.original.Media.Segments[0].Sequence)
	over := w.original.Media.Ended && w.sequence >= w.original.Media.Next()
	w.stream.Mu.Unlock()
	if over || ctx.Err() != nil {
		return false
	}
	cutter := w.takeInterrupted()
	if cutter == nil {
		cutter = w.attempt(ctx)
	}
	outdated := func(s aligned.Source) bool { return cutter != nil && cutter.Outdated(s.Segment) }
	source, ok := w.awaitSource(ctx, outdated)
	if !ok {
		if ctx.Err() != nil && cutter != nil {
			w.interrupted = cutter.Progress()
		}
		return true
	}
	if outdated(source) {
		w.withdrawParts()
		return true
	}
	s, missing := aligned.Lost(aligned.Describe(source.Segment, w.offer.track())), source.Duration
	if cutter != nil {
		s, missing = cutter.Finish(source.Segment)
	}
	w.awaitSpacing(ctx, s)
	w.stream.Mu.Lock()
	defer w.stream.Mu.Unlock()
	if s = w.placeLocked(s); !source.Gap() {
		s = w.repairLocked(s, source.Segment, missing)
	}
	w.making.Release()
	w.addLocked(s)
	w.sequence++
	if next, ok := w.sourceLocked(); ok {
		if o, ok := w.offerLocked(next); ok {
			w.openLocked(next, o, nil)
		}
	}
	w.showLocked()
	return true
}

// takeInterrupted returns a cutter for the segment whose first parts the last process has listed; nil = there is none. Their
// transcoder may be gone, so the segment ends as if it had stopped there.
func (w *transcodedWorker) takeInterrupted() *aligned.Cutter {
	so := w.interrupted
	w.interrupted = aligned.Progress{}
	if len(so.Parts) == 0 || so.Source.Sequence != w.sequence {
		return nil
	}
	w.stream.Mu.Lock()
	defer w.stream.Mu.Unlock()
	return so.Cutter(w.offer.track(), w.offer.Parsed, w.fieldLocked(w.sequence).PartTarget())
}

// withdrawParts takes the open segment out of the playlist, as a takeover has done with the original's.
func (w *transcodedWorker) withdrawParts() {
	w.stream.Mu.Lock()
	defer w.stream.Mu.Unlock()
	w.Media.Open = nil
	w.publishLocked()
}

// repairLocked reports a segment of which some time is missing, and returns what to list for it.
func (w *transcodedWorker) repairLocked(s, source playlist.Segment, missing time.Duration) playlist.Segment {
	if missing > w.Media.PartTarget && w.warm { // an encoder always holds a few frames back when its input stops
		w.stream.Lost(s.Track, errNotTranscoded)
	}
	if s.Missing && (source.BeginsGroup() || w.decodable == source.Track || !w.ReadyLocked()) {
		if standIn, ok := aligned.StandIn(source, w.offer.Parsed); ok {
			s, missing = standIn, 0
		}
	}
	pauses := source.Next.Gap() || source.Next.Deferred.By != 0
	w.decodable = s.Track
	if s.Missing || missing > 0 && !pauses {
		w.decodable = ""
	}
	return s
}

// attempt reads the segment from the track that is offered, or from its successor while no part is listed; nil = none was offered.
func (w *transcodedWorker) attempt(ctx context.Context) (cutter *aligned.Cutter) {
	for tried := ""; cutter == nil || len(cutter.Parts()) == 0; tried = w.offer.Name {
		var o offer
		untried := func(s aligned.Source) (ok bool) {
			o, ok = w.offerLocked(s)
			return ok && o.Name != tried
		}
		source, ok := w.awaitSource(ctx, untried)
		w.stream.Mu.Lock()
		ok = ok && untried(source)
		field := w.fieldLocked(w.sequence)
		w.stream.Mu.Unlock()
		if !ok {
			break
		}
		cutter = aligned.NewCutter(source.Segment, o.track(), o.Parsed, field.PartTarget())
		if w.subscribe(ctx, o, source.Group); w.track != nil {
			w.read(ctx, cutter, source.Group)
		}
	}
	return cutter
}

// read gives frames to a cutter until it wants no more, or the transcoder fails.
func (w *transcodedWorker) read(ctx context.Context, cutter *aligned.Cutter, group uint64) {
	frames := w.track.Frames
	if !w.offer.Video { // where each packet of Opus is a group, some have no AAC
		frames = w.track.SparseFrames
	}
	in := upstream.StartReader(ctx, func(ctx context.Context) upstream.FrameSeq { return frames(ctx, w.offer.Parsed, group, 0) }, nil)
	defer in.Stop()
	var held *feed.Frame
	earliest := time.Now().Add(upstream.RetryPeriod) // frames that are here already are read in any case
	for {
		source, ok, changed := w.progress(cutter)
		arrivals, timeout := in.Frames, (<-chan time.Time)(nil)
		switch {
		case !ok || cutter.Outdated(source.Segment):
			return
		case held != nil:
			verdict := cutter.Offer(source, held.Frame, held.Media)
			if verdict == aligned.Consumed && w.making.Raise(cutter.Bytes) == nil {
				held = nil
				continue
			} else if verdict != aligned.Wait {
				return
			}
			arrivals = nil
		case source.Next != nil:
			timeout = time.After(max(encoderTimeout-min(time.Since(w.began), time.Since(source.Completed)), time.Until(earliest)))
		}
		select {
		case f, ok := <-arrivals:
			if !ok {
				return
			}
			held = &f
		case <-changed:
		case <-timeout:
			return
		case <-ctx.Done():
			return
		}
	}
}

// progress lists the parts so far, and returns the original's segment. While that is open, changed is closed when it has grown.
func (w *transcodedWorker) progress(cutter *aligned.Cutter) (source aligned.Source, ok bool, changed <-chan struct{}) {
	w.stream.Mu.Lock()
	defer w.stream.Mu.Unlock()
	source, ok = w.sourceLocked()
	grown := len(cutter.Parts()) > w.Media.OpenParts() && w.ReadyLocked() && w.Media.Next() == w.sequence
	if ok && grown && !cutter.Outdated(source.Segment) {
		w.openLocked(source, w.offer, cutter.Parts())
		w.listedAt = time.Now()
		w.showLocked()
	}
	if source.Next == nil {
		changed = w.original.advanced.Next()
	}
	return source, ok, changed
}

func (w *transcodedWorker) openLocked(source aligned.Source, o offer, so []parts.Part) {
	source.Next = nil
	s := aligned.Describe(source.Segment, o.track())
	s.Parts = so
	w.Media.Open = []playlist.Segment{w.placeLocked(s)}
}

// subscribe starts the encoder of an offer, unless the subscription to it has a group or may still bring it.
func (w *transcodedWorker) subscribe(ctx context.Context, o offer, group uint64) {
	if w.track == nil || o.Name != w.offer.Name || o.source != w.offer.source || w.track.Failed() && !w.track.Has(group) {
		w.unsubscribe()
		w.offer = o
		w.track, _ = o.source.Subscribe(ctx, o.Name) // without it, its segments are reported as lost
	}
}

func (w *transcodedWorker) unsubscribe() {
	if w.track != nil {
		w.track.Close()
	}
}
