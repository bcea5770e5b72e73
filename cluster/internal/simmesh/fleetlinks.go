package simmesh

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/cluster/internal/simscript"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

// fleetLinks hands out the links that the control API would, by its real rules.
type fleetLinks struct {
	state   *fleet.State
	cordons map[*Relay]int // steps that keep a relay cordoned
}

// startFleet makes a fleet of the relays. One whose name ends in a digit is an edge of the origin with the rest of that name. Home
// is the first origin in the alphabet.
func (j *judge) startFleet() {
	type relay struct {
		ID      string `json:"id"`
		URL     string `json:"url"`
		Viewers bool   `json:"viewers,omitempty"`
	}
	type region struct {
		ID     string  `json:"id"`
		Origin relay   `json:"origin"`
		Edges  []relay `json:"edges,omitempty"`
	}
	var regions []*region
	for _, r := range slices.SortedFunc(slices.Values(j.m.relays), func(a, b *Relay) int { return strings.Compare(a.name, b.name) }) {
		if strings.TrimRight(r.name, "0123456789") == r.name || regions == nil {
			regions = append(regions, &region{ID: r.name, Origin: relay{r.name, fleetURL(r), true}})
			continue
		}
		last := regions[len(regions)-1]
		last.Edges = append(last.Edges, relay{ID: r.name, URL: fleetURL(r)})
	}
	doc, err := json.Marshal(map[string]any{"home": regions[0].ID, "regions": regions})
	j.m.check(err)
	file, err := fleet.Parse(doc)
	j.m.check(err)
	j.fleet = &fleetLinks{state: fleet.NewState(time.Now(), file), cordons: map[*Relay]int{}}
	j.drawLinks()
}

func fleetURL(r *Relay) string { return "https://" + r.name + "/" }

// drawLinks gives the links of the script the entries that the API lists, and unlists the others.
func (j *judge) drawLinks() {
	for _, l := range j.links {
		list, _ := j.fleet.state.Mesh(fleetURL(l.from))
		i := slices.IndexFunc(list, func(p fleet.Peer) bool { return p.ID == l.to.name })
		if i < 0 {
			l.unlisted = 1
			continue
		}
		l.unlisted, l.upstream = 0, list[i].Upstream
		l.cost, l.back = strconv.FormatUint(list[i].Cost, 10), strconv.FormatUint(list[i].Egress, 10)
	}
}

// cordon cordons a relay. That is no fault: viewers may not notice it, and no relay may lose its way to a publisher.
func (j *judge) cordon(s simscript.Step) (lift func()) {
	r := j.m.Relay(s.Target)
	count := func(steps int) {
		j.fleet.cordons[r] += steps
		j.m.check(j.fleet.state.Cordon(time.Now(), r.name, j.fleet.cordons[r] > 0))
		j.drawLinks()
		for _, each := range j.m.relays {
			each.follow()
		}
	}
	count(1)
	j.checkStranded()
	return func() { j.lastFault = j.now(); count(-1) }
}

// checkStranded fails if the lists have just taken the last healthy path from a publisher to a relay.
func (j *judge) checkStranded() {
	usable := slices.DeleteFunc(slices.Clone(j.links), func(l *scriptLink) bool {
		return l.unlisted > 0 || l.healthySince == never && (len(l.faults) > 0 || !l.from.up() || !l.to.up())
	})
	for _, p := range j.publishers {
		reached := relax(usable, maps.Clone(p.healthySince), func(since time.Duration, _ *scriptLink, _ *Relay) time.Duration { return since })
		for r := range j.healthyPaths(p) {
			if _, ok := reached[r]; !ok {
				j.fail(Stranded, "%s has no way to P%d any more", r.name, p.index)
			}
		}
	}
}
