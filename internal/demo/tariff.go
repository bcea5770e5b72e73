package demo

import (
	"fmt"
	"maps"
	"net/http"
	"strconv"
	"sync"

	"github.com/moqmesh/moqmesh/internal/fleet"
)

// The range of the price that the page can change.
const (
	minCents = 1
	maxCents = 15
)

// Prices has the cents that a gigabyte costs in either direction, by [fleet.Pair] of regions.
type Prices map[[2]string]int

// Tariff is the prices between the regions of a [Mesh], one of which the page can change.
type Tariff struct {
	Adjustable [2]string          // a key of Prices
	Save       func(Prices) error // puts prices in force

	mu     sync.Mutex // held during Save, and guards Prices once the page is served
	Prices Prices
}

// priceState is the price that the page can change, in mesh.json.
type priceState struct {
	Between [2]string `json:"between"`
	Cents   int       `json:"cents"`
	Min     int       `json:"min"`
	Max     int       `json:"max"`
}

// addPrices adds the prices to a state.
func (t *Tariff) addPrices(s *meshState) {
	t.mu.Lock()
	defer t.mu.Unlock()
	regions := make(map[string]string)
	for _, r := range s.Relays {
		regions[r.ID] = r.Region
	}
	for i, l := range s.Links {
		s.Links[i].Cents = t.Prices[fleet.Pair(regions[l.From], regions[l.To])]
	}
	s.Price = &priceState{Between: t.Adjustable, Cents: t.Prices[t.Adjustable], Min: minCents, Max: maxCents}
}

// servePrice changes the adjustable price.
func (t *Tariff) servePrice(w http.ResponseWriter, r *http.Request) {
	cents, err := strconv.Atoi(r.PathValue("cents"))
	if err != nil || cents < minCents || cents > maxCents {
		http.Error(w, fmt.Sprintf("the price must be %d to %d cents", minCents, maxCents), http.StatusBadRequest)
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	changed := maps.Clone(t.Prices)
	changed[t.Adjustable] = cents
	if err := t.Save(changed); err != nil {
		http.Error(w, "the price was not saved: "+err.Error(), http.StatusInternalServerError)
		return
	}
	t.Prices = changed
	w.WriteHeader(http.StatusNoContent)
}
