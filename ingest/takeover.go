package ingest

import (
	"context"
	"time"

	"github.com/moqmesh/moqmesh/internal/timing"
)

// takeoverWait is how long an encoder waits for the one before it to fall silent. SRT callers give up after 3 s.
const takeoverWait = 2 * stallTime

// take gives the broadcast to an encoder; nil without an error: it has ended. An encoder that is there is replaced once it has
// been silent for stallTime: it has lost its connection, and does not know yet. One that goes on sending stays.
func (b *broadcast) take(ctx context.Context, disconnect func()) (*encoder, error) {
	for limit := time.Now().Add(takeoverWait); ; {
		e, silentAt := b.takeIfSilent(time.Now(), disconnect)
		switch {
		case silentAt.IsZero():
			return e, nil
		case silentAt.After(limit):
			e.Warn(warnTwin)
			return nil, errSending
		}
		if err := timing.Sleep(ctx, time.Until(silentAt)); err != nil {
			return nil, err
		}
	}
}

// takeIfSilent is one attempt of take. If another encoder is in the way, it returns that one, and when it will count as silent.
func (b *broadcast) takeIfSilent(now time.Time, disconnect func()) (e *encoder, silentAt time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.over || b.up.b.Err() != nil { // the relay takes it no more
		return nil, time.Time{}
	}
	if b.encoder != nil {
		if at := b.encoder.heard.Add(stallTime); now.Before(at) {
			return b.encoder, at
		}
		b.encoder.close()
	}
	if b.wait != nil {
		b.wait.Stop()
	}
	b.w.Restart()
	b.lease.setQueued(0)
	b.encoder = &encoder{b: b, close: disconnect, heard: now}
	b.w.Warn = b.encoder.writerWarnsLocked
	return b.encoder, time.Time{}
}
