package ietf

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/properties"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// fetchReply sends a range of past objects on one stream.
type fetchReply struct {
	s         *Session
	namespace moqt.TrackNamespace // of the track; not set for a fill
	id        uint64              // of the request
	t         *moq.Track
	span      span
	priority  uint8 // from the publisher
	backward  bool  // newest group first

	stream  core.SendStream
	w       io.Writer // writes to stream
	objects moqt.FetchObjects
	b       []byte

	unanswered int // see maxUnanswered
}

const (
	// maxUncached is how many groups at the end of a range are requested from the source, one by one, if they are not here.
	maxUncached = 256
	// uncachedWait is how long it can take to answer for one. After maxUnanswered timeouts it is not asked any more.
	uncachedWait  = 2 * time.Second
	maxUnanswered = 3
)

// groups returns the groups to try, in order. Of a range of plain frames only those that are here are sent.
func (p *fetchReply) groups() []uint64 {
	from, to := p.span.from.Group, p.span.to.Group
	list := p.t.Sequences(from, to)
	if from == to || p.t.HasObjects() {
		for n := range min(to-from, maxUncached-1) + 1 {
			list = append(list, to-n)
		}
		slices.Sort(list)
		list = slices.Compact(list)
	}
	if p.backward {
		slices.Reverse(list)
	}
	return list
}

// openInRange is open for one of several groups. It returns nil and no error for one that is not to be had.
func (p *fetchReply) openInRange(ctx context.Context, sequence uint64) (fetched, error) {
	if p.span.from.Group == p.span.to.Group || len(p.t.Sequences(sequence, sequence)) > 0 {
		return p.open(ctx, sequence)
	}
	if p.unanswered == maxUnanswered {
		return nil, nil
	}
	waiting, cancel := context.WithTimeout(ctx, uncachedWait)
	defer cancel()
	f, err := p.open(waiting, sequence)
	if err == nil {
		return f, nil
	}
	if waiting.Err() != nil {
		p.unanswered++
	}
	return nil, cmp.Or(context.Cause(ctx), p.t.Err())
}

// run sends the groups. It calls ready when the first one is available, and stops if that returns
// an error.
func (p *fetchReply) run(ctx context.Context, ready func() error) error {
	if p.t.IsReplay() && p.span.from.Group != p.span.to.Group {
		return p.runReplay(ctx, ready)
	}
	for _, sequence := range p.groups() {
		f, err := p.openInRange(ctx, sequence)
		if f == nil && err == nil {
			continue
		}
		if err == nil && p.stream == nil {
			if err = p.begin(ctx, ready); err != nil {
				f.Close()
			}
		}
		if err != nil {
			p.abandon()
			return err
		}
		stop := context.AfterFunc(ctx, p.abandon)
		err = p.copy(ctx, sequence, f)
		stop()
		f.Close()
		if err != nil {
			p.abandon()
			return err
		}
	}
	if p.stream == nil {
		return errRange
	}
	return p.stream.Close()
}

// fetched reads one group.
type fetched interface {
	Next() (p moq.Part, state moq.State, ok bool, err error)
	Wait(ctx context.Context) error
	Close()
}

// frames reads it as plain frames, numbered from 0.
type frames struct{ *moq.Fetched }

func (f frames) Next() (p moq.Part, state moq.State, ok bool, err error) {
	p, state, ok, err = f.Fetched.Next()
	p.Object = nil
	return p, state, ok, err
}

func (f frames) Wait(ctx context.Context) error { return cmp.Or(f.Fetched.Wait(ctx), f.Err()) }

func (p *fetchReply) fetch(ctx context.Context, sequence uint64) (fetched, error) {
	if p.t.HasObjects() && p.s.takesObjects(p.t) {
		return p.t.FetchObjects(ctx, sequence, p.first(sequence), p.last(sequence), 255-p.priority)
	}
	f, err := p.t.Fetch(ctx, sequence, p.first(sequence), 255-p.priority)
	return frames{f}, err
}

// open returns a group or starts to pull it, and waits until it is known to exist.
func (p *fetchReply) open(ctx context.Context, sequence uint64) (fetched, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, p.s.peer.Limits.Request, moq.ErrTimeout)
	defer cancel()
	f, err := p.fetch(ctx, sequence)
	if err != nil {
		return nil, err
	}
	if err := f.Wait(ctx); err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}

// first returns the first requested frame of a group.
func (p *fetchReply) first(sequence uint64) uint64 {
	if sequence == p.span.from.Group {
		return p.span.from.Object
	}
	return 0
}

// last returns the last one.
func (p *fetchReply) last(sequence uint64) uint64 {
	if sequence == p.span.to.Group && p.span.to.Object.OK {
		return p.span.to.Object.V
	}
	return math.MaxUint64
}

// creditWait is the time between attempts to open a stream.
const creditWait = 20 * time.Millisecond

func (p *fetchReply) begin(ctx context.Context, ready func() error) (err error) {
	if err := ready(); err != nil {
		return err
	}
	for {
		if p.stream, err = p.s.peer.Conn.OpenUniStream(); !errors.Is(err, core.ErrNoCredit) {
			break
		}
		if err := timing.Sleep(ctx, creditWait); err != nil {
			return err
		}
	}
	if err != nil {
		return err
	}
	if p.w = p.stream; p.t.IsReplay() {
		p.w = p.s.peer.Sender.Yielding(ctx, p.stream)
	}
	p.objects = moqt.FetchObjects{Version: p.s.v, Descending: p.backward}
	p.b = moqt.FetchHeader{RequestID: p.id}.Append(nil, p.s.v)
	return nil
}

func (p *fetchReply) abandon() {
	if p.stream != nil {
		p.stream.Reset(p.s.streamCode(moqt.StreamCancelled))
	}
}

// copy writes the objects of a group as they arrive, up to the last one requested.
func (p *fetchReply) copy(ctx context.Context, sequence uint64, f fetched) error {
	last, left := p.last(sequence), uint64(1)
	for at := uint64(0); at < last || left > 0; {
		part, state, ok, err := f.Next()
		switch {
		case err != nil:
			return err
		case !ok && state == moq.Done:
			return p.flush()
		case !ok:
			if err := errors.Join(p.flush(), f.Wait(ctx)); err != nil {
				return err
			}
			continue
		case part.Start && part.ID() > last:
			return p.flush()
		}
		if part.Start {
			at, left = part.ID(), part.Size
			p.appendObject(sequence, part)
		}
		left -= uint64(len(part.Payload))
		p.b = append(p.b, part.Payload...)
		p.s.peer.Counters().Egress.Bytes.Add(uint64(len(part.Payload)))
		if len(p.b) > 16<<10 {
			if err := p.flush(); err != nil {
				return err
			}
		}
	}
	return p.flush()
}

func (p *fetchReply) appendObject(group uint64, part moq.Part) {
	var scratch [16]byte
	m := moqt.FetchObject{
		Group: group, Object: part.ID(), Priority: p.priority, Size: part.Size,
		Properties: properties.Encode(scratch[:0], part.Object, part.Timestamp, p.s.v),
	}
	if o := part.Object; o != nil {
		m.Subgroup, m.Priority, m.Datagram = o.Subgroup, 255-o.Priority, o.Datagram
		if o.Datagram && p.s.v <= moqt.Draft15 {
			m.Subgroup, m.Datagram = o.ID, false // these drafts have no flag for it
		}
	}
	p.b = p.objects.Append(p.b, m)
}

func (p *fetchReply) flush() error {
	if len(p.b) == 0 {
		return nil
	}
	_, err := p.w.Write(p.b)
	p.b = p.b[:0]
	if err != nil {
		return fmt.Errorf("send past objects: %w", err)
	}
	return nil
}
