package ietf

import (
	"context"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// fetching is a FETCH for one group.
type fetching struct {
	g       *moq.GroupWriter
	next    uint64      // id of the next object
	stamped bool        // see pull
	begun   atomic.Bool // a stream has answered; later ones are ignored
	result  chan error
}

// Fetch requests a group.
func (u *upstream) Fetch(key moq.TrackKey, g *moq.GroupWriter, frame uint64, priority uint8) (cancel func()) {
	ctx, stop := context.WithCancel(u.s.peer.Conn.Context())
	ok := u.s.peer.Work.Begin(func(context.Context) {
		defer stop()
		err := u.fetch(ctx, key, g, frame, priority)
		switch {
		case err == nil:
		case peering.IsViolation(err):
			u.s.peer.Fail(err)
			g.Abort(moq.ErrClosed)
		case ctx.Err() != nil:
			g.Abort(moq.ErrCancelled)
		default:
			u.s.peer.CountTimeout(err)
			g.Abort(u.s.modelError(err))
		}
	})
	if !ok {
		g.Abort(moq.ErrClosed)
	}
	return stop
}

// fetch reads a group into g, starting at a frame.
func (u *upstream) fetch(ctx context.Context, key moq.TrackKey, g *moq.GroupWriter, frame uint64, priority uint8) error {
	path, _ := u.track(key).Namespace.Path()
	done, err := u.s.peer.BeginFetch(ctx, path)
	if err != nil {
		return err
	}
	defer done()
	only := moqt.Filter{
		Kind: moqt.FilterAbsolute, Start: moqt.Location{Group: g.Sequence(), Object: frame}, EndGroup: moqt.Some(g.Sequence()),
	}
	// Groups of a replay are also fetched while no subscription runs. Archives and relays always stamp them, from draft 17 on.
	_, stamped := u.stamped.Load(key)
	stamped = stamped || replay.Within(path) && u.s.v >= moqt.Draft17
	f := &fetching{g: g, next: frame, stamped: stamped, result: make(chan error, 1)}
	if err := u.s.fetch(ctx, u.track(key), only, priority, f); err != nil {
		return err
	}
	return g.Close()
}

// fetch requests a range of a group, which f reads.
func (s *Session) fetch(ctx context.Context, track moqt.Track, only moqt.Filter, priority uint8, f *fetching) error {
	if s.quirks().unfinished {
		return moq.ErrNotFound
	}
	x, answer, err := s.request(ctx, func(id uint64) moqt.Message {
		return moqt.Fetch{
			RequestID: id, Kind: moqt.FetchStandalone, Track: track, Range: only,
			Params: moqt.Params{Priority: moqt.Some(255 - priority), GroupOrder: moqt.Ascending},
		}
	})
	if err != nil {
		return err
	}
	if _, ok := answer.(moqt.FetchOK); !ok {
		return unexpected(answer)
	}
	s.peer.Counters().Ingress.Fetches.Add(1)
	s.fetches.add(x.id(), f)
	defer s.fetches.remove(x.id())
	select {
	case err := <-f.result:
		x.done()
		return err
	case <-ctx.Done():
		x.cancel()
		return context.Cause(ctx)
	}
}

// takeFetched reads the stream that answers a FETCH.
func (s *Session) takeFetched(in *incoming) error {
	h, err := header(in, moqt.ParseFetchHeader, s.v)
	if peering.IsViolation(err) {
		return err
	}
	f, ok := s.fetches.find(s.peer.Conn.Context(), h.RequestID)
	if err != nil || !ok || !f.begun.CompareAndSwap(false, true) {
		in.drop(s)
		return nil
	}
	in.stream.SetReadDeadline(time.Time{})
	if err = f.read(s, in); err != nil {
		in.stream.Stop(s.streamCode(moqt.StreamCancelled))
	}
	f.result <- err
	return nil
}

// read copies objects to the group until the stream ends.
func (f *fetching) read(s *Session, in *incoming) error {
	objects := moqt.FetchObjects{Version: s.v}
	for left := uint64(0); ; {
		for len(in.Have) > 0 {
			if left == 0 {
				o, n, err := objects.Parse(in.Have)
				if err != nil {
					return undecodable(err)
				}
				if n == 0 {
					break
				}
				in.Have = in.Have[n:]
				if err := f.begin(s, o); err != nil {
					return err
				}
				left = o.Size
			}
			take := min(left, uint64(len(in.Have)))
			if _, err := f.g.Write(in.Have[:take]); err != nil {
				return err
			}
			in.Have, left = in.Have[take:], left-take
		}
		f.g.Flush()
		switch err := in.More(); {
		case err == io.EOF && (left > 0 || len(in.Have) > 0):
			return peering.Violated("a stream ended within an object")
		case err == io.EOF:
			return nil
		case err != nil:
			return err
		}
	}
}

// begin starts a frame, which must follow the previous one.
func (f *fetching) begin(s *Session, o moqt.FetchObject) error {
	if o.RangeEnd != 0 || o.Group != f.g.Sequence() || o.Object != f.next {
		return fmt.Errorf("object %d of group %d instead of %d: %w", o.Object, o.Group, f.next, moq.ErrMalformed)
	}
	f.next++
	at := uint64(time.Now().UnixMilli())
	if f.stamped {
		n, _, err := moqt.Timestamp(o.Properties, s.v)
		if err != nil {
			return undecodable(err)
		}
		at = n
	}
	return f.g.BeginFrame(at, o.Size)
}

// headWait is how long the first group of a subscription waits for its missing start.
const headWait = idlePull

// fetchHead completes the first group of a subscription if that starts in the middle of it, so that
// readers need not wait for the next group. Many publishers start at the beginning anyway. It
// returns nil if the missing objects are not available.
func (p *pull) fetchHead(group, before uint64) *moq.GroupWriter {
	if p.joined.Swap(true) || len(p.w.Track().Sequences(group, group)) > 0 || before > moq.MaxFrames {
		return nil
	}
	w, err := p.w.GroupAt(group, 0)
	if err != nil {
		return nil
	}
	ctx, cancel := context.WithTimeoutCause(p.s.peer.Conn.Context(), headWait, moq.ErrTimeout)
	defer cancel()
	f := &fetching{g: w, stamped: p.stamped, result: make(chan error, 1)}
	head := moqt.Filter{
		Kind: moqt.FilterAbsolute, Start: moqt.Location{Group: group},
		EndGroup: moqt.Some(group), EndObject: moqt.Some(before - 1),
	}
	if err = p.s.fetch(ctx, p.track, head, moq.DefaultTrackInfo.Priority, f); err == nil && f.next == before {
		return w
	}
	w.Abort(moq.ErrNotFound)
	return nil
}
