package transport

import (
	"time"

	"github.com/quic-go/quic-go"

	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq/session/core"
)

// detectRestart makes a connection notice that its server was killed and restarted. The new server
// answers unknown packets with a stateless reset, but only if they are larger than that (RFC 9000
// §10.3.3). A client that only receives sends nothing but small keep-alives. So when one of them is
// not answered, this opens some streams and resets them immediately, which sends a few dozen bytes
// without effect.
func detectRestart(c *quic.Conn, keepAlive time.Duration) {
	if keepAlive <= 0 {
		return // without keep-alives silence means nothing
	}
	heard, silent := uint64(0), 0
	for range timing.Ticks(c.Context(), (keepAlive+grace)/2) {
		now := c.ConnectionStats().BytesReceived
		if now != heard {
			heard, silent = now, 0
			continue
		}
		if silent++; silent < 2 {
			continue
		}
		for range 3 {
			sendProbe(c)
		}
	}
}

// sendProbe sends something that has no effect.
func sendProbe(c *quic.Conn) {
	if s, err := c.OpenUniStream(); err == nil {
		s.CancelWrite(mappedCodes.quic(core.StreamCancelled))
	}
}

// grace is how long the answer to a keep-alive may take.
const grace = time.Second
