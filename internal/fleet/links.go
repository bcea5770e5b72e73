package fleet

import (
	"strings"

	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/control/heartbeat"
)

// linkKey identifies a link of a relay. The scheme is left out: relays that trust each other by fingerprints dial http://
// where viewers use https://.
type linkKey struct {
	peer    string // host, port and path
	inbound bool
}

func keyOf(url string, inbound bool) (k linkKey, ok bool) {
	e, _, err := peers.Parse(url)
	_, k.peer, ok = strings.Cut(string(e.Key), "://")
	k.inbound = inbound
	return k, ok && err == nil
}

// linksOf indexes the links in a heartbeat. Peers that did not announce themselves have no URL and are left out.
func linksOf(b heartbeat.Beat) map[linkKey]heartbeat.PeerLink {
	all := make(map[linkKey]heartbeat.PeerLink, len(b.Links))
	for _, l := range b.Links {
		if key, ok := keyOf(l.URL, l.Inbound); ok {
			all[key] = l
		}
	}
	return all
}

// link describes the link over which a node pulls from a peer, as both report it. What a lost relay said last is out of
// date.
func (s *topology) link(n *node, p Peer) Link {
	l := Link{From: n.ID, To: p.ID, Cost: p.Cost, Spare: p.Spare, Tree: p.Tree, Capacity: p.Capacity}
	if pulls, ok := n.reports(p.URL, false); ok {
		l.Up, l.RTTms, l.Mbps, l.Loss = &pulls.Up, pulls.RTTms, pulls.Mbps, pulls.Loss
		l.BackMbps = n.sendsBack(s.file, pulls)
	}
	// The other end sends the content, so it knows better what was lost.
	if sends, ok := s.nodes[p.ID].reports(n.URL, true); ok && sends.Up {
		if l.Loss = sends.Loss; l.Up == nil {
			l.Up, l.RTTms, l.Mbps = &sends.Up, sends.RTTms, sends.Mbps
		}
	}
	return l
}

// sendsBack returns the Mbit/s that an origin sends over a link that it dials. Unless links are [File.TwoWay], relays
// send little but acknowledgements that way.
func (n *node) sendsBack(f *File, l heartbeat.PeerLink) float64 {
	if !f.TwoWay() || n.role != Origin {
		return 0
	}
	return min(l.BackMbps, n.beat.SendMbps)
}

// reports returns what a node says about its link with the relay at a URL.
func (n *node) reports(url string, inbound bool) (l heartbeat.PeerLink, ok bool) {
	key, ok := keyOf(url, inbound)
	if !ok || n.lost {
		return l, false
	}
	l, ok = n.links[key]
	return l, ok
}
