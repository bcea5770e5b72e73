package fleet

import (
	"slices"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// Agrees reports whether an alert agrees with the current state.
func (o Overview) Agrees(a Alert) bool {
	if a.OfReported() {
		return slices.ContainsFunc(o.Conditions, func(c Raised) bool { return c.Alert().Subject() == a.Subject() }) == a.Begins()
	}
	switch a.Type {
	case apitypes.ShortageBegan, apitypes.ShortageEnded: // they are never held back
		return true
	case RecordingMissing, RecordingResumed:
		return (len(o.Unrecorded) > 0) == (a.Type == RecordingMissing)
	case ServiceDown, ServiceUp:
		return slices.ContainsFunc(o.Services, func(s Service) bool {
			return s.ID == a.Node && (s.Status == Unknown || (s.Status == Down) == (a.Type == ServiceDown))
		})
	}
	if a.Subject() == "store" {
		return (o.Store != nil) == (a.Type == StoreDown)
	}
	if a.Subject() == "fleet" {
		serves := slices.ContainsFunc(o.Regions, func(r RegionFull) bool {
			return r.Edges > 0 && (r.Condition == Up || r.Condition == Partly)
		})
		return serves == (a.Type == FleetUp)
	}
	if a.Scope != "" {
		publishes := func(n NodeFull) bool { return n.Publishers[a.Scope] > 0 }
		there := slices.ContainsFunc(o.Regions, func(r RegionFull) bool { return slices.ContainsFunc(r.Nodes, publishes) })
		return there == (a.Type == PublisherBack)
	}
	for _, r := range o.Regions {
		if a.Node == "" && r.ID == a.Region {
			serves := r.Condition == Up || r.Condition == Partly
			return r.Condition == Unknown || serves == (a.Type == RegionUp)
		}
		if i := slices.IndexFunc(r.Nodes, func(n NodeFull) bool { return n.ID == a.Node }); a.Node != "" && i >= 0 {
			is := r.Nodes[i].Status
			switch a.Type {
			case RelayDown:
				return is == Down || is == Unknown
			case RelaySaturated:
				return is == Saturated || is == Unknown
			}
			return is != Down && is != Saturated
		}
	}
	return true
}
