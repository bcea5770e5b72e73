package cluster

import (
	"cmp"
	"errors"
	"net/netip"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/cluster/peers"
)

// errOwnID rejects a peer that has our own hop id.
var errOwnID = errors.New("peer has this relay's own hop id")

// Advice for two relays with the same hop id, and for one with ours, which may be this relay itself.
const (
	idRemedy  = "give each relay its own cluster.id, and dial it by one URL"
	ownRemedy = "give each relay its own cluster.id; where the peer is this relay itself, set cluster.node to that URL"
)

// maxReported limits the remembered pairs.
const maxReported = 256

// identities remembers which pairs of relays with the same hop id were reported. When full it is cleared: a repeated
// line is better than a missing one.
type identities struct {
	reported map[[2]string]bool
	up       map[uint64][]peers.Key // links that we dialled and that are up, by hop id
}

// move records that the peer of a link has changed its hop id, 0 = none, and returns other peers with the new one.
func (i *identities) move(k peers.Key, from, to uint64) (twins []peers.Key) {
	if at := slices.Index(i.up[from], k); at >= 0 {
		i.up[from] = slices.Delete(i.up[from], at, at+1)
	}
	if len(i.up[from]) == 0 {
		delete(i.up, from)
	}
	if to == 0 {
		return nil
	}
	if i.up == nil {
		i.up = make(map[uint64][]peers.Key)
	}
	twins = slices.Clone(i.up[to])
	i.up[to] = append(i.up[to], k)
	return twins
}

func (i *identities) first(a, b string) bool {
	pair := [2]string{min(a, b), max(a, b)}
	if i.reported[pair] {
		return false
	}
	if i.reported == nil || len(i.reported) >= maxReported {
		i.reported = make(map[[2]string]bool)
	}
	i.reported[pair] = true
	return true
}

// first reports whether a pair has not been reported yet.
func (c *Cluster) first(a, b string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.identities.first(place(a), place(b))
}

// place returns a peer's address without the port, which changes with every connection.
func place(peer string) string {
	if at, err := netip.ParseAddrPort(peer); err == nil {
		return at.Addr().String()
	}
	return peer
}

// checkHopID rejects a peer with our own hop id: it would treat our announcements as loops and drop them silently. Each
// pair is logged once.
func (c *Cluster) checkHopID(peer string, id uint64) error {
	if id == 0 || id != c.cfg.Origin.ID() {
		return nil
	}
	if c.cfg.RandomID {
		return errSelf
	}
	c.cfg.Counters.Twins.Add(1)
	if node := cmp.Or(string(c.own), "this relay"); c.first(node, peer) {
		c.cfg.Log.Error("cluster peer has this relay's own hop id; refusing the session",
			"node", node, "peer", peer, "hop_id", id, "cure", ownRemedy)
	}
	return errOwnID
}

// reportSharedID logs, once for each pair, that two peers have the same hop id.
func (c *Cluster) reportSharedID(a, b peers.Key, id uint64) {
	if c.first(string(a), string(b)) {
		c.cfg.Counters.Twins.Add(1)
		if _, ok := c.gossipLimits.lines.Allow(time.Now(), "", ""); !ok {
			return
		}
		c.cfg.Log.Error("two cluster peers share one hop id; broadcasts of one are hidden from the other",
			"peer", string(a), "other", string(b), "hop_id", id, "cure", idRemedy)
	}
}

// identify records the hop id of a link's peer, 0 = the link is down, and compares it with others.
func (c *Cluster) identify(l *link, id uint64) {
	if id == l.id {
		return
	}
	c.mu.Lock()
	twins := c.identities.move(l.key, l.id, id)
	c.mu.Unlock()
	l.id = id
	for _, other := range twins {
		if other != l.key {
			c.reportSharedID(l.key, other, id)
		}
	}
}

// findSharedIDs compares the hop ids of lasting inbound links with each other and with those of outbound links.
// Short-lived ones are ignored, because a relay briefly has two sessions when it reconnects before we notice the loss,
// and when it replaces one.
func (c *Cluster) findSharedIDs(now time.Time) {
	first := make(map[uint64]LinkStatus)
	lasting := slices.DeleteFunc(c.Links(), func(l LinkStatus) bool {
		return l.HopID == 0 || !l.State.up() || now.Sub(l.Since) < peers.Stale
	})
	for _, l := range lasting {
		if other, ok := first[l.HopID]; l.Inbound && ok {
			c.reportSharedID(peers.Key(other.Peer), peers.Key(l.Peer), l.HopID)
		} else if l.Inbound {
			first[l.HopID] = l
		}
	}
	for _, l := range lasting {
		if in, ok := first[l.HopID]; !l.Inbound && ok && differentRelays(l, in) {
			c.reportSharedID(peers.Key(l.Peer), peers.Key(in.Peer), l.HopID)
		}
	}
}

// differentRelays reports whether an outbound and an inbound link with the same hop id lead to different relays.
// Usually it is one relay that dials back. It is not if the addresses differ and the id is so low that somebody must
// have chosen it: only one in two million random ids is.
func differentRelays(out, in LinkStatus) bool {
	const chosen = 1 << 32
	there, err := netip.ParseAddrPort(out.Remote)
	from, errFrom := netip.ParseAddrPort(in.Remote)
	if err != nil || errFrom != nil || there.Addr().Unmap().Is4() != from.Addr().Unmap().Is4() {
		return false // a relay may have addresses of both families
	}
	return out.HopID < chosen && out.Peer != in.Peer && there.Addr().Unmap() != from.Addr().Unmap()
}
