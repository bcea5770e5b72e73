package treeplan

import (
	"cmp"
	"time"
)

const (
	// linkTimeout is how long a link may lack a session before trees avoid it. A new one needs a moment to connect.
	linkTimeout = 10 * time.Second
	// roundTripWindow is how long a measurement counts, at least. The least of them is used, so that queues, which depend
	// on the plan, do not change it.
	roundTripWindow = 5 * time.Minute
	// A round trip in use is replaced when it is off by more than roundTripNoise and by more than a twentieth.
	roundTripNoise = 2 * time.Millisecond
)

// steadier filters the measurements in a network, so that plans do not follow their noise.
type steadier struct {
	regions     map[string]*outage
	onProbation []string                   // the regions that work, but are kept as leaves
	links       map[[2]string]*linkHistory // by sender and receiver
}

type linkHistory struct {
	outage
	roundTrip leastRecent
	inUse     time.Duration
}

// steady returns a network in which round trips seldom change, and regions and links that have failed stay out of trees
// until they have worked for a while. inForce supplies the round trips from before a restart; it may be nil.
func (s *steadier) steady(now time.Time, n Network, inForce *Plan) Network {
	n = n.clone()
	s.steadyRegions(now, n)
	var planned map[string]int
	if inForce != nil {
		planned = indexOf(inForce.Regions)
	}
	links := make(map[[2]string]*linkHistory, len(s.links))
	for from, row := range n.Links {
		for to := range row {
			ends := [2]string{n.Regions[from].ID, n.Regions[to].ID}
			h := s.links[ends]
			if h == nil {
				h = new(linkHistory)
				a, hasA := planned[ends[0]]
				if b, hasB := planned[ends[1]]; hasA && hasB {
					h.inUse = inForce.RoundTrips[a][b]
				}
			}
			links[ends], row[to] = h, h.steady(now, row[to])
		}
	}
	s.links = links
	return n
}

// steadyRegions keeps regions as leaves for a while after they were missing or leaves.
func (s *steadier) steadyRegions(now time.Time, n Network) {
	regions := make(map[string]*outage, len(n.Regions))
	s.onProbation = nil
	for i, r := range n.Regions {
		regions[r.ID] = cmp.Or(s.regions[r.ID], new(outage))
		if regions[r.ID].avoided(now, r.Leaf, 0) && !r.Leaf {
			n.Regions[i].Leaf, s.onProbation = true, append(s.onProbation, r.ID)
		}
	}
	for id, o := range s.regions {
		if regions[id] == nil && o.avoided(now, true, 0) && now.Sub(o.since) < longestHoldDown {
			regions[id] = o
		}
	}
	s.regions = regions
}

func (h *linkHistory) steady(now time.Time, l Link) Link {
	l.Down = h.avoided(now, l.Down, linkTimeout)
	if l.Stated {
		return l
	}
	least := h.roundTrip.add(now, l.RoundTrip)
	if least > 0 && (h.inUse == 0 || (least-h.inUse).Abs() > max(roundTripNoise, h.inUse/20)) {
		h.inUse = least
	}
	l.RoundTrip = h.inUse
	return l
}

// outage follows whether something fails.
type outage struct {
	since     time.Time // when it began to fail; zero = it works
	confirmed bool      // it has failed for the timeout
	probation HoldDown  // from its return
}

// avoided records whether it fails now, and reports whether it has done so for the timeout or is on probation.
func (o *outage) avoided(now time.Time, fails bool, timeout time.Duration) bool {
	switch {
	case fails:
		o.since = cmp.Or(o.since, now)
		o.confirmed = now.Sub(o.since) >= timeout
	case o.confirmed:
		*o = outage{probation: o.probation.next(now)}
	default:
		o.since = time.Time{}
	}
	return o.confirmed || !o.probation.over(now)
}

// leastRecent keeps the least value of the present window and the one before it.
type leastRecent struct {
	began           time.Time
	present, before time.Duration // 0 = none
}

// add records a value, unless that is 0, and returns the least.
func (l *leastRecent) add(now time.Time, d time.Duration) time.Duration {
	if now.Sub(l.began) >= roundTripWindow {
		*l = leastRecent{began: now, before: l.present}
	}
	l.present = leastKnown(l.present, d)
	return leastKnown(l.present, l.before)
}

func leastKnown(a, b time.Duration) time.Duration { return cmp.Or(min(a, b), max(a, b)) }
