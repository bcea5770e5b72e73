package quic

import (
	"sync/atomic"

	"github.com/quic-go/quic-go/internal/protocol"
	"github.com/quic-go/quic-go/internal/utils/ringbuffer"
)

// maxBacklog is how many received packets all connections together can queue beyond quic-go's limit for each: 12 MB, more than
// the buffer of a socket holds.
const maxBacklog = 8192

// backlogTaken is how much of maxBacklog connections hold.
var backlogTaken atomic.Int64

// backlog is what the receive queue of a connection holds of maxBacklog.
type backlog struct {
	allowed, ended bool         // guarded by the queue's mutex
	held           atomic.Int64 // changed with that mutex
}

// AllowBacklog lets c queue more received packets than quic-go does, while the memory that all connections share for it lasts.
// After a pause of the process the socket is read faster than the loop decrypts packets, and at 200 Mbit/s quic-go's 256 packets
// are those of 14 ms.
func (c *Conn) AllowBacklog() {
	q := &c.receivedPackets
	q.mx.Lock()
	defer q.mx.Unlock()
	q.backlog.allowed = true
}

// pushBacklog queues a packet that Push would drop, and reports whether it has.
func (q *receivedPacketQueue) pushBacklog(p receivedPacket, source *pathReceiver) bool {
	q.mx.Lock()
	defer q.mx.Unlock()
	beyond := int64(q.main.Len() - protocol.MaxConnUnprocessedPackets)
	if beyond < 0 || !q.backlog.allowed || q.backlog.ended || source != q.active {
		return false
	}
	if beyond >= q.backlog.held.Load() {
		if backlogTaken.Add(1) > maxBacklog {
			backlogTaken.Add(-1)
			return false
		}
		q.backlog.held.Add(1)
	}
	q.main.PushBack(p)
	return true
}

// settleBacklog gives back what the queue holds, once it is empty.
func (q *receivedPacketQueue) settleBacklog() {
	if q.backlog.held.Load() == 0 {
		return
	}
	q.mx.Lock()
	defer q.mx.Unlock()
	if q.main.Empty() {
		backlogTaken.Add(-q.backlog.held.Swap(0))
		q.main = ringbuffer.RingBuffer[receivedPacket]{} // it never shrinks by itself
	}
}

// endBacklog gives back what the queue of a connection that has ended holds.
func (q *receivedPacketQueue) endBacklog() {
	q.mx.Lock()
	defer q.mx.Unlock()
	q.backlog.ended = true
	backlogTaken.Add(-q.backlog.held.Swap(0))
}
