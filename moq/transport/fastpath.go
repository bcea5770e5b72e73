package transport

import (
	"context"

	"github.com/quic-go/quic-go"

	"github.com/moqmesh/moqmesh/moq/internal/batch"
)

// fastConn is implemented by the connections of the quic-go that build/quic makes.
type fastConn interface {
	UseFastPath()
	Hold()
	Flush()
	TrySendStream(head, body []byte, urgency int8) bool
	FastPathTotals(yield func(name string, isExit bool, count uint64))
}

// useFastPath turns the fast path of c on, if the program has one.
func useFastPath(c *quic.Conn) {
	if c, ok := any(c).(fastConn); ok {
		c.UseFastPath()
	}
}

// FastPathCounts returns the counts of the fast path for the whole process. work has the packets that it has "sent" and
// "received", and the plain acknowledgements among those ("acknowledged"). exits says how often it has left work to quic-go,
// by reason. Both are empty in a program that was built with unmodified quic-go.
func FastPathCounts() (work, exits map[string]uint64) {
	work, exits = make(map[string]uint64), make(map[string]uint64)
	if c, ok := any((*quic.Conn)(nil)).(fastConn); ok {
		c.FastPathTotals(func(name string, isExit bool, count uint64) {
			if isExit {
				exits[name] = count
			} else {
				work[name] = count
			}
		})
	}
	return work, exits
}

// shareBatches lets the senders of the connections that tr accepts share their goroutines. A pool for each socket keeps
// cores from contending for it.
func shareBatches(tr *quic.Transport) {
	begin, pool := tr.ConnContext, new(batch.Pool)
	tr.ConnContext = func(ctx context.Context, client *quic.ClientInfo) (context.Context, error) {
		return begin(batch.WithPool(ctx, pool), client)
	}
}

// holder lets the sender of a session put its writes into packets itself.
type holder struct {
	fast fastConn // nil with unmodified quic-go
}

func newHolder(c *quic.Conn) holder {
	fast, _ := any(c).(fastConn)
	return holder{fast}
}

// Hold announces writes that do not wait, and a call of Flush after them.
func (h holder) Hold() {
	if h.fast != nil {
		h.fast.Hold()
	}
}

// Flush sends what was written since Hold, as far as the path allows. It does not block.
func (h holder) Flush() {
	if h.fast != nil {
		h.fast.Flush()
	}
}

// TrySendStream queues a whole unidirectional stream of at most a packet, and reports whether that was possible.
func (h holder) TrySendStream(head, body []byte, urgency int8) bool {
	return h.fast != nil && h.fast.TrySendStream(head, body, urgency)
}

// TrySendStream adds the header of WebTransport.
func (w *wtConn) TrySendStream(head, body []byte, urgency int8) bool {
	return w.holder.TrySendStream(append(streamHead(uniStreamType, w.id), head...), body, urgency)
}
