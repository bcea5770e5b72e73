package main

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"time"

	"golang.org/x/sync/errgroup"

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

// replaceWait is how long a recording whose tracks have ended waits for a catalog with others.
const replaceWait = 2 * time.Second

// record writes a broadcast of pictures and sound as an MP4.
func (s *subscribe) record(ctx context.Context, b *moq.Broadcast, suffix string, w io.Writer, m *meter) error {
	catalogs := make(chan map[string][]byte, 1)
	g, ctx := errgroup.WithContext(ctx)
	reading, enough := context.WithCancel(ctx)
	g.Go(func() error {
		defer close(catalogs)
		var last map[string][]byte
		for f, err := range client.Frames(reading, b, moq.TrackKey{Suffix: suffix, Name: media.HangCatalog}, moq.SubscribeOptions{Priority: 255}) {
			if reading.Err() != nil {
				return nil
			}
			if err != nil {
				return err
			}
			if f.Index > 0 { // a merge patch; no publisher changes its tracks that way
				continue
			}
			inits, err := media.Playable(f.Payload)
			if err != nil {
				return err
			}
			if len(inits) == 0 || maps.EqualFunc(inits, last, bytes.Equal) {
				continue
			}
			last = inits
			select {
			case catalogs <- inits:
			case <-reading.Done():
				return nil // the other goroutine knows why
			}
		}
		return nil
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

// recordTracks records until the tracks are over, or returns those of the next catalog.
func (s *subscribe) recordTracks(ctx context.Context, inits map[string][]byte, catalogs <-chan map[string][]byte, m *meter) (next map[string][]byte, err error) {
	ctx, cancel := context.WithCancel(ctx)
	arrivals := make(chan arrival, 64)
	g, ctx := errgroup.WithContext(ctx)
	defer g.Wait()
	defer cancel()
	for name := range inits {
		g.Go(func() error { return s.listen(ctx, name, arrivals) })
	}
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	var over <-chan time.Time
	for left := len(inits); err == nil && (left > 0 || catalogs != nil) && !s.enough(m); {
		select {
		case a := <-arrivals:
			if !a.end {
				m.frame(0, len(a.frame))
				err = s.recorder.Add(time.Now(), a.track, a.frame)
				break
			}
			if left--; left == 0 {
				over = time.After(replaceWait)
			}
			err = s.recorder.End(time.Now(), a.track)
		case now := <-tick.C:
			err = s.recorder.Advance(now)
		case next = <-catalogs:
			if next != nil {
				return next, nil
			}
			catalogs = nil
		case <-over:
			catalogs = nil
		case <-ctx.Done():
			err = context.Cause(ctx)
		}
	}
	return nil, err
}

// listen passes on the frames of a track, and its end.
func (s *subscribe) listen(ctx context.Context, track string, to chan<- arrival) error {
	send := func(a arrival) error {
		select {
		case to <- a:
			return nil
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	for f, err := range s.follower.Frames(ctx, track, s.options()) {
		if err == nil {
			err = send(arrival{track: track, frame: f.Payload})
		}
		if err != nil {
			return err
		}
	}
	return send(arrival{track: track, end: true})
}
