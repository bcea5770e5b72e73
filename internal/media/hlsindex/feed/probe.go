package feed

import (
	"context"
	"errors"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/media/container"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// probe looks for the key frame that describes a rendition.
type probe struct {
	of    catalog.Rendition
	stop  context.CancelFunc
	track container.Track // belongs to the probe's goroutine until done
	done  bool
	late  bool // nobody waits for it any more
}

func (l *lister) startProbe(ctx context.Context, r catalog.Rendition) *probe {
	ctx, stop := context.WithCancel(ctx)
	p := &probe{of: r, stop: stop}
	l.work.Go(func() {
		defer stop()
		for !errors.Is(l.follow(ctx, r.Name, mediaPriority, p.take), Done) {
			if timing.Sleep(ctx, time.Second) != nil {
				return
			}
		}
		send(ctx, l.probec, p)
	})
	return p
}

// take returns Done once the track is described. A catalog can overtake the first group of a new size, so a key frame of another
// size counts only the second time.
func (p *probe) take(_ uint64, index int, frame []byte) error {
	if index > 0 {
		return nil
	}
	if t, err := container.Describe(p.of, frame); err == nil {
		second := p.track.Parsed != nil
		if p.track = t; second || p.of.Width == 0 || t.Width == p.of.Width && t.Height == p.of.Height {
			return Done
		}
	}
	return nil
}

// Pending reports whether a track that is skipped may yet be described by a key frame.
func (l Listing) Pending() bool { return errors.Is(errors.Join(l.Skipped...), container.ErrNeedsFrame) }
