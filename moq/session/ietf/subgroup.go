package ietf

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/internal/ingress"
	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/session/internal/properties"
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
	w, err := p.copySubgroup(in, h)
	if w != nil && peering.TimedOut(err) { // see expireOlder
		in.stream.Stop(s.streamCode(moqt.StreamCancelled))
		err = nil
	}
	if w != nil && err == nil {
		err = w.Close()
	}
	ingress.CountCopies(s.peer.Counters(), w, err)
	err = p.judge(err)
	cut := err != nil && !peering.IsViolation(err) && s.lost(err)
	if w != nil && cut {
		w.Lose(moq.ErrClosed)
	} else if w != nil && err != nil {
		w.Abort(s.modelError(err))
	}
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

// copySubgroup copies the objects of a stream to the track. The caller ends the writer, if there is one.
func (p *pull) copySubgroup(in *incoming, h moqt.SubgroupHeader) (*moq.GroupWriter, error) {
	h.EndOfGroup = h.EndOfGroup || p.s.quirks().oneStream
	f := &subgroupFormat{p: p, h: h}
	sub := moq.Subgroup{ID: h.Subgroup, Priority: p.priorityOf(h.Priority), EndsGroup: h.EndOfGroup}
	first, err := ingress.FirstObject(&in.Reader, f)
	if err == io.EOF {
		sub.Joined = p.largest.OK && h.Group == p.largest.V.Group
		return p.subgroups.Copy(h.Group, sub, &in.Reader, f, nil)
	}
	if err != nil {
		if !peering.IsViolation(err) { // that ends the session
			p.subgroups.Omit(h.Group, sub, p.s.modelError(err))
		}
		return nil, err
	}
	if h.SubgroupID == moqt.SubgroupOfObject {
		sub.ID = first.ID
	}
	sub.Joined = p.largest.OK && h.Group == p.largest.V.Group && first.ID > p.largest.V.Object
	if p.s.v >= moqt.Draft18 {
		sub.Partial = !h.FirstObject && first.ID > 0
	} else {
		sub.Partial = sub.Joined && sub.ID != first.ID
	}
	if first.Status == moq.StatusNormal && p.subgroups.Begins(h.Group, sub.ID) {
		p.s.peer.Counters().Ingress.Groups.Add(1)
	}
	return p.subgroups.Copy(h.Group, sub, &in.Reader, f, &first)
}

// priorityOf returns the priority of a subgroup or datagram.
func (p *pull) priorityOf(stated moqt.Optional[uint8]) uint8 {
	if stated.OK {
		return 255 - stated.V
	}
	return p.priority
}

// judge counts an object that was refused with err, which can be nil, and ends the track or the session if the drafts
// demand it.
func (p *pull) judge(err error) error {
	ingress.CountRefusal(p.s.peer.Counters(), err)
	switch {
	case errors.Is(err, ingress.ErrTruncated):
		return peering.Violated("%w", err)
	case errors.Is(err, properties.ErrForbidden), errors.Is(err, moq.ErrConflict):
		p.w.Abort(moq.ErrMalformed)
	}
	return err
}

// subgroupFormat is the [ingress.ObjectFormat] of a subgroup stream.
type subgroupFormat struct {
	p    *pull
	h    moqt.SubgroupHeader
	next uint64 // id of the next object without a gap
	over bool   // a status has reported that nothing follows
}

func (f *subgroupFormat) Parse(b []byte) (h ingress.ObjectHeader, n int, err error) {
	o, n, err := moqt.ParseObject(b, f.p.s.v, f.h.Properties)
	if err != nil {
		return h, 0, undecodable(err)
	}
	if n == 0 {
		return h, 0, nil
	}
	id, ok := moqt.ObjectID(f.next, o.Delta)
	if !ok || f.over {
		return h, 0, peering.Violated("an object after the last one")
	}
	h.ID, h.Status, h.Size = id, moq.ObjectStatus(o.Status), o.Size
	err = f.p.readObject(&h, f.h.Group, o.Properties)
	if f.p.stamps.byID && f.next > 0 && f.h.EndOfGroup && f.h.Subgroup == 0 { // such ids leap, and nothing comes between them
		h.Gap = max(h.Gap, o.Delta)
	}
	f.next, f.over = id+1, h.Status.Final()
	return h, n, err
}

func (f *subgroupFormat) Received(objects, bytes int) {
	received := &f.p.s.peer.Counters().Ingress
	received.Frames.Add(uint64(objects))
	received.Bytes.Add(uint64(bytes))
	f.p.watchdog.Heard()
}

// readObject completes a header from the object's properties, and applies its status to the track.
func (p *pull) readObject(h *ingress.ObjectHeader, group uint64, block []byte) error {
	if h.Status != moq.StatusNormal && len(block) > 0 && p.s.v > moqt.Draft14 {
		return peering.Violated("properties on an object with a status")
	}
	if h.Status == moq.StatusEndOfTrack {
		end := group + min(h.ID, 1)
		if err := p.w.SetEnd(end); err != nil {
			return fmt.Errorf("end at group %d, below one already seen: %w", end, err)
		}
	}
	gap, err := p.stamps.read(h, group, block, p.s.v)
	if gap > 0 && gap <= group {
		p.w.SkipGroups(group-gap, group-1)
	}
	if errors.Is(err, properties.ErrTooLarge) {
		p.w.RefuseObject(group, ingress.Clock{})
	}
	return err
}
