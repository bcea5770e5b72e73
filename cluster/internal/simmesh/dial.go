package simmesh

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/url"

	"github.com/moqmesh/moqmesh/cluster"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// dialled is an outgoing session of a relay.
type dialled struct {
	session.Engine
	access session.Access
}

// Run serves the session.
func (d dialled) Run(ctx context.Context) error { return d.Engine.Run(ctx, d.access) }

// Stats returns the statistics of the connection.
func (d dialled) Stats() session.Stats { return d.Conn().Stats() }

// dial opens a session with another relay and counts its announcements; a [cluster.Dial].
func (r *Relay) dial(ctx context.Context, req cluster.Request) (cluster.Dialled, error) {
	u, err := url.Parse(req.URL)
	if err != nil {
		return cluster.Dialled{}, err
	}
	l, err := r.linkTo(u.Host)
	if err != nil {
		return cluster.Dialled{}, err
	}
	cfg := r.m.dialConfig(func() net.PacketConn { return l.listen(r) })
	if l.window > 0 {
		cfg.QUIC = transport.DefaultQUIC()
		cfg.QUIC.InitialConnectionReceiveWindow, cfg.QUIC.MaxConnectionReceiveWindow = l.window, l.window
	}
	if !r.m.counted() {
		return cluster.DialClient(client.Config{
			Dial: cfg, Versions: *cmp.Or(l.speaks, &r.m.speaks), Origin: r.origin, Limits: r.m.limits(),
			Counters: &l.ends[l.side(r)].Counters, Log: r.log(),
		})(ctx, req)
	}
	cfg.ALPNs = r.m.speaks.ALPNs()
	d, err := transport.Dial(ctx, req.URL, cfg)
	if err != nil {
		return cluster.Dialled{}, err
	}
	s, err := session.Open(ctx, l.count(d.Conn, 0), d.ALPN, r.m.speaks, session.Config{
		AssignedID: req.PeerID, LinkCost: req.LinkCost, Capacity: req.Capacity, Upstream: req.Upstream,
		Limits:   r.m.limits(),
		Setup:    lite.Setup{Path: d.Path, Cost: req.Declare, Hop: r.id, Metrics: true, Objects: true, Probe: lite.ProbeReport},
		Counters: &l.ends[0].Counters, OnGoaway: req.OnGoaway, Tracks: true, Ranges: true,
	})
	if err != nil {
		d.Conn.Close(session.CodeInternal, "")
		return cluster.Dialled{}, fmt.Errorf("handshake: %w", err)
	}
	prober, _ := s.(session.Prober)
	return cluster.Dialled{Session: dialled{s, session.Access{Origin: r.origin, Peer: true}}, Prober: prober}, nil
}
