package qmux

import (
	"bytes"
	"context"

	"github.com/moqmesh/moqmesh/moq/session/core"
	wire "github.com/moqmesh/moqmesh/moq/wire/qmux"
)

// maxDatagrams bounds the datagrams queued in each direction.
const maxDatagrams = 64

// SendDatagram implements [core.Conn]. When the queue is full p is dropped.
func (c *Conn) SendDatagram(p []byte) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.ended {
		return context.Cause(c.ctx)
	}
	size := uint64(wire.Datagram{Data: p}.Len())
	if c.peer == nil || size > min(c.peer.MaxDatagramFrame, wire.MaxRecord) || len(c.outbox) >= maxDatagrams ||
		!c.cfg.Version.Records() {
		c.datagramsDropped.Add(1)
		return core.ErrDatagramDropped
	}
	c.outbox = append(c.outbox, bytes.Clone(p))
	c.wakeWriterLocked()
	return nil
}

// appendDatagramLocked appends the first datagram if the record has room for it.
func (c *Conn) appendDatagramLocked(b []byte) []byte {
	d := wire.Datagram{Data: c.outbox[0]}
	if d.Len() > wire.MaxRecord-len(b) {
		return b
	}
	c.outbox[0] = nil
	c.outbox = c.outbox[1:]
	return d.Append(b, c.cfg.Version)
}

// receiveDatagramLocked queues a datagram. If the queue is full, the oldest is dropped.
func (c *Conn) receiveDatagramLocked(f wire.Datagram) error {
	p := bytes.Clone(f.Data)
	for {
		select {
		case c.datagrams <- p:
			return nil
		default:
		}
		select {
		case <-c.datagrams:
			c.datagramsDropped.Add(1)
		default:
		}
	}
}

// ReceiveDatagram implements [core.Conn].
func (c *Conn) ReceiveDatagram(ctx context.Context) ([]byte, error) {
	select {
	case p := <-c.datagrams: // what came before the end is still there to be had
		return p, nil
	default:
	}
	select {
	case p := <-c.datagrams:
		return p, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	case <-c.ctx.Done():
		return nil, context.Cause(c.ctx)
	}
}

// DatagramsDropped returns how many datagrams were dropped, in both directions, because of a full
// queue or their size.
func (c *Conn) DatagramsDropped() uint64 { return c.datagramsDropped.Load() }
