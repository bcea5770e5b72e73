package ietf

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/fetchrange"
	"github.com/moqmesh/moqmesh/moq/session/internal/ingress"
	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/session/internal/properties"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// fetching is a FETCH of ours, and the [fetchrange.Format] of its stream.
type fetching struct {
	s       *Session
	objects moqt.FetchObjects
	stamps  timestamps
	only    moq.Limit // the group that all objects must be in
	group   uint64    // of the last object

	begun  atomic.Bool    // a stream has answered; later ones are ignored
	stream chan *incoming // hands that stream to the request
	over   chan struct{}  // closed when the request is done with it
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
			g.Abort(withFetchError(u.s.modelError(err)))
		}
	})
	if !ok {
		g.Abort(moq.ErrClosed)
	}
	return stop
}

// fetch reads a group into g, up to an object if last is set.
func (u *upstream) fetch(ctx context.Context, key moq.TrackKey, g *moq.GroupWriter, last moq.Limit, priority uint8) error {
	if u.barred(key) {
		return moq.ErrNotFound
	}
	path, _ := u.track(key).Namespace.Path()
	done, err := u.s.peer.BeginFetch(ctx, path)
	if err != nil {
		return err
	}
	defer done()
	r := fetchrange.Request{Priority: priority}
	r.From.Group, r.To = g.Sequence(), fetchrange.Location{Group: g.Sequence(), ID: fetchrange.Last}
	if last.Set {
		r.To.ID = last.V
	}
	f := u.newFetching(key, r)
	f.only = moq.Limit{Set: true, V: g.Sequence()}
	if f.stamps.timescale == 0 && replay.Within(path) && u.s.v >= moqt.Draft17 {
		// Groups of a replay are also fetched while no subscription runs. They are always stamped, and never need rescaling.
		f.stamps.timescale = moq.DefaultTrackInfo.Timescale
	}
	accept := func(fetchrange.Answer) error { return nil }
	read := func(in *ingress.Reader) error { return ingress.CopyFetched(g, in, f) }
	if err := f.run(ctx, u.track(key), r, accept, read); err != nil {
		return err
	}
	return g.Close()
}

// FetchRange implements [fetchrange.Source].
func (u *upstream) FetchRange(ctx context.Context, key moq.TrackKey, r fetchrange.Request, to fetchrange.Sink) error {
	if u.barred(key) {
		return moq.ErrNotFound
	}
	if !u.s.answersRanges() {
		return fetchrange.ErrUnsupported
	}
	f := u.newFetching(key, r)
	err := f.run(ctx, u.track(key), r, to.Accept, func(in *ingress.Reader) error { return fetchrange.Copy(to, in, f) })
	if peering.IsViolation(err) {
		u.s.peer.Fail(err)
		return moq.ErrClosed
	}
	return withFetchError(u.s.modelError(err))
}

// Window implements [fetchrange.Source].
func (u *upstream) Window() *fetchrange.Window { return &u.s.peer.Ranges }

// answersRanges reports whether the peer can be asked for several groups at once. Some serve only one, and our own
// earlier releases leave groups out and still end with FIN.
func (s *Session) answersRanges() bool {
	q := s.quirks()
	return !q.contiguous && !q.unfinished && (s.peerSetup.Implementation != implementation || s.peerRanges)
}

func (u *upstream) newFetching(key moq.TrackKey, r fetchrange.Request) *fetching {
	f := &fetching{
		s: u.s, objects: moqt.FetchObjects{Version: u.s.v, Descending: r.Backward},
		stream: make(chan *incoming), over: make(chan struct{}),
	}
	if clock, ok := u.clocks.Load(key); ok {
		f.stamps.trackClock = clock.(trackClock)
	}
	return f
}

// fetchOf encodes a request.
func fetchOf(track moqt.Track, r fetchrange.Request, v moqt.Version) moqt.Fetch {
	m := moqt.Fetch{
		Kind: moqt.FetchStandalone, Track: track,
		Range:  moqt.Filter{Kind: moqt.FilterAbsolute, Start: moqt.Location{Group: r.From.Group, Object: r.From.ID}},
		Params: moqt.Params{Priority: moqt.Some(255 - r.Priority), GroupOrder: moqt.Ascending},
	}
	if end := endAt(r.To); end.Group != fetchrange.Last || end.Object.OK {
		m.Range.EndGroup, m.Range.EndObject = moqt.Some(end.Group), end.Object
	}
	if r.Backward {
		m.Params.GroupOrder = moqt.Descending
	}
	if r.Limited && v >= moqt.Draft18 {
		m.Params.FillTimeout = moqt.Some(r.FillTimeout)
	}
	return m
}

// run makes the request. It calls accept with the answer, then read with the stream.
func (f *fetching) run(
	ctx context.Context, track moqt.Track, r fetchrange.Request,
	accept func(fetchrange.Answer) error, read func(*ingress.Reader) error,
) error {
	s := f.s
	if s.quirks().unfinished {
		return errUnsupported
	}
	x, answer, err := s.request(ctx, func(id uint64) moqt.Message {
		m := fetchOf(track, r, s.v)
		m.RequestID, m.Params.HopPath = id, s.relayPath(r.Relay)
		return m
	})
	if refused, ok := errors.AsType[refusal](err); ok && refused.Code == moqt.NoObjects { // an empty range, on draft 14
		return accept(fetchrange.Answer{End: r.To})
	}
	if err != nil {
		return err
	}
	ok, accepted := answer.(moqt.FetchOK)
	if !accepted {
		return unexpected(answer)
	}
	s.peer.Counters().Ingress.Fetches.Add(1)
	s.fetches.add(x.id(), f)
	defer s.fetches.remove(x.id())
	defer close(f.over)
	a, err := s.answerOf(ok)
	if err == nil {
		err = accept(a)
	}
	if err == nil {
		err = f.readStream(ctx, read)
	}
	if err != nil {
		x.cancel()
		return cmp.Or(context.Cause(ctx), err)
	}
	x.done()
	return nil
}

// answerOf decodes FETCH_OK. A fetch of a track with an unknown mandatory property must be cancelled (draft 23, 3.7).
func (s *Session) answerOf(ok moqt.FetchOK) (a fetchrange.Answer, err error) {
	if id, found := properties.Mandatory(ok.Properties, s.v); found {
		return a, fmt.Errorf("the track needs property %#x: %w", id, errMandatory)
	}
	a.End, a.EndOfTrack = locationOf(ok.End), ok.EndOfTrack
	a.Properties, err = properties.OfTrack(ok.Properties)
	if err != nil {
		s.peer.Counters().Limited.Over(core.LimitOther)
		return a, fmt.Errorf("%w: %w", errTooMuch, err)
	}
	return a, nil
}

// readStream waits for the stream, and reads it.
func (f *fetching) readStream(ctx context.Context, read func(*ingress.Reader) error) error {
	var in *incoming
	select {
	case in = <-f.stream:
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-f.s.peer.Conn.Context().Done():
		return moq.ErrClosed
	}
	stop := func() { in.stream.Stop(f.s.streamCode(moqt.StreamCancelled)) }
	defer context.AfterFunc(ctx, stop)()
	_ = in.stream.SetReadDeadline(time.Time{}) // if this fails, so does the read
	err := read(&in.Reader)
	if err != nil {
		stop()
	}
	if errors.Is(err, ingress.ErrTruncated) {
		return peering.Violated("%w", err)
	}
	return err
}

// takeFetched hands the stream that answers a FETCH to its request, and waits until that has read it.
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
	select {
	case f.stream <- in:
		<-f.over
	case <-f.over:
		in.drop(s)
	}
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
		return h, 0, fmt.Errorf("objects up to %d of group %d are unknown: %w", o.Object, o.Group, fetchrange.ErrUnknown)
	case f.only.Set && o.Group != f.only.V:
		return h, 0, fmt.Errorf("group %d instead of %d: %w", o.Group, f.only.V, moq.ErrMalformed)
	}
	f.group, h.Size = o.Group, o.Size
	h.Object = moq.Object{ID: o.Object, Subgroup: o.Subgroup, Priority: 255 - o.Priority, Status: moq.ObjectStatus(o.Status), Datagram: o.Datagram}
	_, err = f.stamps.read(&h, o.Group, o.Properties, f.objects.Version)
	return h, n, err
}

// Received implements [ingress.ObjectFormat].
func (f *fetching) Received(_, bytes int) { f.s.peer.Counters().Ingress.Bytes.Add(uint64(bytes)) }

// Group implements [fetchrange.Format].
func (f *fetching) Group() uint64 { return f.group }
