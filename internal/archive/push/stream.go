package push

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/internal/archive/catalog"
	"github.com/moqmesh/moqmesh/internal/cmaf"
	"github.com/moqmesh/moqmesh/media"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
)

const (
	// maxAge is how far a destination can fall behind before it loses groups.
	maxAge = 10 * time.Second
	// maxWait is how long a sample waits for an earlier one of the other track.
	maxWait = 500 * time.Millisecond
)

// errEnded means that the broadcast or its tracks have ended, or have been replaced.
var errEnded = errors.New("the broadcast has ended")

// stream sends a broadcast to a destination, over one connection in each run. That ends when a format changes: RTMP
// servers expect one from start to end.
type stream struct {
	*target
	broadcast *moq.Broadcast
	suffix    string
	connect   connector
	log       *slog.Logger
	again     bool    // a run has ended without a failure, so the tracks may have ended
	final     groupID // with which the first track has ended
}

// groupID names a group of a broadcast.
type groupID struct {
	track  string
	number uint64
}

// run returns why the stream has ended.
func (s *stream) run(ctx context.Context) error {
	g, ctx := errgroup.WithContext(ctx)
	chosen := make(chan []*track, 1)
	g.Go(func() error { return s.followCatalog(ctx, chosen) })
	g.Go(func() error {
		select {
		case tracks := <-chosen:
			return s.send(ctx, g, tracks)
		case <-ctx.Done():
			return nil
		}
	})
	return g.Wait()
}

// followCatalog chooses the tracks from the first catalog that has any. It returns when a later one calls for others.
func (s *stream) followCatalog(ctx context.Context, chosen chan<- []*track) error {
	var doc []byte
	var tracks []*track
	for f, err := range client.Frames(ctx, s.broadcast, moq.TrackKey{Suffix: s.suffix, Name: media.HangCatalog}, moq.SubscribeOptions{Priority: 255}) {
		if err != nil {
			return s.sourceError(media.HangCatalog, err)
		}
		if doc, err = catalog.Apply(doc, f.Index, f.Payload); err != nil {
			return fmt.Errorf("the catalog: %w", err)
		}
		next, skipped := choose(doc)
		switch {
		case len(next)+len(skipped) == 0: // publishers begin and end with empty catalogs
		case tracks != nil && !sameTracks(tracks, next):
			return errEnded
		case tracks != nil:
		case len(next) == 0:
			return errors.Join(skipped...)
		default:
			for _, err := range skipped {
				s.log.Warn("track skipped", "err", err)
			}
			tracks = next
			chosen <- tracks
		}
	}
	if tracks == nil {
		return errEnded
	}
	return nil // the tracks deliver their rest
}

// sourceError tells the end of a broadcast from a failure.
func (s *stream) sourceError(track string, err error) error {
	if s.broadcast.Err() != nil || errors.Is(err, moq.ErrClosed) || errors.Is(err, moq.ErrUnroutable) {
		return errEnded
	}
	return fmt.Errorf("read track %q: %w", track, err)
}

// frames yields those of a track from its newest group on.
func (s *stream) frames(ctx context.Context, t *track) iter.Seq2[client.Frame, error] {
	opts := moq.SubscribeOptions{Priority: 128, MaxAge: maxAge, Start: moq.Start{NoEarlier: true}}
	return client.Frames(ctx, s.broadcast, moq.TrackKey{Suffix: s.suffix, Name: t.name}, opts)
}

// checkNews returns errEnded unless a track has something to send. One that has ended still gives its last group.
func (s *stream) checkNews(ctx context.Context, t *track) error {
	for f, err := range s.frames(ctx, t) {
		if err != nil {
			return s.sourceError(t.name, err)
		}
		if (groupID{t.name, f.Group}) != s.final {
			return nil
		}
	}
	return errEnded
}

// read sends the samples of a track to out, and closes out after the last. It keeps the number of the newest group in group.
func (s *stream) read(ctx context.Context, t *track, out chan<- cmaf.Sample, group *uint64) error {
	for f, err := range s.frames(ctx, t) {
		if err != nil {
			return s.sourceError(t.name, err)
		}
		*group = f.Group
		samples, err := t.init.Samples(nil, f.Payload)
		if err != nil {
			return fmt.Errorf("track %q, group %d: %w", t.name, f.Group, err)
		}
		for _, sample := range samples {
			select {
			case out <- sample:
			case <-ctx.Done():
				return nil
			}
		}
	}
	close(out)
	return nil
}

// send connects to the destination, and passes it the samples of the tracks in the order of their decode times.
func (s *stream) send(ctx context.Context, g *errgroup.Group, tracks []*track) error {
	if s.again {
		if err := s.checkNews(ctx, tracks[0]); err != nil {
			return err
		}
	}
	conn, err := dial(ctx, s.Destination, s.connect)
	if err != nil {
		return err
	}
	defer conn.close()
	g.Go(conn.listen)
	var inputs [2]input
	var groups [2]uint64 // each belongs to its reader until that closes its channel
	for i, t := range tracks {
		samples := make(chan cmaf.Sample, 64)
		inputs[i] = input{track: t, samples: samples}
		g.Go(func() error { return s.read(ctx, t, samples, &groups[i]) })
	}
	m := muxer{tracks: tracks}
	for {
		in, err := earliest(ctx, &inputs)
		if err != nil {
			if inputs[0].samples == nil {
				s.final = groupID{tracks[0].name, groups[0]}
			}
			return err
		}
		messages, err := m.messages(in.track, in.head)
		if err != nil {
			return err
		}
		for _, message := range messages {
			message.stream = conn.stream
			if err := conn.write(message); err != nil {
				return err
			}
		}
		if len(messages) > 0 {
			in.unsent = time.Time{}
			if s.bytes.Add(uint64(len(in.head.Payload))); !s.sending.Swap(true) {
				s.log.Info("restreaming")
			}
		}
		if err := sameClock(&inputs, time.Now()); err != nil {
			return err
		}
		in.held = false
	}
}

// sameClock fails if a track's samples have been held back or left out for long, because they are far from the other's. The
// distance alone says nothing: a long group of pictures begins long before the newest sound.
func sameClock(inputs *[2]input, now time.Time) error {
	a, b := &inputs[0], &inputs[1]
	stuck := func(in *input) bool { return in.held && !in.unsent.IsZero() && now.Sub(in.unsent) > maxAge }
	if !a.begun || !b.begun || !stuck(a) && !stuck(b) {
		return nil
	}
	if apart := (a.track.time(a.head.DTS) - b.track.time(b.head.DTS)).Abs(); apart > maxAge {
		return fmt.Errorf("the times of tracks %q and %q are %v apart: want one clock for both", a.track.name, b.track.name, apart.Round(time.Second))
	}
	return nil
}

// input is a track with its next sample.
type input struct {
	track   *track
	samples <-chan cmaf.Sample // nil = there are no more
	head    cmaf.Sample        // the last that was taken
	begun   bool               // there is one
	held    bool               // it has yet to be sent
	unsent  time.Time          // since when samples have been taken and none sent; zero = the last was sent
	silent  bool               // it has been waited for in vain, and is not again until it delivers
}

func (in *input) take(s cmaf.Sample, ok bool) {
	if in.held, in.silent = ok, false; !ok {
		in.samples = nil
		return
	}
	if in.head, in.begun = s, true; in.unsent.IsZero() {
		in.unsent = time.Now()
	}
}

// source returns the channel from which the input lacks a sample; nil = it lacks none.
func (in *input) source() <-chan cmaf.Sample {
	if in.held {
		return nil
	}
	return in.samples
}

// earliest returns the input whose sample is next, or errEnded after the last.
func earliest(ctx context.Context, inputs *[2]input) (*input, error) {
	a, b := &inputs[0], &inputs[1]
	for {
		switch {
		case a.held && b.held && b.track.time(b.head.DTS) < a.track.time(a.head.DTS), b.held && !a.held && a.idle():
			return b, nil
		case a.held && (b.held || b.idle()):
			return a, nil
		case !a.held && !b.held && a.samples == nil && b.samples == nil:
			return nil, errEnded
		}
		var late <-chan time.Time
		if a.held || b.held {
			late = time.After(maxWait)
		}
		select {
		case s, ok := <-a.source():
			a.take(s, ok)
		case s, ok := <-b.source():
			b.take(s, ok)
		case <-late:
			a.silent, b.silent = !a.held, !b.held
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

// idle reports whether no sample is to be expected soon.
func (in *input) idle() bool { return in.samples == nil || in.silent && len(in.samples) == 0 }
