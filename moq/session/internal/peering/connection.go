package peering

import (
	"context"
	"errors"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
)

// connection shows a session's transport to its origin.
type connection struct{ conn core.Conn }

// Reception implements [moq.Connection].
func (c connection) Reception() moq.Reception {
	s := c.conn.Stats()
	_, broken := errors.AsType[*core.LostError](context.Cause(c.conn.Context()))
	return moq.Reception{
		RTT: s.RTT, MinRTT: s.MinRTT, Received: s.PacketsReceived, Missed: s.PacketsMissed, CountsMissed: s.CountsMissed, Broken: broken,
	}
}

// Ping implements [moq.Connection].
func (c connection) Ping() bool { return core.Ping(c.conn) }
