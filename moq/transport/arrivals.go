package transport

import (
	"context"
	"errors"
	"net"
	"sync/atomic"

	"github.com/quic-go/quic-go"
)

// usualHandshakes is how many handshakes can be in progress at a time.
const usualHandshakes = 4096

// provenShare: if one in this many is in progress, new clients have to prove their address first,
// so that spoofed addresses cost nothing. Not earlier, because it takes a round trip, and more on a
// busy machine.
const provenShare = 4

// arrivals counts handshakes in progress. A client that starts one and sends nothing more uses
// memory until it times out.
type arrivals struct {
	cfg *ListenConfig
	n   atomic.Int64
}

// handshake is one of them.
type handshake struct {
	a    *arrivals
	over atomic.Bool
	stop func() bool
}

type handshakeKey struct{}

// unproven reports whether a client has to prove its address.
func (a *arrivals) unproven(remote net.Addr) bool {
	return a.n.Load() >= int64(a.cfg.MaxHandshakes/provenShare) || a.cfg.Unproven != nil && a.cfg.Unproven(remote)
}

// begin accepts a client or refuses it.
func (a *arrivals) begin(ctx context.Context, info *quic.ClientInfo) (context.Context, error) {
	if a.cfg.Refuse != nil && a.cfg.Refuse(info.RemoteAddr) {
		return nil, errors.New("refused by limits")
	}
	if a.cfg.Postpone != nil {
		if wait := a.cfg.Postpone(info.RemoteAddr); wait > 0 {
			return nil, postponed(wait)
		}
	}
	if a.n.Add(1) > int64(a.cfg.MaxHandshakes) {
		a.n.Add(-1)
		if a.cfg.Crowded != nil {
			a.cfg.Crowded()
		}
		return nil, errors.New("too many handshakes")
	}
	h := &handshake{a: a}
	h.stop = context.AfterFunc(ctx, h.end)
	return context.WithValue(ctx, handshakeKey{}, h), nil
}

// completed is called when a connection's handshake is complete.
func completed(c *quic.Conn) {
	h := c.Context().Value(handshakeKey{}).(*handshake)
	h.stop()
	h.end()
}

func (h *handshake) end() {
	if h.over.CompareAndSwap(false, true) {
		h.a.n.Add(-1)
	}
}
