package fleet

import (
	"time"

	"github.com/moqmesh/moqmesh/control/heartbeat"
)

// Limits of CPU and memory for relays that do not report saturation themselves.
const (
	pressOver  = 0.85
	pressUnder = 0.70
)

// node is the state of one relay.
type node struct {
	Node
	region *region
	role   Role
	rank   int // of an origin: its index in topology.origins

	beat       heartbeat.Beat                 // newest heartbeat
	links      map[linkKey]heartbeat.PeerLink // in it
	before     string                         // the agent process before the current one
	doubled    time.Time                      // last heartbeat from an earlier agent process: there are two agents
	begun      time.Time                      // start of the wait for this one
	heard      time.Time                      // last heartbeat; zero = never
	deadline   time.Time                      // without a heartbeat the node is down from then on
	graceGiven bool                           // the deadline was extended
	starting   time.Time                      // until then its relay may still be starting
	spent      bool                           // that time was granted, and the relay has not answered since
	pressed    bool                           // CPU or memory is above its limit
	renewed    int                            // viewers to whom it was offered with a renewed token since the last heartbeat
	seated     int                            // viewers sent there since the last heartbeat
	arrivals   arrivals                       // with affinity
	troubled   time.Time                      // since when the relay lacks a link; zero = it has them
	starving   time.Time                      // since when no link brings it broadcasts; zero = one does
	bereft     time.Time                      // when its upstream was last lost; zero = never
	source     string                         // URL of its upstream at the last heartbeat
	moved      time.Time                      // when that changed, or the node was added to the file; zero = never
	misnamed   string                         // what is wrong with the URL that the relay reports as its own; "" = nothing
	renamed    time.Time                      // since when the URL in the file differs from the relay's; zero = it does not
	clock      Drift
	scopeSync  scopeSync
	reach      reach // of a relay that has joined
	// published counts the publishing sessions by scope, as included in State.scopes.
	published map[string]int

	// probation is until when a node that was unfit before a restart does not count as recovered: most faults take
	// DownAfter to be noticed again.
	probation time.Time

	fitness verdict // as of its last heartbeat, if it is up
	verdict
	turned   time.Time // last change of its verdict or cordon, by the agent's clock
	cordoned bool
	status   NodeStatus // the displayed status
	since    time.Time  // start of the status
	// earlier is the status displayed before a restart, until this process has its own; zero = it has, or there was
	// none.
	earlier Standing
	damper  damper
	price   silentSurcharge
	history samples
	past    past
}

// take records a heartbeat and reports whether its figures count. A heartbeat that arrives out of order is only a sign
// of life.
func (n *node) take(now, deadline time.Time, b heartbeat.Beat) bool {
	first := n.heard.IsZero() || n.beat.Instance != b.Instance
	if first && !n.heard.IsZero() {
		if b.Instance == n.before {
			n.doubled = now
		}
		n.before = n.beat.Instance
	}
	n.heard, n.deadline, n.graceGiven = now, deadline, false
	if !first && b.Instance != "" && b.Seq < n.beat.Seq {
		return false
	}
	switch {
	case b.RelayOK:
		n.spent, n.starting = false, time.Time{}
	case first && !n.spent, b.Restarting && n.beat.RelayOK:
		n.spent, n.starting = true, now.Add(StartGrace)
	}
	n.beat, n.links, n.seated, n.renewed = b, linksOf(b), 0, 0
	n.arrivals.heartbeat()
	n.pressed = n.applyLoadRule()
	if n.trouble() == "" {
		n.troubled = time.Time{}
	} else if n.troubled.IsZero() {
		n.troubled = now
	}
	return true
}

// applyLoadRule applies the limits of CPU and memory if the relay does not report saturation itself.
func (n *node) applyLoadRule() bool {
	limit := pressOver
	if n.pressed {
		limit = pressUnder
	}
	for _, share := range []*float64{n.beat.CPU, n.beat.Mem} {
		if share != nil && *share > limit {
			return true
		}
	}
	return false
}

// known returns the state for alerts. A node whose state is explained is not reported, and after a
// pause of this process nothing is known until the next heartbeat.
func (n *node) known() NodeStatus {
	if n.explained || (n.graceGiven || n.heard.Before(n.probation)) && n.condition != Down {
		return Unknown
	}
	if n.unfit() {
		return impaired
	}
	return n.condition
}

// warning returns a problem that does not take the node down.
func (n *node) warning(now time.Time) string {
	if !n.doubled.IsZero() && now.Sub(n.doubled) < time.Minute {
		return "two agents beat as this node"
	}
	if !n.lost && !n.unfit() && n.beat.RelayTrouble != "" && now.Sub(n.troubled) >= StartGrace {
		return "its relay has " + n.beat.RelayTrouble
	}
	return ""
}

// Warning returns a problem for the people who run the relay; "" = none.
func (s *State) Warning(now time.Time, id string) string {
	n := s.nodes[id]
	switch {
	case n == nil:
		return ""
	case n.unfit() && !n.explained:
		return n.reason()
	case n.reach.trouble() != "":
		return "other relays cannot reach this one: " + n.reach.trouble()
	}
	return n.warning(now)
}

// silent reports whether the node is down for lack of heartbeats.
func (n *node) silent() bool {
	return n.lost && n.why != NotAnswering && n.why != KeyRefused
}

// show sets the displayed status.
func (n *node) show(now time.Time) {
	status := n.condition
	if n.cordoned && (status == Up || status == Saturated) {
		status = Cordoned
	}
	if status != n.status {
		n.status, n.since = status, now
		if n.earlier.Status == status && n.earlier.Since.Before(now) {
			n.since = n.earlier.Since
		}
		n.earlier = Standing{}
	}
}

// cause returns when the current state began, by the agent's clock if it reported that.
func (n *node) cause() time.Time {
	switch {
	case n.heard.IsZero():
		return n.begun
	case n.beat.At.IsZero():
		return n.heard
	}
	return n.beat.At
}

// load returns the highest of its load figures. Memory is not among them: caches and other programs fill it, so it says
// little about the room for viewers.
func (n *node) load() (most float64) {
	if n.beat.Admission != nil {
		most = n.beat.Admission.Busy
	}
	if limit := n.beat.MaxSendMbps; limit > 0 { // Busy shows nothing of it until it is exceeded
		most = max(most, min(n.beat.SendMbps/float64(limit), 1))
	}
	if cpu := n.beat.CPU; cpu != nil {
		most = max(most, *cpu)
	}
	return most
}

// scopeSync watches whether a relay's scope file is updated. A relay with an old one refuses new accounts and, after a
// key rotation, all new viewers.
type scopeSync struct {
	wanted uint64    // revision that the agent was sent; 0 = it is up to date
	has    uint64    // revision it had then
	since  time.Time // when it was sent
	agent  string    // the process that it was sent to
	stale  bool      // not updated for too long
}

// take processes a heartbeat of an agent that was sent revision issued; 0 = none. With frequent changes an agent that
// skips some revisions is still up to date.
func (u *scopeSync) take(now time.Time, patience time.Duration, issued uint64, b heartbeat.Beat) {
	switch {
	case b.ScopeRev == issued, issued == 0, b.ScopeRev == 0 && b.ScopeTrouble == "": // it may have no scope file
		*u = scopeSync{}
	case u.wanted == 0 || b.ScopeRev != u.has:
		*u = scopeSync{wanted: issued, has: b.ScopeRev, since: now, agent: b.Instance}
	case b.Instance != u.agent && b.ScopeTrouble == "": // the one that was sent the file may have stopped before it wrote it
		u.since, u.agent = now, b.Instance
	case now.Sub(u.since) >= patience:
		u.stale = true
	}
}

// Issued sets the scope file revision sent to the agent whose heartbeat is next; 0 = none.
func (s *State) Issued(scope uint64) { s.issued = scope }
