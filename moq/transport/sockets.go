package transport

import (
	"crypto/rand"
	"net"
	"slices"

	"github.com/quic-go/quic-go"
	"github.com/quic-go/quic-go/http3"

	"github.com/moqmesh/moqmesh/moq/transport/internal/udp"
)

// listenSocket is one of the sockets of a Listener. It has its own connections, and its own goroutines that receive
// packets and accept clients.
type listenSocket struct {
	pc net.PacketConn
	tr *quic.Transport
	ln *quic.EarlyListener
}

// openSockets starts a QUIC server on pc, and on further sockets if cfg asks for them. After an error all are closed.
func openSockets(pc net.PacketConn, cfg *ListenConfig) ([]listenSocket, error) {
	group := []net.PacketConn{pc}
	if cfg.Sockets > 1 {
		if all, err := udp.Group(pc, cfg.Sockets); err != nil {
			cfg.Log.Warn("QUIC uses one socket, since several are not possible", "addr", pc.LocalAddr().String(), "err", err)
		} else {
			group = all
		}
	}
	arrivals := &arrivals{cfg: cfg}
	tokenKey := new(quic.TokenGeneratorKey) // a client may bring a token of one socket to another
	rand.Read(tokenKey[:])
	sockets := make([]listenSocket, len(group))
	for i, pc := range group {
		sockets[i] = listenSocket{pc: pc, tr: &quic.Transport{
			Conn: udp.Direct(pc), StatelessResetKey: cfg.ResetKey, TokenGeneratorKey: tokenKey,
			ConnectionIDGenerator: udp.IDs{Index: uint32(i), Sockets: uint32(len(group))},
			VerifySourceAddress:   arrivals.unproven, ConnContext: arrivals.begin,
		}}
		if !cfg.NoFastPath {
			shareBatches(sockets[i].tr)
		}
	}
	tlsConf := withQueue(withProtocols(cfg.TLS, append(slices.Clone(cfg.ALPNs), http3.NextProtoH3)))
	quicConf := cfg.QUIC.Clone()
	quicConf.HandshakeIdleTimeout = cfg.Handshake
	for i := range sockets {
		var err error
		if sockets[i].ln, err = sockets[i].tr.ListenEarly(tlsConf, quicConf); err != nil {
			closeSockets(sockets)
			return nil, err
		}
	}
	return sockets, nil
}

// closeSockets ends all connections before it closes the first socket, since that changes where packets go.
func closeSockets(sockets []listenSocket) {
	for _, s := range sockets {
		s.tr.Close()
	}
	for _, s := range sockets {
		s.pc.Close()
	}
}
