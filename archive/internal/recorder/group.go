package recorder

import (
	"context"
	"errors"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
)

const (
	// healPriority puts fetches behind the live groups of every track.
	healPriority = 0
	// A group is fetched this often, for this long each time, and with this wait in between.
	fetchAttempts, fetchTimeout, fetchWait = 3, time.Minute, 2 * time.Second
	// writeWait is the wait before a failed write is repeated, as on a full disk while retention makes room.
	writeWait = 250 * time.Millisecond
)

// errUnwritten means that the store has refused a record for too long.
var errUnwritten = errors.New("the group could not be written")

// frameReader is what a copy needs of a [moq.GroupReader].
type frameReader interface {
	ReadFrame(context.Context) (f moq.Frame, ok bool, err error)
	First() int
}

// datagram reads as a group of one frame.
type datagram struct {
	frame moq.Frame
	read  bool
}

func (d *datagram) ReadFrame(context.Context) (moq.Frame, bool, error) {
	first := !d.read
	d.read = true
	return d.frame, first, nil
}

func (*datagram) First() int { return 0 }

// groupCopy stores the frames of a group that the store lacks.
type groupCopy struct {
	track  *moq.Track
	w      *store.Writer
	limit  fetchLimit
	group  uint64
	stored int    // frames
	heard  func() // is called for each
}

// outcome is how the copy of a group has ended.
type outcome int

const (
	whole       outcome = iota
	cut                 // its rest is lost
	absent              // no frame of it could be had
	interrupted         // by the end of the track or the context; the next copy can continue it
)

// copy reads live, if that is not nil, and fetches the rest.
func (g *groupCopy) copy(ctx context.Context, live frameReader) outcome {
	stored, isWhole, err := g.w.Resume(ctx, g.group)
	if isWhole {
		return whole
	}
	defer g.w.Leave(g.group)
	if g.stored = stored; err == nil {
		err = g.complete(ctx, live)
	}
	switch {
	case err == nil:
		return whole
	case g.track.Err() != nil || ctx.Err() != nil && context.Cause(ctx) != errTooManyGroups:
		return interrupted
	case g.stored == 0:
		return absent
	}
	g.w.Lose(store.Gap{From: g.group, To: g.group})
	if g.w.Finish(g.group, false) != nil {
		g.w.Abandon(g.group)
	}
	return cut
}

func (g *groupCopy) complete(ctx context.Context, live frameReader) (err error) {
	if live != nil {
		if err = g.read(ctx, live); err == nil || err == errUnwritten {
			return err
		}
	}
	for attempt := 1; ; attempt++ {
		err = g.fetch(ctx)
		final := err == errUnwritten || err == errFetchesBusy || errors.Is(err, moq.ErrNotFound) || errors.Is(err, moq.ErrExpired)
		if err == nil || final || attempt == fetchAttempts {
			return err
		}
		if err := timing.Sleep(ctx, fetchWait); err != nil {
			return err
		}
	}
}

// fetch asks for the group from its first frame, which every version of the protocols can.
func (g *groupCopy) fetch(ctx context.Context) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	release, err := g.limit.acquire(ctx)
	if err != nil {
		return err
	}
	defer release()
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	fetched, err := g.track.Fetch(ctx, g.group, 0, healPriority)
	if err != nil {
		return err
	}
	defer fetched.Close()
	return g.read(ctx, fetched)
}

func (g *groupCopy) read(ctx context.Context, r frameReader) error {
	if r.First() > g.stored {
		return errors.New("the group lacks its first frames")
	}
	for index := r.First(); ; index++ {
		f, ok, err := r.ReadFrame(ctx)
		switch {
		case err != nil:
			return err
		case !ok:
			return persist(ctx, func() error { return g.w.Finish(g.group, true) })
		case index < g.stored:
			continue
		}
		if err := persist(ctx, func() error { return g.w.Append(g.group, f) }); err != nil {
			return err
		}
		g.stored++
		g.heard()
	}
}

// persist repeats a write for as long as publishers keep a group. The store logs and counts the failures.
func persist(ctx context.Context, write func() error) error {
	for began := time.Now(); write() != nil; {
		if timing.Sleep(ctx, writeWait) != nil || time.Since(began) >= Patience {
			return errUnwritten
		}
	}
	return nil
}
