package egress

import (
	"context"
	"errors"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/internal/rewind"
	"github.com/moqmesh/moqmesh/moq/session/core"
)

const (
	// maxResends is how often a group is sent again after it has broken off on its way to us.
	maxResends = 3
	// writeSize is how much of a group is gathered for one write, if it is there.
	writeSize = 16 << 10
)

// rewoundGroup sends one group for a [rewinder].
type rewoundGroup struct {
	r        *rewinder
	sequence uint64
	from     uint64 // first frame wanted
	until    int    // last one
	priority uint8
	unused   uint64 // how many numbers directly below it are unused

	reached  atomic.Uint64 // highest timestamp sent
	release  func()        // closes released
	released chan struct{} // the next group may start: this one is done, or has had no frame for a while
	done     chan struct{}
}

func newRewoundGroup(r *rewinder, sequence uint64) *rewoundGroup {
	g := &rewoundGroup{
		r: r, sequence: sequence, until: r.v.lastFrame(sequence), priority: r.v.opts.Priority, unused: r.unused,
		released: make(chan struct{}), done: make(chan struct{}),
	}
	g.release = sync.OnceFunc(func() { close(g.released) })
	if start := r.v.opts.Start; start.Group == sequence {
		g.from = start.Frame
	}
	return g
}

// run sends the group, and closes f. If the group breaks off, because a link is lost or the cache is full, it is fetched and sent
// again. An error ends the subscription.
func (g *rewoundGroup) run(ctx context.Context, f *moq.Fetched) error {
	t := g.r.feed.Track()
	f, err := rewind.From(ctx, t, f, g.from, g.priority)
	for resent := 0; err == nil; resent++ {
		err = g.send(ctx, f)
		f.Close()
		if accountant := g.r.v.accountant; err != nil && accountant != nil { // its peer asks again
			accountant.Lost(moq.GroupRange{First: g.sequence, Last: g.sequence})
			return nil
		}
		if err == nil || resent == maxResends || ctx.Err() != nil {
			return err
		}
		f, err = rewind.Open(ctx, t, g.sequence, g.from, g.priority)
	}
	if errors.Is(err, moq.ErrNotFound) { // the recording has lost it meanwhile
		skip(g.r.v.sender.counters.Load(), moq.Amount{Groups: 1})
		return nil
	}
	return err
}

// send copies f to a new stream. A peer that stops the stream does not want the group, which is no error.
func (g *rewoundGroup) send(ctx context.Context, f *moq.Fetched) error {
	d := g.r.v.sender
	stream, err := d.conn.OpenUniStream()
	for errors.Is(err, core.ErrNoCredit) {
		if err = timing.Sleep(ctx, retryFirst); err == nil {
			stream, err = d.conn.OpenUniStream()
		}
	}
	if err != nil {
		return err
	}
	g.r.streams.Add(1)
	d.counters.Load().Egress.Groups.Add(1)
	stop := context.AfterFunc(ctx, func() { stream.Reset(core.StreamCancelled) })
	err = g.copy(ctx, d.Yielding(ctx, stream), f)
	switch {
	case !stop():
		return context.Cause(ctx)
	case err == nil:
		_ = stream.Close() // it fails only if the peer has stopped the stream
		return nil
	}
	stream.Reset(StreamCode(err))
	if f.Err() == nil {
		return nil
	}
	reset(d.counters.Load(), f.Rest())
	return err
}

// copy writes frames as they arrive.
func (g *rewoundGroup) copy(ctx context.Context, w io.Writer, f *moq.Fetched) error {
	v := g.r.v
	b := v.peer.AppendHeader(nil, &f.GroupReader, g.until)
	var last moq.Limit // timestamp
	for {
		p, state, ok, err := f.Next()
		if err != nil {
			return err
		}
		over := !ok && state == moq.Done || ok && p.Index > g.until
		if ok && !over {
			if p.Start {
				p.Object = nil // a replay has plain frames, whatever link they came over
				if !last.Set {
					p.UnusedBelow = g.unused
				}
				b, last = v.peer.AppendFrame(b, p, !last.Set), moq.Limit{Set: true, V: p.Timestamp}
				g.reached.Store(max(g.reached.Load(), p.Timestamp))
				v.sender.counters.Load().Egress.Frames.Add(1)
			}
			if !v.headersOnly {
				b = append(b, p.Payload...)
			}
			if len(b) < writeSize {
				continue
			}
		}
		if over {
			b = v.appendEnd(b, &f.GroupReader, last, ok)
		}
		if len(b) > 0 {
			n, err := w.Write(b)
			v.sent(n)
			if err != nil {
				return err
			}
			b = b[:0]
		}
		switch {
		case over:
			return nil
		case !ok:
			stalled := time.AfterFunc(stall, g.release)
			err := f.Wait(ctx)
			stalled.Stop()
			if err != nil {
				return err
			}
		}
	}
}
