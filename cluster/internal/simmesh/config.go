package simmesh

import (
	"crypto/tls"
	"net"
	"net/http"

	"github.com/quic-go/quic-go"

	"github.com/moqmesh/moqmesh/cluster"
	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/moq/wire/protocol"
)

// limits returns the limits of sessions between relays.
func (m *Mesh) limits() session.Limits {
	if m.shipped {
		return session.Limits{
			Subscriptions: 100_000, Requests: 100_000, Announcements: 1_000_000, Opening: 10_000, OpenGroups: 64,
		}
	}
	// All groups that were delayed until a cut was noticed may arrive at once.
	return session.Limits{OpenGroups: 512}
}

// accepted returns the versions in which relays can be dialled.
func (m *Mesh) accepted() protocol.Versions {
	if m.shipped {
		return protocol.Finished
	}
	return m.speaks
}

func (m *Mesh) dialConfig(listen func() net.PacketConn) transport.DialConfig {
	cfg := transport.DialConfig{
		TLS: &tls.Config{InsecureSkipVerify: true}, WebSocketDelay: -1,
		Listen: func(string) (net.PacketConn, error) { return listen(), nil },
	}
	if m.shipped {
		cfg.Congestion = transport.CongestionDelay
		cfg.TLS.CurvePreferences = []tls.CurveID{tls.X25519} // takes the least CPU time
	}
	return cfg
}

func (r *Relay) listenConfig() transport.ListenConfig {
	cfg := transport.ListenConfig{
		ALPNs: r.m.accepted().ALPNs(), TLS: &tls.Config{Certificates: []tls.Certificate{r.m.cert}},
	}
	if r.m.shipped {
		cfg.Congestion, cfg.ResetKey = transport.CongestionDelay, &quic.StatelessResetKey{byte(r.number)}
	}
	return cfg
}

func (r *Relay) clusterConfig() cluster.Config {
	cfg := cluster.Config{Static: r.entries(), Origin: r.origin, Dial: r.dial, Redirect: peers.Follow, Log: r.log()}
	if r.m.gossip {
		cfg.Node, cfg.Mesh = r.url(), true
	}
	if r.m.api {
		r.follow()
		cfg.ConnectAPICache = r.listCache
		cfg.Static, cfg.ConnectAPI, cfg.Client = nil, "http://peers.invalid/", &http.Client{Transport: &r.list}
	}
	return cfg
}
