package ingest

import (
	"context"
	"net/url"

	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/moq/wire/protocol"
)

// probe tries a relay once, so that a wrong URL or certificate shows before the first encoder comes. A relay that wants a token
// is in order: encoders bring theirs.
func (s *Server) probe(ctx context.Context, relay string) {
	limited, cancel := context.WithTimeoutCause(ctx, handshakeTimeout, errRelay)
	defer cancel()
	d, err := transport.Dial(limited, relay, transport.DialConfig{TLS: s.tls, ALPNs: protocol.Finished.ALPNs()})
	if err == nil {
		d.Conn.Close(0, "")
		if d.Run != nil {
			_ = d.Run(limited) // it frees the connection
		}
		return
	}
	if ctx.Err() != nil || client.Refused(err) && !transport.RefusedTLS(err) {
		return
	}
	var host string
	if u, err := url.Parse(relay); err == nil {
		host = u.Host
	}
	s.log.Warn("relay cannot be used now", "peer", host, "err", err, "cure", "check connect.urls and connect.tls; each encoder tries again")
}
