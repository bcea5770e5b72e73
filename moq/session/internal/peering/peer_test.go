package peering

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq/session/core"
)

type outOfStreams struct{ core.Conn }

func (outOfStreams) OpenStream(ctx context.Context) (core.Stream, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

// TestStreamLimitIsLogged: once, and not for a request that is cancelled at once.
func TestStreamLimitIsLogged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		p := &Peer{Conn: outOfStreams{}, Log: slog.New(slog.NewTextHandler(&log, nil))}
		for i, wait := range []time.Duration{time.Millisecond, 5 * time.Second, 5 * time.Second} {
			ctx, cancel := context.WithTimeout(t.Context(), wait)
			_, err := p.OpenRequest(ctx)
			cancel()
			if lines := strings.Count(log.String(), "quic.max_streams"); err == nil || lines != min(i, 1) {
				t.Errorf("request %d: %v, with %d warnings", i, err, lines)
			}
		}
	})
}
