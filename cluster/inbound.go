package cluster

import (
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// Inbound is a session opened by a peer.
type Inbound struct {
	Conn   uint64 // number in logs
	Remote string // the peer's address
	Proto  string // protocol version
	Setup  lite.Setup
	Since  time.Time
	// Stats returns the transport's measurements of the path; nil = none.
	Stats func() session.Stats
	// SetLinkCost is that of [Session]. With it, a price for the peer from another session applies to this one too;
	// nil = it does not.
	SetLinkCost func(price lite.Optional)
	// SetCapacity limits what we pull over it, in bit/s, or with 0 does not; nil = it cannot be limited.
	SetCapacity func(bits uint64)

	capacity uint64 // as last set; guarded by Cluster.mu
}

// Join registers a session opened by a peer, until leave is called. An error means that the session must be rejected,
// because the peer has our hop id.
func (c *Cluster) Join(in Inbound) (leave func(), err error) {
	if err := c.checkHopID(in.Remote, in.Setup.Hop); err != nil {
		return nil, err
	}
	c.neighbours.addInbound(&in)
	signal(c.joined)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.inbound[&in] = struct{}{}
	in.limit(c.capacities[in.Setup.Hop])
	c.linkUpLocked()
	return sync.OnceFunc(func() {
		c.neighbours.removeInbound(&in)
		signal(c.joined)
		c.mu.Lock()
		defer c.mu.Unlock()
		delete(c.inbound, &in)
		c.linkDownLocked()
	}), nil
}

// limitInbound replaces the capacities of the sessions that peers have opened, or will.
func (c *Cluster) limitInbound(list []peers.Inbound) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.capacities = make(map[uint64]uint64, len(list))
	for _, p := range list {
		if p.ID != 0 { // that of all peers without one
			c.capacities[p.ID] = p.Capacity
		}
	}
	for in := range c.inbound {
		in.limit(c.capacities[in.Setup.Hop])
	}
}

func (in *Inbound) limit(bits uint64) {
	if in.SetCapacity != nil && bits != in.capacity {
		in.capacity = bits
		in.SetCapacity(bits)
	}
}

// status returns the status of the link. node is the relay that announces itself with the same hop id; "" = none, or
// several.
func (in *Inbound) status(node peers.Key, shared quote) LinkStatus {
	s := LinkStatus{
		Peer: in.Remote, Inbound: true, State: Connected, Since: in.Since,
		Price: 1, HopID: in.Setup.Hop, Conn: in.Conn, Proto: in.Proto, Remote: in.Remote, Capacity: in.capacity,
	}
	if node != "" {
		s.Peer = string(node)
	}
	if in.Setup.Cost.OK {
		s.Price, s.PriceFrom = in.Setup.Cost.V, DeclaredPrice
	}
	if shared.price.OK && in.SetLinkCost != nil {
		s.Price, s.PriceFrom = shared.price.V, shared.from
	}
	if in.Stats != nil {
		s.Stats = in.Stats()
	}
	return s
}

const peerAdvice = "make it a peer: a certificate of listen.tls.root, the token of cluster.token, a token with the claim cluster, or cluster.internal_peers"

// Restrict prevents sessions that are not peers from announcing or watching the paths by which relays discover each
// other. It returns the access of peers unchanged. A session with a hop id that tries is probably a relay that was not
// configured as a peer, which is logged once.
func (c *Cluster) Restrict(access session.Access, conn, hop uint64) session.Access {
	if access.Peer {
		return access
	}
	tell := sync.OnceFunc(func() {
		c.cfg.Counters.AdvertsForged.Add(1)
		if hop != 0 {
			c.cfg.Log.Warn("cluster advertisement from a session that is no peer; ignoring", "conn", conn, "hop_id", hop, "cure", peerAdvice)
		}
	})
	publish, subscribe := access.Publish, access.Subscribe
	reserved := func(path string) bool { return wire.HasPathPrefix(wire.JoinPath(access.Root, path), peers.Reserved) }
	access.Publish = func(path string) bool {
		if reserved(path) {
			tell()
			return false
		}
		return publish == nil || publish(path)
	}
	access.Subscribe = func(path string) bool { return !reserved(path) && (subscribe == nil || subscribe(path)) }
	return access
}
