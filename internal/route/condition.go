package route

// condition is the state of a route's last link, as it concerns one name.
//
//	            link fails its probes                 media stops while a link
//	trusted ──while the name is needed──▶ doubted ──on the route is unhealthy──▶ starved
//	                                        ▲▼ link answers, or does not
//	                                      unreachable
//
// A trusted route starves in the same way if the unhealthy link is further upstream. Each state returns to trusted when
// its cause ends.
type condition uint8

const (
	trusted     condition = iota // the link is healthy, or nobody needs the name
	doubted                      // the link is suspect
	unreachable                  // the link is down
	starved                      // the route counts as down although its links answer, so that a standby can take over
)

// mediaEvent is news about the media that arrives over a route.
type mediaEvent uint8

const (
	noNews mediaEvent = iota
	mediaStopped
	mediaMayFlow // it has resumed, or the route was left a while ago
)

// observation is all that the health of a route depends on.
type observation struct {
	link       Health
	upstream   trouble // what the neighbour announces
	slowUplink bool    // the neighbour is the publisher, and has been too slow
	needed     bool    // see entry.needed
	fits       bool    // the link's capacity has room for the name
	media      mediaEvent
}

// routeHealth is what a relay holds against a route, beyond what the neighbour announces. After each step:
//
//  1. Without an alarm anywhere on the route, it is trusted. So a pause of the media alone moves nothing.
//  2. A needed name never trusts an unhealthy link.
//  3. A name that does not trust a link keeps that up while the link is unhealthy. Otherwise its readers would come back.
//  4. A route that is down upstream is not starved as well.
//  5. The same observation again changes nothing.
//
// TestHealthInvariants checks these for all states and observations.
type routeHealth struct {
	condition condition
	full      bool // the name does not fit into the link, whatever its condition
}

// next returns the health after an observation. A bad link counts only for needed names, so that an alarm costs no time
// for all the others.
func (h routeHealth) next(o observation) routeHealth {
	alarm := o.link != Healthy || o.upstream >= troubleSuspect || o.slowUplink
	stopped := o.media == mediaStopped || h.condition == starved && o.media != mediaMayFlow
	next := routeHealth{full: !o.fits}
	switch {
	case stopped && alarm && o.upstream < troubleDown:
		next.condition = starved
	case o.link == Healthy, h.condition == trusted && !o.needed:
		next.condition = trusted
	case o.link == Suspect:
		next.condition = doubted
	default:
		next.condition = unreachable
	}
	return next
}

// trouble returns the worst that is wrong.
func (h routeHealth) trouble() trouble {
	if h.condition == trusted && h.full {
		return troubleFull
	}
	return [...]trouble{doubted: troubleSuspect, unreachable: troubleDown, starved: troubleDown}[h.condition]
}

// surcharge returns what is added to the price. A suspect link still carries names if the others are no better, so its
// capacity counts as well.
func (h routeHealth) surcharge() uint64 {
	if h.condition == doubted && h.full {
		return SurchargeSuspect + SurchargeFull
	}
	return h.trouble().surcharge()
}
