package ietf

import (
	"context"
	"errors"
	"time"

	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/fetchrange"
	"github.com/moqmesh/moqmesh/moq/session/internal/ingress"
	"github.com/moqmesh/moqmesh/moq/session/internal/properties"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// fetchReply sends a range of past objects on one stream. It is the [fetchrange.Sink] of its fetch.
type fetchReply struct {
	s      *Session
	id     uint64 // of the request
	fetch  fetchrange.Fetch
	replay bool
	// ready is called before the stream is opened.
	ready func(fetchrange.Answer) error
	// open opens the stream, which is reset when the request ends.
	open func() error

	stream  core.SendStream
	unwatch func() bool // undoes that reset
	out     fetchrange.Buffer
	objects moqt.FetchObjects
}

// newFetchReply returns the reply to a request that lasts as long as ctx. The caller sets its range and calls end.
func (s *Session) newFetchReply(ctx context.Context, id uint64, p moqt.Params) *fetchReply {
	r := &fetchReply{s: s, id: id}
	r.fetch = fetchrange.Fetch{Sink: r, Timeout: s.peer.Limits.Request, Since: s.peer.Access.Since}
	r.fetch.Backward, r.fetch.Priority = p.GroupOrder == moqt.Descending, 255-moqt.DefaultPriority
	r.fetch.FillTimeout, r.fetch.Limited = p.FillTimeout.V, p.FillTimeout.OK
	if p.Priority.OK {
		r.fetch.Priority = 255 - p.Priority.V
	}
	r.open = func() error { return r.openStream(ctx) }
	return r
}

// reads records what the objects come from.
func (p *fetchReply) reads(from interface{ IsReplay() bool }) {
	p.replay, p.fetch.Frames = from.IsReplay(), !p.s.takesObjects(from)
}

// sendSpan sends a range that ends at or before the largest object of a track.
func (p *fetchReply) sendSpan(ctx context.Context, t *moq.Track, part span) error {
	p.reads(t)
	p.fetch.From, p.fetch.To = part.locations()
	if p.replay && part.from.Group != part.to.Group {
		return p.sendReplay(ctx, t)
	}
	return p.fetch.ServeExactly(ctx, t)
}

// Accept implements [fetchrange.Sink].
func (p *fetchReply) Accept(a fetchrange.Answer) error {
	if err := p.ready(a); err != nil {
		return err
	}
	return p.open()
}

// creditWait is the time between attempts to open a stream.
const creditWait = 20 * time.Millisecond

// longRange is the number of groups beyond which a range yields to live tracks, and keeps to the session's bandwidth.
const longRange = 8

func (p *fetchReply) openStream(ctx context.Context) error {
	stream, err := p.s.peer.Conn.OpenUniStream()
	for errors.Is(err, core.ErrNoCredit) {
		if err := timing.Sleep(ctx, creditWait); err != nil {
			return err
		}
		stream, err = p.s.peer.Conn.OpenUniStream()
	}
	if err != nil {
		return err
	}
	p.stream, p.out.To = stream, stream
	if p.replay || p.fetch.To.Group-p.fetch.From.Group >= longRange {
		p.out.To = p.s.peer.Sender.Yielding(ctx, stream)
	}
	p.unwatch = context.AfterFunc(ctx, func() { stream.Reset(p.s.streamCode(moqt.StreamCancelled)) })
	p.objects = moqt.FetchObjects{Version: p.s.v, Descending: p.fetch.Backward}
	p.out.Pending = moqt.FetchHeader{RequestID: p.id}.Append(nil, p.s.v)
	return nil
}

// Begin implements [fetchrange.Sink].
func (p *fetchReply) Begin(group uint64, h ingress.ObjectHeader) error {
	var scratch [16]byte
	m := moqt.FetchObject{
		Group: group, Subgroup: h.Subgroup, Object: h.ID, Priority: 255 - h.Priority, Datagram: h.Datagram, Size: h.Size,
		Properties: properties.Encode(scratch[:0], &h.Object, h.Timestamp, p.s.v),
	}
	if h.Datagram && p.s.v <= moqt.Draft15 {
		m.Subgroup, m.Datagram = h.ID, false // these drafts have no flag for it
	}
	p.out.Pending = p.objects.Append(p.out.Pending, m)
	return p.out.Write(nil)
}

// Write implements [fetchrange.Sink].
func (p *fetchReply) Write(payload []byte) error {
	p.s.peer.Counters().Egress.Bytes.Add(uint64(len(payload)))
	return p.out.Write(payload)
}

// Flush implements [fetchrange.Sink].
func (p *fetchReply) Flush() error { return p.out.Flush() }

// end ends the stream, if there is one: with FIN only if err is nil.
func (p *fetchReply) end(err error) {
	if p.stream == nil || !p.unwatch() {
		return
	}
	switch {
	case err == nil:
		_ = p.stream.Close() // the viewer may have stopped it
	case errors.Is(err, moq.ErrMalformed):
		p.stream.Reset(p.s.streamCode(moqt.StreamMalformedTrack))
	default:
		p.s.peer.CountTimeout(err)
		p.s.peer.Log.Debug("fetch is incomplete", "err", err)
		p.stream.Reset(p.s.streamCode(moqt.StreamUnknownObjectStatus))
	}
}
