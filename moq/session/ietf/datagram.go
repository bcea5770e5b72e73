package ietf

import (
	"context"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/internal/ingress"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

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
		if err := s.takeDatagram(m); err != nil {
			return err
		}
	}
}

func (p *pull) datagram(m moqt.Datagram) error {
	received := &p.s.peer.Counters().Ingress
	received.Datagrams.Add(1)
	received.Bytes.Add(uint64(len(m.Payload)))
	p.in.Arrived(m.Group)
	h := ingress.ObjectHeader{Object: moq.Object{
		ID: m.Object, Priority: p.priorityOf(m.Priority), Status: moq.ObjectStatus(m.Status), Datagram: true, EndsGroup: m.EndOfGroup,
	}}
	if err := p.readObject(&h, m.Group, m.Properties); err != nil {
		return err
	}
	d := moq.Datagram{Sequence: m.Group, Timestamp: h.Timestamp, Payload: m.Payload, Object: &h.Object}
	return p.w.WriteObjectDatagram(d, ingress.Clock{})
}
