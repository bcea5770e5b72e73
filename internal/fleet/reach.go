package fleet

import (
	"cmp"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/internal/condition"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// A joined relay only dials out, so nothing shows that its own ports are closed. The agents of other relays therefore probe them.
const (
	// portProbers is how many relays probe one, so that the firewall of a single prober is not blamed on it.
	portProbers = 2
	// closedAfter is how many probes in a row a port must miss to count as closed.
	closedAfter = 2
	// An open port is probed every portProbeEvery, any other every portRetryEvery.
	portProbeEvery = time.Minute
	portRetryEvery = 4 * time.Second
)

// reach is what is known about the public ports of a joined relay.
type reach struct {
	place    string // such as "port 443 of edge.example.com"
	udp, tcp port
	withheld bool // it is not offered to viewers, because it has yet to be reached
}

// port is one of those ports.
type port struct {
	protocol     string
	url          string                // of its probe
	results      map[string]portResult // by id of the prober
	open, closed bool                  // neither = not known yet
	wasOpen      bool
}

type portResult struct {
	misses int // in a row
	due    time.Time
}

func newReach(relayURL string) reach {
	u, err := url.Parse(relayURL)
	if err != nil {
		return reach{}
	}
	number := cmp.Or(u.Port(), "443") // the URLs of a fleet are https
	hostPort := strings.TrimSuffix(u.Host, ":"+u.Port()) + ":" + number
	return reach{
		place: "port " + number + " of " + u.Hostname(),
		udp:   port{protocol: "UDP", url: apitypes.UDPProbe + hostPort},
		tcp:   port{protocol: "TCP", url: apitypes.TCPProbe + hostPort},
	}
}

func (r *reach) ports() []*port { return []*port{&r.udp, &r.tcp} }

// take records the result of a probe by one of the probers. A port is open if it answers any of them.
func (p *port) take(now time.Time, by *node, probers []*node, answered bool) {
	result := portResult{due: now.Add(portProbeEvery)}
	if !answered {
		result = portResult{misses: p.results[by.ID].misses + 1, due: now.Add(portRetryEvery)}
	}
	if p.results == nil {
		p.results = make(map[string]portResult)
	}
	p.results[by.ID] = result
	maps.DeleteFunc(p.results, func(id string, _ portResult) bool {
		return !slices.ContainsFunc(probers, func(n *node) bool { return n.ID == id })
	})
	fewestMisses := result.misses
	for _, other := range p.results {
		fewestMisses = min(fewestMisses, other.misses)
	}
	p.open, p.closed = fewestMisses == 0, fewestMisses >= closedAfter || p.closed && fewestMisses > 0
	p.wasOpen = p.wasOpen || p.open
}

// trouble says which ports are closed; "" = none is known to be.
func (r *reach) trouble() string {
	var protocols []string
	for _, p := range r.ports() {
		if p.closed {
			protocols = append(protocols, p.protocol)
		}
	}
	if len(protocols) == 0 {
		return ""
	}
	text := "no answer on " + strings.Join(protocols, " and ") + " " + r.place
	if r.withheld {
		text += ", so it is not offered to viewers"
	}
	return text
}

// probers returns the relays that probe a joined one: the first whose agents can, beginning with the origins nearest to home.
func (s *topology) probers(of *node) (found []*node) {
	if !of.Joined || of.region.Transit {
		return nil
	}
	for _, origin := range s.origins {
		for _, n := range origin.region.nodes {
			if n != of && n.beat.ProbesPorts && !n.silent() {
				found = append(found, n)
			}
			if len(found) == portProbers {
				return found
			}
		}
	}
	return found
}

// mayProbe reports whether a relay is one of the [topology.probers] of any other. It spares most heartbeats a look at all relays.
func (s *topology) mayProbe(n *node) bool {
	earlier := 0
	for _, origin := range s.origins {
		for _, other := range origin.region.nodes {
			if other == n || earlier > portProbers {
				return other == n && n.beat.ProbesPorts
			}
			if other.beat.ProbesPorts && !other.silent() {
				earlier++
			}
		}
	}
	return false
}

// probedBy returns the running relays whose ports a relay probes.
func (s *topology) probedBy(prober *node) (targets []*node) {
	if !prober.beat.ProbesPorts || !s.mayProbe(prober) {
		return nil
	}
	for _, r := range s.regions {
		for _, n := range r.nodes {
			if n.beat.RelayOK && !n.lost && slices.Contains(s.probers(n), prober) {
				targets = append(targets, n)
			}
		}
	}
	return targets
}

// portProbes returns the URLs of the ports that a relay should probe now, the longest due first.
func (s *topology) portProbes(now time.Time, prober *node) (urls []string) {
	var due []*port
	for _, n := range s.probedBy(prober) {
		for _, p := range n.reach.ports() {
			if !now.Before(p.results[prober.ID].due) {
				due = append(due, p)
			}
		}
	}
	slices.SortStableFunc(due, func(a, b *port) int { return a.results[prober.ID].due.Compare(b.results[prober.ID].due) })
	for _, p := range due {
		urls = append(urls, p.url)
	}
	return urls
}

// takePortProbes records the results in a heartbeat, as far as they were asked for.
func (s *topology) takePortProbes(now time.Time, prober *node, b heartbeat.Beat) {
	if len(b.RoundTrips) == 0 {
		return
	}
	for _, n := range s.probedBy(prober) {
		for _, p := range n.reach.ports() {
			if ms, ok := b.RoundTrips[p.url]; ok && !now.Before(p.results[prober.ID].due) {
				p.take(now, prober, s.probers(n), ms > 0)
			}
		}
	}
}

// withhold keeps a new relay from viewers until its UDP port has answered, and returns the verdict that follows. That does not
// apply while no other agent can probe it. Without TCP it still serves most viewers.
func (s *topology) withhold(n *node, v verdict) verdict {
	if !n.Joined || n.region.Transit {
		n.reach.withheld = false
		return v
	}
	udp := &n.reach.udp
	awaitsHome := n.beat.ProbesPorts && s.home.heard.IsZero() && !s.home.lost // as after a restart of the API
	n.reach.withheld = n.Unreached && !udp.wasOpen && (udp.closed || awaitsHome || len(s.probers(n)) > 0)
	switch {
	case !n.reach.withheld, v.condition != Up && v.condition != Saturated && v.why != Unreachable:
		return v
	case udp.closed: // the condition is its alert
		return verdict{condition: Down, why: Unreachable, detail: n.reach.trouble(), explained: true}
	}
	return verdict{condition: Unknown}
}

// Reachability returns the condition of a joined relay with a closed port, if it has one.
func (s *State) Reachability(id string) (r condition.Report) {
	if n := s.nodes[id]; n != nil && n.reach.trouble() != "" {
		r.Conditions = append(r.Conditions, condition.New(condition.RelayUnreachable, "", n.reach.trouble()))
	}
	return r
}

// Reached returns the relays that have been reached, although [Joined.Unreached] still says otherwise.
func (s *State) Reached() (all []Node) {
	for _, n := range s.nodes {
		if n.Unreached && n.reach.udp.wasOpen {
			all = append(all, n.Node)
		}
	}
	return all
}
