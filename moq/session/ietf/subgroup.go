package ietf

import (
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// takeSubgroup reads a stream of objects to its end.
func (s *Session) takeSubgroup(in *incoming) error {
	h, err := in.subgroupHeader(s.v, s.quirks().unfinished)
	if peering.IsViolation(err) {
		return err
	}
	if err != nil {
		in.drop(s)
		return nil
	}
	in.stream.SetReadDeadline(time.Time{})
	in.group = h.Group
	p, ok := s.aliases.find(s.peer.Conn.Context(), h.Alias)
	if !ok || !p.in.Begin(h.Group, in) {
		in.stream.Stop(s.streamCode(moqt.StreamCancelled)) // unsubscribed in the meantime
		return nil
	}
	if s.quirks().unfinished {
		p.expireOlder(in)
	}
	o := &objects{p: p, in: in, h: h}
	o.g = p.reassemblyOf(o)
	err = o.read()
	cut := err != nil && !peering.IsViolation(err) && s.lost(err)
	o.g.end(o, err, cut)
	p.in.End(in, cut)
	if err != nil && !cut {
		in.stream.Stop(s.streamCode(moqt.StreamCancelled))
	}
	if peering.IsViolation(err) {
		return err
	}
	return nil
}

// subgroupHeader reads the header of a stream of objects. framed: its length follows the type.
func (in *incoming) subgroupHeader(v moqt.Version, framed bool) (moqt.SubgroupHeader, error) {
	for framed && len(in.Have) < 3 {
		if err := in.More(); err != nil {
			return moqt.SubgroupHeader{}, err
		}
	}
	if framed {
		in.Have = slices.Delete(in.Have, 1, 3)
	}
	return header(in, moqt.ParseSubgroupHeader, v)
}

// objects copies the objects of a stream to a group as data arrives.
type objects struct {
	p    *pull
	in   *incoming
	h    moqt.SubgroupHeader
	g    *reassembly
	next uint64 // id of the next object without a gap
	left uint64 // remaining payload
	skip bool   // the object came too late and is skipped
	last uint64 // previous timestamp
	over bool   // a status has reported that nothing follows
}

// empty reports whether the stream only reports the end of its group.
func (o *objects) empty() bool { return o.h.EndOfGroup && o.next == 0 && !o.over }

// read copies objects until the stream ends.
func (o *objects) read() error {
	for {
		used, err := o.parse(o.in.Have)
		o.in.Have = o.in.Have[used:]
		if err != nil {
			return err
		}
		if used > 0 && !o.in.EOF { // otherwise it becomes visible with the end
			o.g.flush()
		}
		o.p.watchdog.Heard()
		switch err := o.in.More(); {
		case err == io.EOF && (len(o.in.Have) > 0 || o.left > 0):
			return peering.Violated("a stream ended within an object")
		case err == io.EOF:
			return nil
		case peering.TimedOut(err) && len(o.in.Have) == 0 && o.left == 0: // see outdate
			o.in.stream.Stop(o.p.s.streamCode(moqt.StreamCancelled))
			return nil
		case err != nil:
			return err
		}
	}
}

// parse uses as much of b as it can, and returns how much that is.
func (o *objects) parse(b []byte) (used int, err error) {
	for used < len(b) {
		if o.left == 0 {
			n, err := o.begin(b[used:])
			if err != nil || n == 0 {
				return used, err
			}
			used += n
			if o.left == 0 {
				continue
			}
		}
		take := min(o.left, uint64(len(b)-used))
		if err := o.write(b[used : used+int(take)]); err != nil {
			return used, err
		}
		used += int(take)
	}
	return used, nil
}

// write copies payload.
func (o *objects) write(b []byte) error {
	if !o.skip {
		if _, err := o.g.w.Write(b); err != nil {
			return err
		}
	}
	o.p.s.peer.Counters().Ingress.Bytes.Add(uint64(len(b)))
	if o.left -= uint64(len(b)); o.left == 0 && !o.skip {
		o.g.leave(o)
	}
	return nil
}

// begin reads an object's header.
func (o *objects) begin(b []byte) (n int, err error) {
	head, n, err := moqt.ParseObject(b, o.p.s.v, o.h.Properties)
	if err != nil {
		return 0, undecodable(err)
	}
	if n == 0 {
		return 0, nil
	}
	id, ok := moqt.ObjectID(o.next, head.Delta)
	switch {
	case !ok || o.over:
		return 0, peering.Violated("an object after the last one")
	case head.Status != moqt.StatusNormal:
		o.over = true
		return n, o.status(head.Status, id)
	}
	at, err := o.timestamp(head.Properties)
	if err != nil {
		return 0, err
	}
	if o.skip, err = o.g.enter(o, id, at, head.Size, head.Properties); err != nil {
		return 0, err
	}
	o.next, o.left = id+1, head.Size
	o.p.s.peer.Counters().Ingress.Frames.Add(1)
	if head.Size == 0 && !o.skip {
		o.g.leave(o)
	}
	return n, nil
}

// status handles an object that only has a status.
func (o *objects) status(status moqt.Status, id uint64) error {
	if status != moqt.StatusEndOfTrack {
		return nil
	}
	end := o.h.Group
	if id > 0 {
		end++
	}
	if err := o.p.w.SetEnd(end); err != nil {
		return fmt.Errorf("end at group %d, below one already seen: %w", end, err)
	}
	return nil
}

// timestamp returns the object's timestamp, or the previous one if it has none.
func (o *objects) timestamp(properties []byte) (uint64, error) {
	if !o.p.stamped {
		return uint64(time.Now().UnixMilli()), nil
	}
	at, ok, err := moqt.Timestamp(properties, o.p.s.v)
	if err != nil {
		return 0, undecodable(err)
	}
	if ok {
		o.last = at
	}
	return o.last, nil
}

// receiveDatagrams passes datagrams on to their tracks.
func (s *Session) receiveDatagrams(ctx context.Context) error {
	for {
		b, err := s.peer.Conn.ReceiveDatagram(ctx)
		if err != nil {
			return nil // the connection has ended, or has no datagrams
		}
		if moqt.IsPadding(b, s.v) {
			continue
		}
		m, err := moqt.DecodeDatagram(b, s.v)
		if err != nil {
			return undecodable(err)
		}
		if p, ok := s.aliases.get(m.Alias); ok && m.Status == moqt.StatusNormal {
			p.datagram(m)
		}
	}
}

func (p *pull) datagram(m moqt.Datagram) {
	ingress := &p.s.peer.Counters().Ingress
	ingress.Datagrams.Add(1)
	ingress.Bytes.Add(uint64(len(m.Payload)))
	at := uint64(time.Now().UnixMilli())
	if p.stamped {
		at, _, _ = moqt.Timestamp(m.Properties, p.s.v)
	}
	p.w.WriteDatagram(moq.Datagram{Sequence: m.Group, Timestamp: at, Payload: m.Payload})
}
