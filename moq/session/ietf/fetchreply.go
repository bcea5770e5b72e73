package ietf

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"time"

	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// fetchReply sends a range of past objects on one stream.
type fetchReply struct {
	s        *Session
	id       uint64 // of the request
	t        *moq.Track
	span     span
	priority uint8 // from the publisher
	backward bool  // newest group first

	stream  core.SendStream
	w       io.Writer // writes to stream
	objects moqt.FetchObjects
	b       []byte
}

// groups returns the groups to send, in order. A single group may be available elsewhere; of
// several only those that are here are sent.
func (p *fetchReply) groups() []uint64 {
	if p.span.from.Group == p.span.to.Group {
		return []uint64{p.span.from.Group}
	}
	list := p.t.Sequences(p.span.from.Group, p.span.to.Group)
	if p.backward {
		for i, j := 0, len(list)-1; i < j; i, j = i+1, j-1 {
			list[i], list[j] = list[j], list[i]
		}
	}
	return list
}

// run sends the groups. It calls ready when the first one is available, and stops if that returns
// an error.
func (p *fetchReply) run(ctx context.Context, ready func() error) error {
	if p.t.IsReplay() && p.span.from.Group != p.span.to.Group {
		return p.runReplay(ctx, ready)
	}
	groups := p.groups()
	if len(groups) == 0 {
		return errRange
	}
	for i, sequence := range groups {
		f, err := p.open(ctx, sequence)
		if err == nil && i == 0 {
			if err = p.begin(ctx, ready); err != nil {
				f.Close()
			}
		}
		if errors.Is(err, moq.ErrNotFound) && i > 0 {
			continue // removed in the meantime
		}
		if err != nil {
			p.abandon()
			return err
		}
		stop := context.AfterFunc(ctx, p.abandon)
		err = p.copy(ctx, f)
		stop()
		f.Close()
		if err != nil {
			p.abandon()
			return err
		}
	}
	return p.stream.Close()
}

// open returns a group or starts to pull it, and waits until it is known to exist.
func (p *fetchReply) open(ctx context.Context, sequence uint64) (*moq.Fetched, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, p.s.peer.Limits.Request, moq.ErrTimeout)
	defer cancel()
	f, err := p.t.Fetch(ctx, sequence, p.first(sequence), 255-p.priority)
	if err != nil {
		return nil, err
	}
	if err = f.Wait(ctx); err == nil {
		err = f.Err()
	}
	if err != nil {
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
func (p *fetchReply) copy(ctx context.Context, f *moq.Fetched) error {
	last, left := p.last(f.Sequence()), uint64(1)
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
		case uint64(part.Index) > last:
			return p.flush()
		}
		if part.Start {
			at, left = uint64(part.Index), part.Size
			p.appendObject(f.Sequence(), part)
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
	n := readNote(part.Note, uint64(part.Index))
	if p.s.quirks().contiguous {
		n.object = uint64(part.Index)
	}
	var scratch [16]byte
	p.b = p.objects.Append(p.b, moqt.FetchObject{
		Group: group, Object: n.object, Priority: p.priority, Size: part.Size,
		Properties: n.append(scratch[:0], p.s.v, part.Timestamp),
	})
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
