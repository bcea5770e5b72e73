package fleet

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/control/selection"
)

// OriginRegions returns the ids of the regions that a stream may name. Publishers do not dial relays that have joined.
func (f *File) OriginRegions() (ids []string) {
	for _, r := range f.Regions {
		if !r.Origin.Joined {
			ids = append(ids, r.ID)
		}
	}
	return ids
}

// CheckRegion returns an error unless a stream may name the region. f is nil for an API without a fleet file.
func (f *File) CheckRegion(id string) error {
	switch {
	case id == "":
		return nil
	case f == nil:
		return errors.New("there are no regions, because the API has no fleet file")
	case !slices.Contains(f.OriginRegions(), id):
		return fmt.Errorf("region %.64q is not in the fleet file, which has %s", id, strings.Join(f.OriginRegions(), ", "))
	}
	return nil
}

// IgnoresRegion returns why naming a region has no effect, even while all relays work; "" = it has, or none is named.
// f may be nil.
func (f *File) IgnoresRegion(id string) string {
	if err := f.CheckRegion(id); err != nil {
		return err.Error()
	}
	if id != "" && id != f.Home && !f.NearOrigins {
		return "near_origins is off in the fleet file"
	}
	return ""
}

// Entry is where a publisher connects.
type Entry struct {
	One selection.Relay   // for a publisher that takes only one origin
	All []selection.Relay // best first, at least one
	// Ignored is why they do not begin with the region that was named; "" = they do, or none was.
	Ignored string
}

// OriginsNear returns the origins for a publisher that names a region, or "": that region's, then those of
// [State.Origins]. Home is the first fallback because every origin has a normal link with it.
//
// An origin with nothing to pull from counts as down here too, since its broadcasts would reach no other region.
func (s *topology) OriginsNear(region string) Entry {
	usual := Entry{One: s.Source(), All: s.Origins(), Ignored: s.file.IgnoresRegion(region)}
	if region == "" || usual.Ignored != "" {
		return usual
	}
	near := s.origins[slices.IndexFunc(s.origins, func(n *node) bool { return n.region.ID == region })]
	if !near.takesPublishers() {
		usual.Ignored = fmt.Sprintf("the origin of region %q is down or cordoned", region)
		return usual
	}
	all := []selection.Relay{near.relay()}
	for _, r := range usual.All {
		if n := s.nodes[r.ID]; n != near && n.takesPublishers() && len(all) < MaxOrigins {
			all = append(all, r)
		}
	}
	return Entry{One: all[0], All: all}
}

// InboundLink is a link as the relay that is dialled sees it.
type InboundLink struct {
	HopID    uint64 // of the relay that dials
	Capacity uint64 // from that one, in bit/s
}

// Inbound returns the capacities of the links that other origins dial to the relay at a URL. They send over these
// with near origins or planned trees. One is missing until its heartbeat has told its hop id.
func (s *topology) Inbound(url string) (list []InboundLink) {
	n := s.at(url)
	if n == nil || n.role != Origin || !s.file.TwoWay() {
		return nil
	}
	for _, from := range s.origins {
		if from.rank <= n.rank && !s.inTree(from, n) {
			continue
		}
		capacity := s.file.capacities[pair(n.region.ID, from.region.ID)]
		if id, err := strconv.ParseUint(from.beat.RelayID, 10, 64); err == nil && capacity > 0 && len(list) < peers.MaxPeers {
			list = append(list, InboundLink{HopID: id, Capacity: capacity})
		}
	}
	return list
}
