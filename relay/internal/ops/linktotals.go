package ops

import (
	"net/url"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/cluster"
	"github.com/moqmesh/moqmesh/cluster/peers"
)

// maxPeerLabels bounds the hosts that have series of their own.
const maxPeerLabels = 64

// Values of the label peer beside hosts. Only configured hosts get series of their own; relays that
// announce themselves or dial us are summed up.
const (
	otherPeers      = "other"      // configured hosts beyond maxPeerLabels
	discoveredPeers = "discovered" // dialled because they announce themselves, or are in DNS
	inboundPeers    = ""           // those that dialled us
)

// linkLabel has the labels of a series about links.
type linkLabel struct {
	inbound bool
	peer    string
}

// peerLabels returns the labels of each link. Hosts of the configuration come before those of
// cluster.connect_api, so that they always have series.
func peerLabels(links []cluster.LinkStatus) []linkLabel {
	labels := make([]linkLabel, len(links))
	for i, l := range links {
		labels[i] = linkLabel{peer: discoveredPeers}
		if l.Inbound {
			labels[i] = linkLabel{inbound: true, peer: inboundPeers}
		}
	}
	hosts := make(map[string]bool)
	for _, owner := range []peers.Owner{peers.Static, peers.API} {
		for i, l := range links {
			if len(l.Owners) == 0 || l.Owners[0] != owner {
				continue
			}
			host := hostOf(l.Peer)
			if !hosts[host] && len(hosts) >= maxPeerLabels {
				labels[i].peer = otherPeers
				continue
			}
			hosts[host] = true
			labels[i].peer = host
		}
	}
	return labels
}

// hostOf returns the host and port of a peer's URL.
func hostOf(peer string) string {
	u, err := url.Parse(peer)
	if err != nil {
		return otherPeers
	}
	return u.Host
}

// linkFigures are the values for all links with the same labels.
type linkFigures struct {
	up    int
	price uint64
	rtt   time.Duration
	rate  uint64 // bit/s
	linkCounts
}

// linkCounts are the counters among them.
type linkCounts struct{ dials, sent, received, packets, lost uint64 }

// linkTotals turns the counts of sessions, which start at zero with each, into counters of links. What
// a session does between the last scrape and its end is lost.
type linkTotals struct {
	mu     sync.Mutex // guards what follows
	seen   map[countID]linkCounts
	totals map[linkLabel]linkCounts
}

// countID identifies a count: bytes and packets belong to a session, dials to a peer.
type countID struct {
	conn uint64
	peer string
}

func newLinkTotals() *linkTotals {
	return &linkTotals{seen: make(map[countID]linkCounts), totals: make(map[linkLabel]linkCounts)}
}

// count adds the growth since the last call and returns the values by label: for each label that a
// link has now, and always for inbound, discovered and other ones. Labels without a link are dropped,
// so there are at most maxPeerLabels and three.
func (t *linkTotals) count(links []cluster.LinkStatus) map[linkLabel]linkFigures {
	t.mu.Lock()
	defer t.mu.Unlock()
	figures := map[linkLabel]linkFigures{
		{inbound: true, peer: inboundPeers}: {}, {peer: discoveredPeers}: {}, {peer: otherPeers}: {},
	}
	seen := make(map[countID]linkCounts, 2*len(links))
	grown := make(map[linkLabel]linkCounts)
	add := func(label linkLabel, id countID, now linkCounts) {
		grown[label] = grown[label].plus(now.since(t.seen[id]))
		seen[id] = now
	}
	labels := peerLabels(links)
	for i, l := range links {
		label := labels[i]
		figures[label] = figures[label].with(l)
		if !l.Inbound {
			add(label, countID{peer: l.Peer}, linkCounts{dials: l.Attempts})
		}
		if l.Conn != 0 {
			add(label, countID{conn: l.Conn}, linkCounts{
				sent: l.Stats.BytesSent, received: l.Stats.BytesReceived, packets: l.Stats.PacketsSent, lost: l.Stats.PacketsLost,
			})
		}
	}
	totals := make(map[linkLabel]linkCounts, len(figures))
	for label, f := range figures {
		totals[label] = t.totals[label].plus(grown[label])
		f.linkCounts = totals[label]
		figures[label] = f
	}
	t.seen, t.totals = seen, totals
	return figures
}

// with adds a link to f.
func (f linkFigures) with(l cluster.LinkStatus) linkFigures {
	if l.Conn != 0 {
		f.up++
	}
	f.price, f.rtt = max(f.price, l.Price), max(f.rtt, l.Stats.RTT)
	f.rate = lowestKnown(f.rate, l.Stats.SendRate)
	return f
}

// capacitiesByLabel returns the lowest measured capacity of the links with each label.
func capacitiesByLabel(links []cluster.LinkStatus, byHopID map[uint64]uint64) map[linkLabel]uint64 {
	lowest := make(map[linkLabel]uint64)
	for i, label := range peerLabels(links) {
		lowest[label] = lowestKnown(lowest[label], byHopID[links[i].HopID])
	}
	return lowest
}

// lowestKnown returns the lower of two rates, of which 0 means unknown.
func lowestKnown(a, b uint64) uint64 {
	if a == 0 || b == 0 {
		return max(a, b)
	}
	return min(a, b)
}

func (c linkCounts) plus(d linkCounts) linkCounts {
	return linkCounts{c.dials + d.dials, c.sent + d.sent, c.received + d.received, c.packets + d.packets, c.lost + d.lost}
}

// since returns the growth from before to c. Dials start at zero again when a link is removed and
// comes back; lost packets that turn up later are not subtracted.
func (c linkCounts) since(before linkCounts) linkCounts {
	if c.dials < before.dials {
		before.dials = 0
	}
	return linkCounts{
		c.dials - before.dials, c.sent - min(before.sent, c.sent), c.received - min(before.received, c.received),
		c.packets - min(before.packets, c.packets), c.lost - min(before.lost, c.lost),
	}
}
