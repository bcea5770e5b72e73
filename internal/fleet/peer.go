package fleet

import (
	"strconv"
	"time"

	"github.com/moqmesh/moqmesh/cluster/peers"
)

// Peer is a relay that another one dials and pulls from.
type Peer struct {
	ID   string
	URL  string // as in the fleet file
	Cost uint64 // cost of pulling from it
	// The rest is only for relays that ask for it.
	Egress   uint64 // cost at which it pulls from the relay that dials
	Spare    bool   // the link is used only if there is no other route
	Tree     bool   // a planned tree uses the link, or has just done so
	Upstream bool   // the relay that dials passes on to it nothing that came from other relays
	Capacity uint64 // towards the relay that dials, in bit/s; 0 = not stated
}

// String returns the form that a relay reads from its connect_api: the URL with "?cost=".
func (p Peer) String() string { return p.URL + "?cost=" + strconv.FormatUint(p.Cost, 10) }

// Peers returns the upstreams of the relay at a URL: an edge pulls from its region's origin, an origin from that of the
// home region, and that from nobody. An edge whose origin is cordoned pulls from home, and from its own as a last resort. ok is false for a relay that is
// not in the file.
//
// A silent node stays in the list, because its relay may still work. Its cost is raised, at most once a minute.
func (s *topology) Peers(url string) ([]Peer, bool) {
	n := s.at(url)
	if n == nil {
		return nil, false
	}
	return append(s.peers(n), s.otherUpstream(n)...), true
}

// at returns the node with a URL, in any spelling; nil = none.
func (s *topology) at(url string) *node {
	e, _, err := peers.Parse(url)
	if err != nil {
		return nil
	}
	return s.dialled[e.Key]
}

// sameURL reports whether two URLs lead to the same relay.
func sameURL(a, b string) bool {
	one, _, err1 := peers.Parse(a)
	two, _, err2 := peers.Parse(b)
	return err1 == nil && err2 == nil && one.Key == two.Key
}

// upstream returns the node that another one pulls from; itself = none.
func (s *topology) upstream(n *node) *node {
	if own := n.region.nodes[0]; n.role == Edge && (!own.cordoned || s.home.cordoned) {
		return own
	}
	return s.home
}

func (s *topology) peers(n *node) []Peer {
	up := s.upstream(n)
	if up == n {
		return []Peer{}
	}
	return []Peer{s.peer(n, up, false)}
}

// SilentCost is added to the cost of a node that is down. The node stays in the list of peers, because its relay may
// work while its agent does not.
const SilentCost = 1000

// silentSurcharge decides whether SilentCost is added. It changes at most once in repriceAfter, so that a flapping node
// does not move its viewers each time.
type silentSurcharge struct {
	on      bool
	changed time.Time // zero = never
}

const repriceAfter = time.Minute

func (c *silentSurcharge) settle(now time.Time, wanted bool) {
	if c.on != wanted && !now.Before(c.due(wanted)) {
		c.on, c.changed = wanted, now
	}
}

// due returns when the surcharge may change to wanted; zero = immediately, or it need not.
func (c *silentSurcharge) due(wanted bool) time.Time {
	if c.on == wanted || c.changed.IsZero() {
		return time.Time{}
	}
	return c.changed.Add(repriceAfter)
}
