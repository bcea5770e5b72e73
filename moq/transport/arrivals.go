package transport

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"sync/atomic"
	"time"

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
	turn <-chan bool // see ListenConfig.Queue; nil = the client need not wait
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
	if a.cfg.Queue != nil {
		var retry time.Duration
		h.turn, retry = a.cfg.Queue(info.RemoteAddr)
		if retry > 0 {
			h.end()
			return nil, postponed(retry)
		}
	}
	h.stop = context.AfterFunc(ctx, h.end)
	return context.WithValue(ctx, handshakeKey{}, h), nil
}

// withQueue makes a TLS configuration wait for the client's turn. That happens after the ClientHello has been parsed, and
// before the key exchange and the signature.
func withQueue(c *tls.Config) *tls.Config {
	c = c.Clone()
	choose := c.GetConfigForClient
	c.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		if h, ok := hello.Context().Value(handshakeKey{}).(*handshake); ok && h.turn != nil && !<-h.turn {
			return nil, errors.New("no time for the handshake")
		}
		if choose == nil {
			return nil, nil // which keeps c
		}
		return choose(hello)
	}
	return c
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
