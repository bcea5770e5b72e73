package planning

import (
	"maps"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/treeplan"
)

// TreeOf returns the tree of a stream for its present viewers. It visits every session, and needs a fleet file.
func (s *Service) TreeOf(now time.Time, r store.Route) apitypes.StreamTree {
	var plan *treeplan.Plan
	if h := s.handout.Load(); h != nil && s.Enabled() {
		plan = h.plan
	}
	survey := s.cfg.Tracker.Survey(now)
	sighting := s.sight(r)
	sighting.Sender = s.senderOf(r, plan, survey.File)
	stream, skipped := sighting.stream(survey)
	f := survey.File
	v := apitypes.StreamTree{Stream: r.Stream, Source: stream.Source, Skipped: skipped, Currency: f.Currency, Links: []apitypes.TreeLink{}}
	if skipped != "" {
		return v
	}
	if plan == nil || plan.Defaults[stream.Source].Parents == nil {
		v.Skipped = "there is no plan for the region in which it is published"
		return v
	}
	hops, fromHome := plan.Hops(stream), plan.HopsFromHome(stream, f.Home)
	for _, hop := range slices.Concat(hops, fromHome) {
		if f.RegionPrice(hop.From, hop.To) == nil { // the plan is older than the prices
			v.Skipped = "there is no price from " + hop.From + " to " + hop.To
			return v
		}
	}
	v.Outside = survey.Outside(slices.Collect(maps.Keys(sighting.Viewers)))
	_, v.Own = plan.Tree(stream.Path, stream.Source)
	for _, hop := range hops {
		l := apitypes.TreeLink{From: hop.From, To: hop.To, PerGB: *f.RegionPrice(hop.From, hop.To), Waypoint: !slices.Contains(stream.Audience, hop.To)}
		if hop.Measured {
			l.DelayMs, l.LateMs = milliseconds(hop.Delay), milliseconds(hop.Late)
		}
		v.Links, v.PerGB = append(v.Links, l), round(v.PerGB+l.PerGB)
	}
	for _, hop := range fromHome {
		v.FromHome = round(v.FromHome + *f.RegionPrice(hop.From, hop.To))
	}
	return v
}

// senderOf returns the relay to which the publisher of a stream sends; "" = unknown. Only the instance that plans measures
// that. The others go by the source of the stream's own tree.
func (s *Service) senderOf(r store.Route, plan *treeplan.Plan, f *fleet.File) string {
	if all := s.planned.Load(); all != nil && s.cfg.Watch.Held() && (*all)[r.Stream] != nil {
		return (*all)[r.Stream].Sender
	}
	if plan == nil {
		return ""
	}
	return f.OriginOf(plan.Streams[r.Scope+"/"+r.Namespace].Source)
}

func (s *Service) sight(r store.Route) *Sighting {
	sighting := &Sighting{Route: r}
	s.cfg.Tracker.EachSession(func(id string, nodes []string) {
		switch {
		case store.StreamOfToken(id) != r.Stream:
		case tokenid.IsPublisher(id):
			sighting.Publishers = append(sighting.Publishers, nodes...)
		default:
			sighting.AddViewer(nodes)
		}
	})
	return sighting
}

func milliseconds(d time.Duration) *float64 {
	return new(float64(d.Round(100*time.Microsecond)) / float64(time.Millisecond))
}
