package ingest

import (
	"context"
	"time"

	srt "github.com/datarhei/gosrt"

	"github.com/moqmesh/moqmesh/internal/timing"
)

// drainCheck is how often a connection that has been shut down is checked for packets.
const drainCheck = 20 * time.Millisecond

// drain holds up a shutdown, at which the library discards the packets that wait for their time.
// It returns when all packets have been read, ctx ends, or idleTimeout has passed.
func (r *srtReader) drain(ctx context.Context) {
	r.shutDown.Store(true)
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
