package egress

import (
	"context"
	"io"
	"time"

	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq/session/core"
)

// queueShare is the part of the transport's queue, as a divisor, up to which replays may fill it. Over TCP all streams share
// that queue, and live groups must find room in it.
const queueShare = 8

// Yielding returns a writer for fetched groups of a replay. They get what live groups leave of the link, of the transport's
// queue and of the session's bandwidth. Any goroutine can use it.
func (d *Sender) Yielding(ctx context.Context, stream core.SendStream) io.Writer {
	stream.SetPriority(lowestUrgency)
	return yielding{ctx, d, stream}
}

type yielding struct {
	ctx    context.Context
	d      *Sender
	stream core.SendStream
}

func (w yielding) Write(p []byte) (int, error) {
	d := w.d
	for wait := retryFirst; d.conn.Stats().BytesQueued > uint64(d.backlog.limit/queueShare) || !d.rate.spare(time.Now(), len(p)); {
		if err := timing.Sleep(w.ctx, wait); err != nil {
			return 0, err
		}
		wait = min(2*wait, retryLast/2)
	}
	return w.stream.Write(p)
}
