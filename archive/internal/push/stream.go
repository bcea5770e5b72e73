package push

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/internal/media/container"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/ordered"
	"github.com/moqmesh/moqmesh/moq"
)

const (
	// maxAge is how far a destination can fall behind before it loses groups.
	maxAge = 10 * time.Second
	// reorderWait is how long a group that was overtaken is awaited, and resendWait one that was reset.
	reorderWait, resendWait = 3 * time.Second, time.Second
	// maxWait is how long a sample waits for an earlier one of the other track.
	maxWait = 500 * time.Millisecond
	// maxKeyWait is how long audio waits for the key frame with which a source begins. After that, audio is discarded
	// until it comes.
	maxKeyWait = 3 * time.Second
	// maxStartSkew is how far apart the groups of two tracks can begin and still belong together.
	maxStartSkew = 200 * time.Millisecond
	// maxDrain is how long video that a catalog has replaced may take to deliver its rest.
	maxDrain = 2 * time.Second
	// queueLength is how many samples of a track are read ahead. Further ones wait in the cache.
	queueLength = 64
)

// errEnded means that the broadcast or its tracks have ended, or have been replaced.
var errEnded = errors.New("the broadcast has ended")

// stream reads one broadcast for an output, which outlasts it.
type stream struct {
	*output
	source feed.Source
	work   *errgroup.Group
	tracks choice
	inputs [2]input

	next   *listing // waits for a place where the video can be cut; nil = none
	nextAt time.Time
}

// listing is the tracks of a catalog, and whose they are.
type listing struct {
	tracks    choice
	publisher publisher
	added     [2]bool // by kind: the catalog before did not have the track
}

// run returns why the stream has ended.
func (s *stream) run(ctx context.Context, origin *moq.Origin) error {
	s.work, ctx = errgroup.WithContext(ctx)
	listings := make(chan listing)
	published := make(chan listing)
	s.work.Go(func() error { return s.followCatalog(ctx, published) })
	s.work.Go(func() error { s.replaceAudio(ctx, origin, published, listings); return nil })
	s.work.Go(func() error { return s.awaitSuccessor(ctx, origin) })
	s.work.Go(func() error { return s.send(ctx, listings) })
	return s.work.Wait()
}

// awaitSuccessor returns errEnded when another broadcast has the name: a subscription to a publisher that is gone may never end.
func (s *stream) awaitSuccessor(ctx context.Context, origin *moq.Origin) error {
	reader := moq.Reader{Hidden: true}
	w := origin.Watch(s.Broadcast, reader)
	defer w.Close()
	for {
		if b, _, err := origin.Find(s.Broadcast, reader); err == nil && b != s.source.Broadcast {
			return errEnded
		}
		if _, err := w.Wait(ctx); err != nil {
			return err
		}
	}
}

// followCatalog chooses the tracks of each catalog that has any, and closes out after the last.
func (s *stream) followCatalog(ctx context.Context, out chan<- listing) error {
	var last feed.Listing
	err := s.source.Listings(ctx, func(l feed.Listing) error {
		tracks, skipped := choose(l)
		if tracks == (choice{}) { // publishers begin and end with empty catalogs
			return errors.Join(skipped...)
		}
		if len(skipped) > 0 {
			s.warn("track skipped", "err", errors.Join(skipped...))
		}
		from := publisher{run: l.Run()}
		if from.run == "" {
			from.broadcast = s.source.Broadcast
		}
		next := listing{tracks: tracks, publisher: from}
		for kind, t := range tracks {
			next.added[kind] = t != nil && len(last.Tracks) > 0 && !slices.ContainsFunc(last.Tracks, func(o container.Track) bool { return o.Name == t.Name })
		}
		select {
		case out <- next:
			last = l
		case <-ctx.Done():
		}
		return nil
	})
	if err != nil {
		return s.sourceError("the catalog", err)
	}
	close(out) // the tracks deliver their rest
	return nil
}

// sourceError tells the end of a broadcast from a failure.
func (s *stream) sourceError(what string, err error) error {
	if s.source.Broadcast.Err() != nil || errors.Is(err, moq.ErrClosed) || errors.Is(err, moq.ErrUnroutable) {
		return errEnded
	}
	return fmt.Errorf("read %s: %w", what, err)
}

// read sends the samples of a track to out, and closes out after the last.
func (s *stream) read(ctx context.Context, t *track, start moq.Start, out chan<- sample) error {
	if t.isTranscoded() {
		s.readTranscoded(ctx, t, out)
	} else if err := s.subscribe(ctx, s.source, t, start, func(one sample) { deliver(ctx, out, one) }); err != nil {
		return s.sourceError(fmt.Sprintf("track %q", t.Name), err)
	}
	close(out)
	return nil
}

func deliver[T any](ctx context.Context, to chan<- T, v T) {
	select {
	case to <- v:
	case <-ctx.Done():
	}
}

// subscribe calls take with each sample of a track. It returns nil when the track or ctx has ended.
func (s *stream) subscribe(ctx context.Context, from feed.Source, t *track, start moq.Start, take func(sample)) error {
	policy := ordered.Policy{Deadline: reorderWait, Grace: resendWait}
	if t.isTranscoded() { // where each packet of Opus is a group, some have no AAC
		policy.Deadline = resendWait
	}
	key := moq.TrackKey{Suffix: from.Suffix, Name: t.Name}
	wanted := moq.SubscribeOptions{Priority: 128, MaxAge: maxAge, Start: start}
	frames, err := ordered.Subscribe(from.Broadcast, key, wanted, ordered.Options{Policy: policy})
	if err != nil {
		return err
	}
	defer frames.Close()
	reader := container.NewReader(t.init)
	for begun := false; ; {
		switch f, err := frames.Next(ctx); {
		case ctx.Err() != nil, errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		case f.Kind == ordered.IsGap && begun && !f.Gap.Doubtful && !t.isTranscoded():
			s.warn("groups are missing from a restream", "track", t.Name, "reason", f.Gap.Reason.String(),
				"cure", "check the bandwidth from the relay and to the destination")
		case f.Kind == ordered.IsFrame:
			begun = true
			frame := container.Frame{Index: f.Index, Timestamp: f.Timestamp, Timescale: f.Timescale, Payload: f.Payload}
			samples, err := reader.Samples(nil, frame)
			if err != nil {
				s.warn("damaged frame skipped", "track", t.Name, "group", f.Group, "err", err)
			}
			for _, one := range samples {
				take(sample{one, f.Group, ordered.Before(frames.Track(), f.Group)})
			}
		}
	}
}

// expectNext notes a catalog, in place of one that still waits.
func (s *stream) expectNext(l listing) {
	if s.next == nil {
		s.nextAt = time.Now()
	} else {
		for kind, t := range l.tracks {
			l.added[kind] = l.added[kind] || s.next.added[kind] && t.same(s.next.tracks[kind])
		}
	}
	s.next = &l
}

// due reports whether the next catalog can take effect. Catalogs overtake frames, so replaced video first delivers its rest. Video
// that stays moves to a new connection at a key frame.
func (s *stream) due(now time.Time) bool {
	switch v := &s.inputs[video]; {
	case s.next.publisher != s.from, s.conn == nil, !v.held && v.idle():
		return true
	case s.next.tracks[video].same(v.track):
		return s.fits(*s.next) || v.held && v.head.Key
	}
	return now.Sub(s.nextAt) >= maxDrain
}

// list reads the tracks of a catalog. Those that stay are not interrupted, unless a new stream needs their last key frame.
func (s *stream) list(ctx context.Context, l listing) {
	continued := l.publisher == s.from
	anew := s.expect(l)
	for kind, t := range l.tracks {
		in := &s.inputs[kind]
		canBegin := t != nil && t.same(in.track) && t.SameDecoder(in.track.Rendition) && (kind == audio || in.held && in.head.Key)
		if !anew && t.same(in.track) || continued && canBegin {
			continue
		}
		start := moq.Start{NoEarlier: true}
		if anew && continued && l.added[kind] && in.samples == nil { // it may have several groups by now
			start = moq.Start{Kind: moq.StartFresh}
		}
		s.replaceInput(ctx, kind, t, start)
	}
}

// replaceInput stops reading the track of a kind, and reads t unless it is nil.
func (s *stream) replaceInput(ctx context.Context, kind int, t *track, start moq.Start) {
	in := &s.inputs[kind]
	if in.stop != nil {
		in.stop()
	}
	if *in, s.tracks[kind] = (input{}), t; t != nil {
		reading, stop := context.WithCancel(ctx)
		samples := make(chan sample, queueLength)
		*in = input{track: t, start: start, stop: stop, samples: samples}
		s.work.Go(func() error { return s.read(reading, t, start, samples) })
	}
}

// send passes the samples of the tracks to the output in the order of their decode times.
func (s *stream) send(ctx context.Context, listings <-chan listing) error {
	a, b := &s.inputs[video], &s.inputs[audio]
	for {
		if s.next != nil && s.due(time.Now()) {
			s.list(ctx, *s.next)
			s.next = nil
		}
		// If a group has begun between the subscriptions to video and audio, the first video would be silent.
		if m := &s.muxer; m.anchored && s.marks[audio].track == nil && b.joinedAfter(m.zero+m.start) {
			s.replaceInput(ctx, audio, b.track, moq.Start{Kind: moq.StartAt, Group: b.head.earlier})
		}
		noteLag(&s.inputs)
		if in := earliest(&s.inputs); in != nil {
			if err := s.pass(ctx, in); err != nil {
				return err
			}
			continue
		}
		var late, idle <-chan time.Time
		over := a.samples == nil && b.samples == nil
		switch {
		case over && listings == nil:
			return errEnded
		case b.held && !s.muxer.anchored && s.next == nil:
			late = time.After(maxKeyWait)
		case a.held || b.held || s.next != nil, over && s.tracks != choice{}: // in the second case, for a catalog with other tracks
			late = time.After(maxWait)
		case s.conn != nil && !s.sending.Load():
			idle = time.After(time.Until(s.deadline()))
		}
		select {
		case next, ok := <-a.source():
			a.take(next, ok)
		case next, ok := <-b.source():
			b.take(next, ok)
		case l, ok := <-listings:
			if ok {
				s.expectNext(l)
			} else {
				listings = nil
			}
		case <-late:
			if a.silent, b.silent = !a.held, !b.held; over {
				return errEnded
			}
		case <-idle:
			s.hangUp()
		case err := <-s.closedc:
			return s.fail(err)
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// pass sends the sample that an input holds, unless an earlier subscription has brought it.
func (s *stream) pass(ctx context.Context, in *input) error {
	defer func() { in.held = false }()
	if in.resumed = in.resumed || s.resumesAt(in.track, in.head); !in.resumed {
		in.unsent = time.Time{}
		return nil
	}
	sent, err := s.write(ctx, s.tracks, in.track, in.head)
	if sent {
		in.unsent = time.Time{}
	}
	if err = cmp.Or(err, sameClock(&s.inputs, time.Now())); err != nil {
		return s.fail(err)
	}
	return nil
}
