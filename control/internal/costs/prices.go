package costs

import (
	"cmp"
	"maps"
	"reflect"
	"slices"

	"github.com/moqmesh/moqmesh/control/internal/ledger"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

// Prices are the tariffs of regions and the places of relays, or some of them. They are stored as JSON.
type Prices struct {
	Currency string            `json:"currency,omitempty"` // of reports; "" = as before
	Regions  map[string]Tariff `json:"regions,omitempty"`
	Relays   map[string]Relay  `json:"relays,omitempty"`
}

// Tariff is that of a region. The zero value has no prices.
type Tariff struct {
	Currency string `json:"currency,omitempty"`
	fleet.Tariff
}

// Relay is what the costs of a relay's links depend on.
type Relay struct {
	Region    string `json:"region"`
	SendsBack bool   `json:"sends_back,omitempty"` // it also sends media over the links that it dials
}

// PricesOf returns those of a fleet.
func PricesOf(f *fleet.File) Prices {
	p := newPrices()
	p.Currency = f.Currency
	for _, r := range f.Regions {
		t := Tariff{f.Currency, f.Tariff(r.ID)}
		if len(t.To) == 0 {
			t.To = nil // as it is read from the store
		}
		p.Regions[r.ID], p.Relays[r.Origin.ID] = t, Relay{r.ID, f.TwoWay()}
		for _, e := range r.Edges {
			p.Relays[e.ID] = Relay{Region: r.ID}
		}
	}
	return p
}

func newPrices() Prices {
	return Prices{Regions: make(map[string]Tariff), Relays: make(map[string]Relay)}
}

// apply takes over all that newer prices name.
func (p *Prices) apply(newer Prices) {
	p.Currency = cmp.Or(newer.Currency, p.Currency)
	maps.Copy(p.Regions, newer.Regions)
	maps.Copy(p.Relays, newer.Relays)
}

// Change is a step in the history of prices.
type Change struct {
	At     int64  // Unix time in milliseconds
	Prices Prices // those that are new or different from then on
	// Before is the traffic of the day of At until then, which keeps the earlier prices. It is empty if the change only adds.
	Before []Traffic
}

// History is all changes, oldest first. A region or a relay that leaves the fleet stays in it as it was. The first price that it
// has of either also holds for the time before, such as for traffic from before there was a history.
type History []Change

// Diff returns those of the present prices that the history lacks; ok is false if there are none. replaces says that some of them
// take the place of others, so that the change needs the traffic [Change.Before] it.
func (h History) Diff(present Prices) (diff Prices, replaces, ok bool) {
	known, diff := newPrices(), newPrices()
	for _, c := range h {
		known.apply(c.Prices)
	}
	if present.Currency != known.Currency {
		diff.Currency = present.Currency
	}
	for id, t := range present.Regions {
		if old, had := known.Regions[id]; !reflect.DeepEqual(old, t) {
			diff.Regions[id], replaces = t, replaces || had
		}
	}
	for id, r := range present.Relays {
		if old, had := known.Relays[id]; old != r {
			diff.Relays[id], replaces = r, replaces || had
		}
	}
	return diff, replaces, diff.Currency != "" || len(diff.Regions)+len(diff.Relays) > 0
}

// first returns the first price of each region and relay.
func (h History) first() Prices {
	p := newPrices()
	for _, c := range slices.Backward(h) {
		p.apply(c.Prices)
	}
	return p
}

// Currency returns that of the last prices before a time; "" = there have never been any.
func (h History) Currency(before int64) (currency string) {
	for _, c := range h {
		if c.Prices.Currency != "" && (c.At < before || currency == "") {
			currency = c.Prices.Currency
		}
	}
	return currency
}

// Bounds divides the days of [from, to) so that each day on which a price changed is a period of its own. It returns the start
// of each period, and to.
func (h History) Bounds(from, to int64) []int64 {
	bounds := []int64{from, to}
	for _, c := range h {
		if day := ledger.Floor(c.At, ledger.Day); (len(c.Prices.Regions) > 0 || len(c.Before) > 0) && from <= day && day < to {
			bounds = append(bounds, day, day+ledger.Day)
		}
	}
	slices.Sort(bounds)
	return slices.Compact(bounds)
}
