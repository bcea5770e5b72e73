package cluster

import (
	"cmp"
	"context"
	"crypto/tls"

	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// Request describes one dial of a peer.
type Request struct {
	// URL may contain a credential and must not be logged.
	URL string
	// Peer identifies the peer in logs.
	Peer peers.Key
	// ServerName is that of [peers.Entry].
	ServerName string
	// LinkCost is the cost of what we pull over the link; absent = as declared by the peer, else 1.
	LinkCost lite.Optional
	// Declare is the cost that we declare to the peer for pulling from us; absent = none.
	Declare lite.Optional
	// Capacity and Upstream are those of [peers.Entry].
	Capacity uint64
	Upstream bool
	// PeerID is the hop id of a peer whose protocol does not carry one; 0 = unknown.
	PeerID uint64
	// Reached is the transport of the last session with the peer, as named by [client.Client]; "" = none.
	Reached string
	// OnGoaway is called when the peer sends a GOAWAY, with its URI or "". It does not block.
	OnGoaway func(uri string)
}

// Dial opens a session with a peer. It returns when ctx ends.
type Dial func(ctx context.Context, r Request) (Dialled, error)

// Dialled is a session that we opened, with details for the status.
type Dialled struct {
	Session
	Conn      uint64 // number in logs; 0 = none
	Transport string // as named by [client.Client]; "" = unknown
	Proto     string // protocol version
	Remote    string // address of the peer; "" = unknown
	// Prober asks the peer for the capacity of the link, for a measured cost; nil = it cannot be asked.
	Prober session.Prober
}

// Session is the part of a session that links use. Its methods are safe for concurrent use.
type Session interface {
	// Run serves the session until it ends or ctx does, whose cause then closes it, and returns why. It leaves nothing
	// running.
	Run(ctx context.Context) error
	// PeerSetup waits for the peer's setup; empty for protocols without one.
	PeerSetup(ctx context.Context) (lite.Setup, error)
	// SetLinkCost changes the cost of what we pull; absent = as declared by the peer, else 1.
	SetLinkCost(price lite.Optional)
	// Idle reports whether no subscription runs in either direction.
	Idle() bool
	// Goaway tells the peer that we leave, for uri unless that is empty.
	Goaway(ctx context.Context, uri string) error
	// Stats returns the transport's measurements of the path.
	Stats() session.Stats
}

// DialClient dials with package client. The request overrides settings in base.
func DialClient(base client.Config) Dial {
	return func(ctx context.Context, r Request) (Dialled, error) {
		cfg := base
		cfg.Cost, cfg.LinkCost, cfg.ServerID, cfg.OnGoaway = r.Declare, r.LinkCost, r.PeerID, r.OnGoaway
		cfg.Capacity, cfg.Upstream = r.Capacity, r.Upstream
		cfg.Dial = cfg.Dial.Again(r.Reached)
		if r.ServerName != "" {
			cfg.Dial.TLS = cmp.Or(cfg.Dial.TLS.Clone(), new(tls.Config))
			cfg.Dial.TLS.ServerName = r.ServerName
		}
		c, err := client.Dial(ctx, r.URL, cfg)
		if err != nil {
			return Dialled{}, err
		}
		d := Dialled{Session: clientSession{c}, Transport: c.Transport, Proto: c.Protocol(), Remote: c.Conn().RemoteAddr().String()}
		d.Prober, _ = c.Engine.(session.Prober)
		return d, nil
	}
}

// clientSession implements Session with a client.
type clientSession struct{ *client.Client }

// Stats returns the transport's measurements of the path.
func (c clientSession) Stats() session.Stats { return c.Conn().Stats() }
