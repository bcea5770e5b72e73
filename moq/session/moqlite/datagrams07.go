package moqlite

import (
	"bufio"
	"context"
	"errors"
	"io"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/egress"
	"github.com/moqmesh/moqmesh/moq/session/internal/ingress"
	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/wire/lite07"
)

// On moq-lite-07 datagrams are a track of their own. It is the datagrams of our track with that name, and their keys are our
// sequence numbers.

// serveDatagrams answers DATAGRAMS until the subscription ends.
func (s *Session) serveDatagrams(ctx context.Context, q *request) error {
	m, err := lite07.DecodeDatagrams(q.body)
	if err != nil {
		return peering.Violated("%w", err)
	}
	release, ok := s.admit(ctx, q, m.ID, m.Broadcast)
	if !ok {
		return nil
	}
	defer release()
	defer s.peer.Pending.Add()()
	options := moq.SubscribeOptions{Priority: m.Priority, Start: moq.Start{NoEarlier: true}}
	v, err := s.deliverDatagrams(ctx, q, m, options)
	if err != nil {
		q.reject(lostAsUnroutable(err))
		return nil
	}
	defer s.viewing(m.Broadcast, func() { q.reject(moq.ErrUnroutable) })()
	for err == nil {
		options.Priority, err = readMessage07(q.r, lite07.DecodeDatagramsUpdate)
		if err == nil {
			v.Update(options)
		}
	}
	v.Leave()
	<-v.Done()
	return violation(err)
}

func (s *Session) deliverDatagrams(ctx context.Context, q *request, m lite07.Datagrams, options moq.SubscribeOptions) (*egress.Delivery, error) {
	b, key, err := s.findTrack(ctx, m.Track)
	if err != nil {
		return nil, err
	}
	out := &servedDatagrams{s: s, q: q, m: m, described: make(chan struct{})}
	v, err := s.peer.Sender.Deliver(b, key, options, out, true)
	if err != nil {
		return nil, err
	}
	info, err := v.Track().Info(ctx)
	if err == nil {
		err = s.send(q, q.class, lite07.DatagramsInfo{Priority: info.Priority, Timescale: info07(info).Timescale}.Append(nil))
	}
	if err != nil {
		v.Leave()
		<-v.Done()
		return nil, err
	}
	close(out.described)
	v.Resume()
	return v, nil
}

// servedDatagrams is the [egress.Accountant] of such a subscription. It takes no groups.
type servedDatagrams struct {
	s         *Session
	q         *request
	m         lite07.Datagrams
	described chan struct{} // closed when DATAGRAMS_INFO has been sent
}

func (v *servedDatagrams) AppendDatagram(b []byte, d moq.Datagram) []byte {
	if b = (lite07.Datagram{Subscribe: v.m.ID, Key: d.Sequence, Payload: d.Payload}).Append(b); len(b) > lite07.MaxDatagram {
		v.s.peer.Counters().DatagramsLost.Add(1)
		return nil
	}
	return b
}

func (v *servedDatagrams) Settle(at egress.Standing) (over, retry bool) {
	if over = at.Drained && closed(v.described); over {
		closeAfterMessage(v.q)
		_ = v.q.SetReadDeadline(time.Now().Add(halfCloseTime)) // if this fails, so does the read
	}
	return over, false
}

func (v *servedDatagrams) Failed(err error) { v.q.reject(lostAsUnroutable(err)) }

func (v *servedDatagrams) Left() {
	if closed(v.described) {
		v.q.reject(moq.ErrCancelled)
	}
}

func (v *servedDatagrams) Broadcast() string                                                { return v.m.Broadcast }
func (*servedDatagrams) Takes(*moq.GroupReader) bool                                        { return false }
func (*servedDatagrams) HeadersOnly() bool                                                  { return false }
func (*servedDatagrams) Raw(*moq.GroupReader) bool                                          { return false }
func (*servedDatagrams) AppendHeader(b []byte, _ *moq.GroupReader, _ int) []byte            { return b }
func (*servedDatagrams) AppendFrame(b []byte, _ moq.Part, _ bool) []byte                    { return b }
func (*servedDatagrams) AppendEnd(b []byte, _ *moq.GroupReader, _ moq.Limit, _ bool) []byte { return b }
func (*servedDatagrams) Begins(uint64)                                                      {}
func (*servedDatagrams) Lost(moq.GroupRange)                                                {}

// askDatagramFormat finds out whether the publisher has a track of datagrams, which takes a subscription.
func (u *upstream) askDatagramFormat(ctx context.Context, key moq.TrackKey) (format lite07.TrackInfo, ok bool) {
	m := lite07.Datagrams{ID: u.s.takeID(), Track: u.track07(key)}
	stream, err := u.s.request(ctx, lite07.StreamDatagrams, core.ClassTrackInfo, m.Append)
	if err != nil {
		return format, false
	}
	err = u.readAnswer(ctx, stream, func(r *bufio.Reader) error {
		info, err := readMessage07(r, lite07.DecodeDatagramsInfo)
		format = lite07.TrackInfo{Priority: info.Priority, Timescale: info.Timescale, MaxAge: moq.DefaultTrackInfo.MaxAge}
		return err
	})
	return format, err == nil
}

// pullDatagrams is subscribe07 for a track of datagrams.
func (u *upstream) pullDatagrams(ctx context.Context, w *moq.TrackWriter, want moq.Demand, d *description) (over bool, err error) {
	c := u.newPull(w, ingress.LiveEdge)
	defer c.waited()
	c.on07 = &pull07{described: d}
	m := lite07.Datagrams{ID: u.s.register(c), Track: u.track07(w.Key()), Priority: want.Priority}
	defer u.s.unregister(c)
	c.stream, err = u.s.request(ctx, lite07.StreamDatagrams, core.ClassSubscribe, m.Append)
	if err != nil {
		return false, err
	}
	defer c.begin()(&err)
	w.SkipStart()
	answers := make(chan error, 1)
	u.s.peer.Work.Go(func() {
		_, err := io.Copy(io.Discard, countReads{c.stream, u.s, core.ClassSubscribe}) // its info, which we have
		answers <- err
	})
	for {
		next, changed := w.Demand()
		if next.Subscribers == 0 {
			c.stream.Reset(core.StreamCancelled)
			return false, nil
		}
		select {
		case <-changed:
		case err := <-answers:
			if err == nil {
				closeAfterMessage(c.stream)
				ingress.Finish(w)
			}
			return true, err
		}
	}
}

// takeDatagram07 passes a datagram on to its track. It drops invalid ones, as the draft demands.
func (s *Session) takeDatagram07(b []byte) error {
	m, err := lite07.DecodeDatagram(b)
	c := s.subscription(m.Subscribe)
	if errors.Is(err, lite07.ErrInvalid) || c == nil || !closed(c.on07.described.done) || !c.on07.described.datagrams {
		return nil
	}
	d := moq.Datagram{Sequence: m.Key, Timestamp: m.Key, Payload: m.Payload}
	if c.on07.described.format.Timescale == 0 {
		d.Timestamp = uint64(time.Now().UnixMilli()) // time of arrival
	}
	return c.datagram(d)
}
