package relay

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/cluster"
	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/protocol"
	"github.com/moqmesh/moqmesh/relay/auth"
	"github.com/moqmesh/moqmesh/relay/conf"
	"github.com/moqmesh/moqmesh/relay/internal/sessions"
)

// makeCluster prepares the links of a configuration.
func (r *Relay) makeCluster(cfg conf.Relay) error {
	static, err := staticPeers(cfg, r.log)
	if err != nil {
		return err
	}
	dns, err := dnsPeers(cfg)
	if err != nil {
		return err
	}
	if cfg.Cluster.Token != "" {
		if r.clusterToken, err = cluster.OpenToken(cfg.Cluster.Token, r.log); err != nil {
			return err
		}
	}
	if cfg.Cluster.Mesh.Node != "" {
		r.log.Warn("DEPRECATED: cluster.mesh takes true or false; give the URL as cluster.node")
	}
	r.cluster, err = cluster.New(cluster.Config{
		Static: static, Token: r.sharedToken, Certificate: r.dials.Fingerprint,
		Node: cfg.Cluster.NodeURL(), Mesh: cfg.Cluster.Mesh.On, DNS: dns,
		ConnectAPI: cfg.Cluster.ConnectAPI, ConnectAPICache: cfg.Cluster.ConnectAPICache, Client: r.dials.HTTPClient(),
		Dial: r.dialPeer, Origin: r.origin, RandomID: cfg.Cluster.ID == nil, Protect: r.protection.follow,
		Redirect: redirects[cfg.Connect.Goaway.Redirect], Handover: cfg.Connect.Goaway.Handover,
		Log: r.log, Counters: &r.links,
	})
	r.demand = &demand{
		file: cfg.Cluster.CoordinatorFile, cluster: r.cluster, origin: r.origin, log: r.log,
		static: static, wanted: make(map[peers.Key]*demanded), sought: make(map[string]bool),
	}
	r.origin.SeekWith(r.demand.seek)
	return err
}

// sharedToken returns the token that relays of the cluster use; "" = none.
func (r *Relay) sharedToken() string {
	if r.clusterToken == nil {
		return ""
	}
	return r.clusterToken.Get()
}

var redirects = map[conf.Redirect]peers.RedirectPolicy{
	"same-host": peers.SameHost, "follow": peers.Follow, "ignore": peers.Ignore,
}

// staticPeers returns the configured relays to dial. It warns about each that is written in the
// old way, without a scheme.
func staticPeers(cfg conf.Relay, log *slog.Logger) ([]peers.Entry, error) {
	list, bare, errs := cfg.Cluster.Entries()
	if len(errs) > 0 {
		return nil, fmt.Errorf("cluster.connect: %w", errors.Join(errs...))
	}
	for _, url := range bare {
		log.Warn("DEPRECATED: pass --cluster-connect as a full URL", "peer", url)
	}
	return list, nil
}

// dialPeer opens a session with another relay; it is a [cluster.Dial].
func (r *Relay) dialPeer(ctx context.Context, req cluster.Request) (cluster.Dialled, error) {
	id := r.sessions.NextID()
	c := r.cfg.Load()
	offered, err := protocol.ParseVersions(c.Connect.Version)
	if err != nil {
		return cluster.Dialled{}, err
	}
	if len(c.Connect.Version) > 1 { // a peer would prefer moq-lite-07, which has no routes
		offered.Lite = slices.DeleteFunc(offered.Lite, func(v lite.Version) bool { return v == lite.V07 })
	}
	metered := r.usage.Link(string(req.Peer))
	d, err := cluster.DialClient(client.Config{
		Dial:          peerDial(c, r.dials.TLS()),
		Versions:      offered,
		Origin:        r.origin,
		Limits:        peerLimits(c),
		Link:          true,
		Subscriptions: &r.linkSubscriptions,
		Counters:      &r.sessions.Tiers.Get(c.Cluster.Tier).Counters,
		Log:           r.log.With("conn", id, "peer", string(req.Peer)),
		OnPayload:     metered.Received,
		OnSent:        metered.Sent,
	})(ctx, req)
	if d.Conn = id; err == nil {
		d.Session = meteredLink{d.Session, metered}
	}
	return d, err
}

func peerDial(c *conf.Relay, tls *tls.Config) transport.DialConfig {
	d := transport.DialConfig{
		TLS: tls, QUIC: quicConfig(c.QUIC), Congestion: congestion(c.QUIC), NoFastPath: !c.QUIC.FastPath,
		Timeout: cmp.Or(c.Connect.Timeout, forever), Race: c.Connect.Race, ResolutionDelay: cmp.Or(c.Connect.ResolutionDelay, -1),
		WebSocketDelay: c.Connect.WebSocket.Delay, Listen: listenAt(string(c.Connect.Bind)),
		WebSocketIdle: c.QUIC.IdleTimeout, // a lost peer's announcements end as soon, whichever transport won the race
	}
	if !c.Connect.WebSocket.Enabled {
		d.WebSocketDelay = -1
	}
	return d
}

// listenAt opens the sockets of dials at a local address. An unspecified address fits both
// families.
func listenAt(addr string) func(network string) (net.PacketConn, error) {
	return func(network string) (net.PacketConn, error) {
		host, port, err := net.SplitHostPort(addr)
		if err != nil {
			return nil, fmt.Errorf("connect.bind: %w", err)
		}
		if ip := net.ParseIP(host); ip != nil && ip.IsUnspecified() {
			host = ""
		}
		pc, err := net.ListenPacket(network, net.JoinHostPort(host, port))
		if err != nil {
			return nil, fmt.Errorf("connect.bind: %w", err)
		}
		return pc, nil
	}
}

// joinCluster registers the session of a peer. After an error it must not be served.
func (r *Relay) joinCluster(s *sessions.Session, e session.Engine, g auth.Grant, setup lite.Setup) (leave func(), err error) {
	if !g.Peer {
		return func() {}, nil
	}
	in := cluster.Inbound{
		Conn: s.ID, Remote: s.From(), Proto: e.Protocol(), Setup: setup,
		Since: s.Started, Stats: s.Conn.Stats, SetLinkCost: e.SetLinkCost,
	}
	if limited, ok := e.(interface{ SetLinkCapacity(bits uint64) }); ok {
		in.SetCapacity = limited.SetLinkCapacity
	}
	if leave, err = r.cluster.Join(in); err != nil {
		e.Close(session.CodeUnauthorized, err.Error())
	}
	return leave, err
}

// forever stands for "no timeout" where zero would mean the default.
const forever = 24 * time.Hour
