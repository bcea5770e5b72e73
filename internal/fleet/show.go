package fleet

import (
	"math"
	"slices"
	"strings"
	"time"
)

// Status returns the public document.
func (s *State) Status(now time.Time) Status {
	doc := Status{State: s.health(), Condition: s.condition(), Home: s.file.Home, StandIn: s.standIn(), At: clock(now), Incidents: s.incidents(), Events: s.listEvents()}
	for _, r := range s.regions {
		h, up := r.health()
		status := RegionStatus{ID: r.ID, Name: r.Name, State: h, Condition: r.condition(), Edges: len(r.serving()), EdgesUp: up}
		for _, n := range r.nodes {
			status.Nodes = append(status.Nodes, n.brief(now))
		}
		doc.Regions = append(doc.Regions, status)
	}
	return doc
}

// incidents returns the newest alerts about relays.
func (s *State) incidents() []Incident {
	list := []Incident{}
	for _, a := range s.alerts {
		if strings.HasPrefix(string(a.Type), "relay.") && !a.OfReported() && len(list) < MaxIncidents {
			list = append(list, Incident{Type: a.Type, Node: a.Node, Region: a.Region, At: a.At})
		}
	}
	return list
}

// shown returns the verdict without the effect of a cordon.
func (n *node) shown() *verdict {
	if n.status == Cordoned {
		return &verdict{condition: Cordoned}
	}
	return &n.verdict
}

func (n *node) brief(now time.Time) NodeBrief {
	return NodeBrief{
		ID: n.ID, Role: n.role, Status: n.status, Reason: n.shown().why, CPU: thousandths(n.beat.CPU), Mem: thousandths(n.beat.Mem),
		Sessions: n.beat.Sessions, SendMbps: math.Round(n.beat.SendMbps*10) / 10,
		LastSeen: age(now, n.heard), Since: *age(now, n.since), Cordoned: n.cordoned,
	}
}

func thousandths(share *float64) *float64 {
	if share == nil {
		return nil
	}
	v := math.Round(*share*1000) / 1000
	return &v
}

// Overview returns the operators' document.
func (s *State) Overview(now time.Time) Overview {
	offer := s.Offer(now)
	doc := Overview{
		State: s.health(), Condition: s.condition(), Home: s.file.Home, At: clock(now), Links: []Link{}, Alerts: slices.Clone(s.alerts), Events: s.listEvents(),
		StandIn: s.standIn(), ViewerRelays: offer.Relays, Degraded: offer.Degraded, PriceOrder: s.priceOrder(),
		Affinity: s.file.Affinity, NearOrigins: s.file.NearOrigins,
	}
	if doc.Alerts == nil {
		doc.Alerts = []Alert{}
	}
	for _, r := range s.regions {
		h, up := r.health()
		full := RegionFull{ID: r.ID, Name: r.Name, State: h, Condition: r.condition(), Edges: len(r.serving()), EdgesUp: up}
		for _, n := range r.nodes {
			full.Nodes = append(full.Nodes, s.full(now, n))
			for _, p := range s.peers(n) {
				doc.Links = append(doc.Links, s.link(n, p))
			}
			for _, p := range s.others(n) {
				doc.OtherLinks = append(doc.OtherLinks, s.link(n, p))
			}
		}
		doc.Regions = append(doc.Regions, full)
	}
	s.addCosts(&doc)
	return doc
}

func (s *State) full(now time.Time, n *node) NodeFull {
	full := NodeFull{
		NodeBrief: n.brief(now), URL: n.URL, Routes: n.Routes, Reason: n.shown().reason(), Warning: n.warning(now), Cordoned: n.cordoned, RelayID: n.beat.RelayID,
		AgentVersion: n.beat.AgentVersion, Admission: n.beat.Admission, Publishers: n.published,
	}
	if full.Publishers == nil {
		full.Publishers = map[string]int{}
	}
	return full
}
