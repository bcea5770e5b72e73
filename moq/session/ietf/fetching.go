package ietf

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/internal/ingress"
	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// fetching is a FETCH for one group.
type fetching struct {
	g       *moq.GroupWriter
	objects moqt.FetchObjects
	stamps  timestamps
	begun   atomic.Bool // a stream has answered; later ones are ignored
	result  chan error
}

// Fetch requests a group from its start, since the index of a frame does not tell its object id. g skips what it does not want.
func (u *upstream) Fetch(key moq.TrackKey, g *moq.GroupWriter, _ uint64, priority uint8) (cancel func()) {
	ctx, stop := context.WithCancel(u.s.peer.Conn.Context())
	ok := u.s.peer.Work.Begin(func(context.Context) {
		defer stop()
		err := u.fetch(ctx, key, g, moq.Limit{}, priority)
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

// fetch reads a group into g, up to an object if last is set.
func (u *upstream) fetch(ctx context.Context, key moq.TrackKey, g *moq.GroupWriter, last moq.Limit, priority uint8) error {
	path, _ := u.track(key).Namespace.Path()
	done, err := u.s.peer.BeginFetch(ctx, path)
	if err != nil {
		return err
	}
	defer done()
	only := moqt.Filter{
		Kind: moqt.FilterAbsolute, Start: moqt.Location{Group: g.Sequence()}, EndGroup: moqt.Some(g.Sequence()),
		EndObject: moqt.Optional[uint64]{V: last.V, OK: last.Set},
	}
	f := &fetching{g: g, objects: moqt.FetchObjects{Version: u.s.v}, result: make(chan error, 1)}
	if timescale, ok := u.timescales.Load(key); ok {
		f.stamps.timescale = timescale.(uint64)
	} else if replay.Within(path) && u.s.v >= moqt.Draft17 {
		// Groups of a replay are also fetched while no subscription runs. They are always stamped, and never need rescaling.
		f.stamps.timescale = moq.DefaultTrackInfo.Timescale
	}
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
	if err = ingress.CopyFetched(f.g, &in.Reader, f); errors.Is(err, ingress.ErrTruncated) {
		err = peering.Violated("%w", err)
	}
	if err != nil {
		in.stream.Stop(s.streamCode(moqt.StreamCancelled))
	}
	f.result <- err
	return nil
}

// Parse implements [ingress.ObjectFormat].
func (f *fetching) Parse(b []byte) (h ingress.ObjectHeader, n int, err error) {
	o, n, err := f.objects.Parse(b)
	switch {
	case err != nil:
		return h, 0, undecodable(err)
	case n == 0:
		return h, 0, nil
	case o.RangeEnd == moqt.EndNonExistent:
		o.Status = moqt.StatusDoesNotExist
	case o.RangeEnd != 0:
		return h, 0, fmt.Errorf("objects up to %d of group %d are unknown: %w", o.Object, o.Group, moq.ErrNotFound)
	case o.Group != f.g.Sequence():
		return h, 0, fmt.Errorf("group %d instead of %d: %w", o.Group, f.g.Sequence(), moq.ErrMalformed)
	}
	h.Size = o.Size
	h.Object = moq.Object{ID: o.Object, Subgroup: o.Subgroup, Priority: 255 - o.Priority, Status: moq.ObjectStatus(o.Status), Datagram: o.Datagram}
	return h, n, f.stamps.read(&h, o.Properties, f.objects.Version)
}

// Received implements [ingress.ObjectFormat].
func (f *fetching) Received(int, int) {}
