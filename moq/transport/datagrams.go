package transport

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/quic-go/quic-go"

	"github.com/moqmesh/moqmesh/moq/session/core"
)

// datagramQueue is how many datagrams can be queued; further ones are dropped.
const datagramQueue = 64

// datagramSender sends datagrams without blocking the caller, as quic-go does when its queue is
// full. Most sessions send none, so the queue and the goroutine are created with the first one.
// They end with the connection.
type datagramSender struct {
	c     datagramConn
	below *quic.Conn
	head  int // the bytes that c adds to each datagram
	start sync.Once
	queue chan []byte

	mu     sync.Mutex // guards what follows
	pings  int        // so far
	pinged time.Time
}

// datagramConn is a connection or a session on it.
type datagramConn interface {
	SendDatagram([]byte) error
	Context() context.Context
}

// newDatagramSender sends over c, which adds head bytes to each datagram. below is c itself or the connection under it.
func newDatagramSender(c datagramConn, below *quic.Conn, head int) *datagramSender {
	return &datagramSender{c: c, below: below, head: head}
}

// maxDatagram is the largest datagram that is queued; most paths take less.
const maxDatagram = 1400

func (d *datagramSender) send(p []byte) error {
	room, supported := datagramRoom(d.below)
	if !supported || len(p) > maxDatagram {
		return core.ErrDatagramDropped
	}
	if d.head+len(p) > room {
		d.ping(time.Now())
		return core.ErrDatagramDropped
	}
	d.start.Do(func() {
		d.queue = make(chan []byte, datagramQueue)
		go d.run()
	})
	select {
	case d.queue <- p:
		return nil
	default:
		return core.ErrDatagramDropped
	}
}

// oversized is larger than any UDP payload.
var oversized [1 << 16]byte

// datagramRoom returns the size of the largest datagram that c can send now. quic-go reveals that only in the error for a larger
// one, which it returns before it queues anything.
func datagramRoom(c *quic.Conn) (size int, supported bool) {
	tooLarge, supported := errors.AsType[*quic.DatagramTooLargeError](c.SendDatagram(oversized[:]))
	if !supported {
		return 0, false
	}
	return int(tooLarge.MaxDatagramPayloadSize), true
}

func (d *datagramSender) run() {
	for {
		select {
		case p := <-d.queue:
			_ = d.c.SendDatagram(p) // it fails if the path has just narrowed or ended, which also loses the packets in flight
		case <-d.c.Context().Done():
			return
		}
	}
}

// Pings continue for as long as finding the largest packet can take.
const (
	pingEvery = 50 * time.Millisecond
	maxPings  = 100
)

// ping continues the search for larger packets. quic-go only searches while it has something to
// send, which never happens if all datagrams are too large. A stream that is reset immediately has
// no effect on the peer.
func (d *datagramSender) ping(now time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.pings == maxPings || now.Sub(d.pinged) < pingEvery {
		return
	}
	d.pings++
	d.pinged = now
	sendProbe(d.below)
}
