package fleet

import (
	"fmt"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/control/heartbeat"
	"github.com/moqmesh/moqmesh/control/selection"
	"github.com/moqmesh/moqmesh/internal/treeplan"
)

// StartGrace is how long a node may take to send its first heartbeat, and a relay to answer its newly started agent,
// before it is down.
const StartGrace = 30 * time.Second

// State knows how the nodes of a fleet are. It is made with [NewState], told of every
// beat and called with [State.Advance] when [State.Next] says so. It is not safe for
// concurrent use.
//
// A node is
//
//	unknown    not heard from, up to StartGrace after the start; or its relay does not
//	           answer, up to StartGrace after its agent's first beat or its drain for a restart
//	up         its agent beats, its relay answers and can serve new viewers
//	saturated  likewise, but the relay refuses new viewers; where the relay does not
//	           judge that itself, its CPU or memory is over 0.85 and was not under 0.70 since
//	cordoned   up or saturated, but the operator wants no new viewers there
//	down       silent for File.DownAfter, or the relay does not answer its agent, or it is
//	           there and cannot serve new viewers: see [Reason]
type State struct {
	topology
	offers
	publishers

	alerts  []Alert // newest first, at most MaxAlerts
	numbers numbers
	events  []*Event  // newest first, at most MaxEvents
	issued  uint64    // scope file revision that agents are sent
	pending time.Time // since when Advance has work; zero = it has none
	judged  time.Time // when all nodes were last judged

	damper   damper    // of alerts about the whole fleet
	restored time.Time // when the store was restored from a backup; zero = never
}

// topology is the part of a State that knows the nodes, and who pulls from whom.
type topology struct {
	file      *File
	nodes     map[string]*node    // by id
	dialled   map[peers.Key]*node // by URL
	home      *node               // the origin that publishers are sent to first
	origins   []*node             // home, then the nearest to it
	regions   []*region           // in the file's order
	spareCost uint64              // what is added to the price of a spare link

	lastPlan   *treeplan.Plan            // see plan
	roundTrips map[[2]string]measurement // by pair of origins
	routes     routeCache
}

// offers is the part that chooses edges for viewers.
type offers struct {
	*topology
	speeds *selection.Measurements
}

// publishers is the part that follows who publishes where.
type publishers struct {
	*topology
	scopes map[string]int      // publishing sessions on all nodes that are not down
	absent map[string]*absence // scopes that recently lost their publisher
	grace  time.Time           // until then publishers may return after Slept
}

// region is a region and its nodes, the origin first.
type region struct {
	Region
	nodes   []*node
	origins []*node // those of the whole fleet
	damper  damper
	traffic traffic
}

// NewState returns the state of a fleet of which nothing is known yet.
func NewState(now time.Time, f *File) *State {
	s := &State{numbers: make(numbers)}
	s.roundTrips = make(map[[2]string]measurement)
	s.offers = offers{&s.topology, selection.NewMeasurements(f.Metros)}
	s.publishers = publishers{topology: &s.topology, scopes: make(map[string]int), absent: make(map[string]*absence)}
	s.take(now, f)
	return s
}

// Recall restores the state from alerts sent before a restart, in any order: ongoing outages are not reported again,
// and their end is. Call it first.
func (s *State) Recall(alerts []Alert) { s.recall(alerts, func(Alert) bool { return false }) }

// recall skips alerts whose effect is known already, except for their numbers.
func (s *State) recall(alerts []Alert, known func(Alert) bool) {
	s.alerts = slices.Clone(alerts)
	slices.SortStableFunc(s.alerts, func(a, b Alert) int { return b.compare(a) })
	lost := !s.restored.IsZero()
	for _, a := range slices.Backward(s.alerts) {
		if lost && a.At.After(s.restored) {
			s.dropOpenEvents()
			lost = false
		}
		if a.ofShortage() || a.OfReported() {
			continue
		}
		s.numbers[a.Subject()] = a
		if a.Scope != "" {
			s.recallScope(a)
		}
		if known(a) || a.ofService() {
			continue
		}
		if b := s.damperOf(a); b != nil && !lost {
			b.recall(a)
		}
		s.restoreEvents(a)
	}
	if lost {
		s.dropOpenEvents()
	}
	s.alerts = shorten(s.alerts)
}

// Restored sets, before [State.Recall], when the store was restored from a backup. Alerts sent between backup and
// restore are unknown: ongoing outages are reported again, with new numbers.
func (s *State) Restored(at time.Time) { s.restored = at }

// dropOpenEvents drops the events that were ongoing at the backup, because their end is unknown.
func (s *State) dropOpenEvents() {
	for _, n := range s.nodes {
		if n.past.Event != nil && n.past.Until == nil && !n.past.At.After(s.restored) {
			n.past = past{}
		}
	}
}

func (s *State) damperOf(a Alert) *damper {
	if a.Scope != "" || a.ofService() {
		return nil
	}
	if n := s.nodes[a.Node]; n != nil {
		return &n.damper
	}
	if a.Type == FleetDown || a.Type == FleetUp {
		return &s.damper
	}
	i := slices.IndexFunc(s.regions, func(r *region) bool { return a.Node == "" && r.ID == a.Region })
	if i < 0 {
		return nil
	}
	return &s.regions[i].damper
}

// Replace switches to another fleet file. Nodes in both keep their state.
func (s *State) Replace(now time.Time, f *File) []Alert {
	s.wake(now)
	s.take(now, f)
	return s.settle(now)
}

func (s *State) take(now time.Time, f *File) {
	nodes, regions := s.nodes, s.regions
	s.file, s.regions = f, nil
	s.speeds.Move(f.Metros)
	s.nodes, s.dialled = make(map[string]*node), make(map[peers.Key]*node)
	for _, spec := range f.Regions {
		r := &region{Region: spec}
		if i := slices.IndexFunc(regions, func(old *region) bool { return old.ID == r.ID }); i >= 0 {
			r.damper, r.traffic = regions[i].damper, regions[i].traffic
		}
		for role, spec := range spec.nodes() {
			n := nodes[spec.ID]
			switch {
			case n == nil:
				n = &node{status: Unknown, verdict: verdict{condition: Unknown}, since: now, begun: now, deadline: now.Add(StartGrace)}
				if nodes != nil {
					n.moved = now
				}
			case !sameURL(n.URL, spec.URL) && sameURL(n.URL, n.beat.RelayURL):
				n.renamed = now
			}
			if spec.Joined && n.URL != spec.URL {
				n.reach = newReach(spec.URL)
			}
			n.Node, n.region, n.role = spec, r, role
			r.nodes = append(r.nodes, n)
			s.nodes[n.ID] = n
			if e, _, err := peers.Parse(n.URL); err == nil && s.dialled[e.Key] == nil {
				s.dialled[e.Key] = n
			}
		}
		s.regions = append(s.regions, r)
		if r.ID == f.Home {
			s.home = r.nodes[0]
		}
	}
	s.rankOrigins()
	s.forgetRoundTrips()
	for _, r := range s.regions {
		r.origins = s.origins
		r.noteTraffic(f)
	}
	for id, n := range nodes {
		if s.nodes[id] == nil {
			s.forget(n)
		}
	}
}

// Beat processes a heartbeat. A node that is not in the file is an error that names it.
func (s *State) Beat(now time.Time, b heartbeat.Beat) ([]Alert, error) {
	n, err := s.node(b.Node)
	if err != nil {
		return nil, err
	}
	due := s.wake(now)
	if n.heard.IsZero() && n.damper.state() == impaired { // since before a restart
		n.probation = now.Add(2 * s.file.DownAfter)
	}
	patience := s.file.DownAfter
	if b.Restarting {
		patience = max(patience, StartGrace)
	}
	if n.take(now, now.Add(patience), b) {
		n.scopeSync.take(now, s.file.DownAfter, s.issued, b)
		n.clock.Take(now, b.At, s.file.DownAfter/2)
		n.misnamed = s.misnamed(now, n)
		n.fitness = s.fit(now, n)
		n.region.noteTraffic(s.file)
		s.takeProbes(now, n, b)
		s.takePortProbes(now, n, b)
		if b.RelayOK {
			s.publish(now, n, b.Publishers)
		}
	}
	if b.Live != nil && s.file.Selection == Measured {
		s.speeds.Seen(now, n.ID, b.Live.Added)
	}
	if due || now.Sub(s.judged) >= judgeAllEvery {
		return s.settle(now), nil
	}
	return s.settleAfter(now, n), nil
}

func (s *State) node(id string) (*node, error) {
	n := s.nodes[id]
	if n == nil {
		return nil, fmt.Errorf("node %.64q is not in the fleet file", id)
	}
	return n, nil
}

// Cordon closes a node to new viewers, or opens it. A cordoned node causes no alerts. A node that is not in the file is
// an error that names it.
func (s *State) Cordon(now time.Time, id string, on bool) error {
	n, err := s.node(id)
	if err != nil || n.cordoned == on {
		return err
	}
	n.cordoned, n.turned = on, now
	n.damper.discard()
	n.show(now)
	s.pending = now
	return nil
}

// Seated records that a new viewer was given an offer. Its relays count as busier until their next heartbeat, and the
// one on trial counts as tried. With affinity only the first of each region counts, which is the one that players take.
func (s *State) Seated(now time.Time, offer selection.Offer) {
	for i, r := range offer.Relays {
		spare := s.file.Affinity && slices.ContainsFunc(offer.Relays[:i], func(o selection.Relay) bool { return o.Region == r.Region })
		if n := s.nodes[r.ID]; n != nil && !spare {
			if n.seated++; offer.Stream != "" {
				n.arrivals.add(offer.Stream)
			}
		}
	}
	s.speeds.Tried(now, offer.Trial)
}
