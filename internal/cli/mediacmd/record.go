package mediacmd

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/media/container"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/media"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
)

// arrival is a frame of a track of a film, or the track's end.
type arrival struct {
	track string
	frame []byte
	end   bool
}

// replaceWait is how long a recording whose tracks have ended waits for a catalog with others, and the other way round.
const replaceWait = 2 * time.Second

// record writes a broadcast of pictures and sound as an MP4.
func (s *subscribe) record(ctx context.Context, b *moq.Broadcast, suffix string, w io.Writer, m *meter) error {
	catalogs := make(chan map[string][]byte, 1)
	g, ctx := errgroup.WithContext(ctx)
	reading, enough := context.WithCancel(ctx)
	g.Go(func() error {
		defer close(catalogs)
		if err := s.followCatalogs(reading, feed.Source{Broadcast: b, Suffix: suffix}, catalogs); reading.Err() == nil {
			return err
		}
		return nil // the other goroutine knows why
	})
	g.Go(func() (err error) {
		defer enough()
		for inits := <-catalogs; inits != nil && err == nil; {
			if s.recorder == nil {
				if s.recorder, err = media.NewRecorder(w, inits); err == nil {
					s.recorder.Warn = s.warnings.Warn
				}
			} else {
				err = s.recorder.Change(inits)
			}
			if err == nil {
				inits, err = s.recordTracks(ctx, inits, catalogs, m)
				err = cmp.Or(err, s.recorder.Flush())
			}
		}
		return err
	})
	if err := g.Wait(); err != nil || s.recorder != nil {
		return err
	}
	return fmt.Errorf("the broadcast ended without video or audio: %w", moq.ErrNotFound)
}

// followCatalogs sends the init segments of the tracks whenever they change, and warns of the tracks that it leaves out.
func (s *subscribe) followCatalogs(ctx context.Context, source feed.Source, to chan<- map[string][]byte) error {
	var last map[string][]byte
	var warned []string
	return source.Listings(ctx, func(l feed.Listing) error {
		if len(l.Tracks) == 0 && len(l.Skipped) > 0 && !l.Pending() {
			return errors.Join(l.Skipped...)
		}
		var reasons []string
		for _, err := range l.Skipped {
			reasons = append(reasons, err.Error())
		}
		for _, e := range l.Entries() {
			if e.Kind == "" && len(reasons) < media.MaxTracks && e.Rendition().Container != "mediatimeline" {
				reasons = append(reasons, fmt.Sprintf("track %q is neither video nor audio", e.Name))
			}
		}
		for _, reason := range reasons {
			if !slices.Contains(warned, reason) {
				s.warnings.Warn(media.Warning{Kind: media.WarnTrack, Reason: reason, Advice: "read it with --track"})
			}
		}
		inits := make(map[string][]byte)
		for _, t := range l.Tracks {
			inits[t.Name] = t.Init
		}
		if warned = reasons; len(inits) == 0 || maps.EqualFunc(inits, last, bytes.Equal) {
			return nil
		}
		last = inits
		select {
		case to <- inits:
			return nil
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	})
}

// repackager returns a function that turns the frames of a track into CMAF. That gives nil for a frame without media.
func (s *subscribe) repackager(track string, init *cmaf.Init) func(client.Frame) []byte {
	if !container.Repackaged(init) {
		return func(f client.Frame) []byte { return f.Payload }
	}
	reader, last := container.NewReader(init), int64(-1)
	return func(f client.Frame) []byte {
		samples, err := reader.Samples(nil, container.Frame{Index: f.Index, Timestamp: f.Timestamp, Timescale: f.Timescale, Payload: f.Payload})
		if err != nil {
			s.warnings.Warn(media.Warning{
				Kind: media.WarnDamaged, Reason: fmt.Sprintf("track %q: %v", track, err), Advice: "have the publisher use the container that its catalog names",
			})
		}
		if len(samples) == 0 {
			return nil
		}
		if first := &samples[0]; first.DTS <= last && last < first.PTS { // the derived decode times of two groups overlap
			first.DTS = last + 1
		}
		last = samples[0].DTS
		return cmaf.AppendFragment(nil, 1, init.ID, samples)
	}
}

// recordTracks records until the tracks are over, or returns those of the next catalog.
func (s *subscribe) recordTracks(ctx context.Context, inits map[string][]byte, catalogs <-chan map[string][]byte, m *meter) (next map[string][]byte, err error) {
	ctx, cancel := context.WithCancel(ctx)
	arrivals := make(chan arrival, 64)
	g, ctx := errgroup.WithContext(ctx)
	for name, init := range inits {
		g.Go(func() error { return s.listen(ctx, name, init, arrivals) })
	}
	add := func(a arrival) error {
		m.frame(0, len(a.frame))
		return s.recorder.Add(time.Now(), a.track, a.frame)
	}
	defer func() {
		cancel()
		go func() {
			_ = g.Wait() // its error is the cause of ctx
			close(arrivals)
		}()
		// The next subscription begins with the last group that was read, so frames that are still waiting may not come again.
		var failed error
		for a := range arrivals {
			init, listed := next[a.track]
			if reformatted := listed && !bytes.Equal(init, inits[a.track]); failed == nil && !a.end && !reformatted && !s.enough(m) {
				failed = add(a)
			}
		}
		err = cmp.Or(err, failed)
	}()
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	var over, drained <-chan time.Time
	ended := make(map[string]bool)
	// A catalog overtakes frames, so the tracks that it drops first deliver their rest.
	draining := func(name string) bool { return next[name] == nil && !ended[name] }
	for left := len(inits); err == nil && (left > 0 || catalogs != nil) && !s.enough(m); {
		select {
		case a := <-arrivals:
			if !a.end {
				err = add(a)
				break
			}
			ended[a.track] = true
			if left--; left == 0 {
				over = time.After(replaceWait)
			}
			err = s.recorder.End(time.Now(), a.track)
		case now := <-tick.C:
			err = s.recorder.Advance(now)
		case next = <-catalogs:
			if catalogs = nil; next != nil {
				drained = time.After(replaceWait)
			}
		case <-drained:
			return next, nil
		case <-over:
			catalogs = nil
		case <-ctx.Done():
			err = context.Cause(ctx)
		}
		if next != nil && !slices.ContainsFunc(slices.Collect(maps.Keys(inits)), draining) {
			return next, err
		}
	}
	return nil, err
}

// listen passes on the frames of a track, and its end. The caller takes them until listen has returned.
func (s *subscribe) listen(ctx context.Context, track string, segment []byte, to chan<- arrival) error {
	init, err := cmaf.ParseInit(segment)
	if err != nil {
		return err
	}
	repackage := s.repackager(track, init)
	var groups feed.GroupCount
	for f, err := range s.follower.Frames(ctx, track, s.options()) {
		if err != nil {
			return err
		}
		if groups.Skips(f.Group, f.Gap != nil) {
			s.warnings.Warn(media.Warning{
				Kind: media.WarnDamaged, Reason: fmt.Sprintf("track %q: groups are missing", track), Advice: s.warnings.gapAdvice(),
			})
		}
		to <- arrival{track: track, frame: repackage(f)}
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
	}
	to <- arrival{track: track, end: true}
	return nil
}
