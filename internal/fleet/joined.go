package fleet

import (
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"net/url"
	"slices"
	"strings"
)

// Joined is a relay that has joined with a ticket, and so need not be in the fleet file.
type Joined struct {
	ID, Region, URL string
	Prices          StatedPrices // the prices of its region
	Transit         bool         // whether it was invited to serve no viewers
	// Unreached says that no other relay has reached it yet. It is false for relays that joined under an earlier release.
	Unreached bool
}

// With returns the fleet with more relays, which are in the order in which they joined. The first of a new region is
// its origin, and serves viewers unless it is for transit. All others are edges, and a region with an edge is no transit
// region. The file wins where it has a relay with the same id, and for the prices of its own regions.
func (f *File) With(joined []Joined) *File {
	all := *f
	all.Regions, all.regionOf, all.tariffs = slices.Clone(f.Regions), maps.Clone(f.regionOf), maps.Clone(f.tariffs)
	for _, j := range joined {
		if all.regionOf[j.ID] != "" {
			continue
		}
		all.regionOf[j.ID] = j.Region
		n := Node{ID: j.ID, URL: j.URL, Cost: DefaultCost, Joined: true, Unreached: j.Unreached}
		if i := slices.IndexFunc(all.Regions, func(r Region) bool { return r.ID == j.Region }); i >= 0 {
			all.Regions[i].Edges = append(slices.Clip(all.Regions[i].Edges), n)
			all.Regions[i].Transit = false
			continue
		}
		all.Regions = append(all.Regions, Region{ID: j.Region, Name: j.Region, Origin: n, OriginServes: !j.Transit, Transit: j.Transit})
		if all.tariffs != nil {
			all.tariffs[j.Region] = j.Prices.over(f.usualTariff)
		}
	}
	return &all
}

// HasRegion reports whether the fleet has a region with an id.
func (f *File) HasRegion(id string) bool {
	return slices.ContainsFunc(f.Regions, func(r Region) bool { return r.ID == id })
}

// CheckID reports what is wrong with the id of a region or a relay.
func CheckID(id string) error {
	if !idForm.MatchString(id) {
		return errors.New(idText)
	}
	return nil
}

// CheckURL returns the URL of a relay as a fleet has it.
func CheckURL(s string) (string, error) { return parseURL(s) }

// CheckVacant fails if another relay than the one with an id has a URL.
func (f *File) CheckVacant(id, relayURL string) error {
	for _, r := range f.Regions {
		for _, n := range r.nodes() {
			if n.ID != id && sameURL(n.URL, relayURL) {
				return fmt.Errorf("the relay %s has the address %s already: remove it first", n.ID, n.URL)
			}
		}
	}
	return nil
}

// NewID chooses an unused id for a relay that joins a region, from the first label of its host name. It fails if
// the fleet has a relay at that URL.
func (f *File) NewID(region, relayURL string) (string, error) {
	if err := f.CheckVacant("", relayURL); err != nil {
		return "", err
	}
	u, err := url.Parse(relayURL)
	if err != nil {
		return "", err
	}
	label, _, _ := strings.Cut(strings.ToLower(u.Hostname()), ".")
	if _, err := netip.ParseAddr(u.Hostname()); err == nil || CheckID(label) != nil {
		label = region
	}
	id := label
	for n := 2; f.RegionOf(id) != ""; n++ {
		id = fmt.Sprintf("%.56s-%d", label, n)
	}
	return id, nil
}
