package ingest

import (
	"context"
	"sync"
	"time"

	srt "github.com/datarhei/gosrt"

	"github.com/moqmesh/moqmesh/internal/timing"
)

// srtShutdowns holds up the end of SRT connections. When a sender shuts down, the library discards the packets that wait for
// their time. Its only hook before that is its logger, which it calls in a goroutine of that connection.
type srtShutdowns struct {
	srt.Logger          // without topics
	drains     sync.Map // func(), by socket id
}

// shutdowns serves all connections: their ids are random numbers of 32 bits.
var shutdowns = &srtShutdowns{Logger: srt.NewLogger(nil)}

func (l *srtShutdowns) Print(topic string, socket uint32, _ int, _ func() string) {
	if topic != "control:recv:shutdown:dump" {
		return
	}
	if drain, ok := l.drains.Load(socket); ok {
		drain.(func())()
	}
}

// drainCheck is how often a connection that has been shut down is checked for packets.
const drainCheck = 20 * time.Millisecond

// drain returns when all packets have been read, ctx ends, or idleTimeout has passed.
func (r *srtReader) drain(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, idleTimeout)
	defer cancel()
	var stats srt.Statistics
	var idleAt uint64 // the read that was waiting at the last check, with nothing buffered; 0 = none
	for timing.Sleep(ctx, drainCheck) == nil {
		r.conn.Stats(&stats)
		switch reads := r.reads.Load(); {
		case stats.Instantaneous.PktRecvBuf > 0 || reads%2 == 0:
			idleAt = 0
		case reads == idleAt:
			return
		default:
			idleAt = reads
		}
	}
}
