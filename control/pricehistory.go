package control

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/costs"
	"github.com/moqmesh/moqmesh/control/internal/ledger"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/fleet"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// pricePeriod is how often the fleet is checked for new prices and relays.
const pricePeriod = time.Second

// followPrices keeps the history of prices up to date until ctx ends. Only the leader does, since instances have different files
// for a while when one is edited.
func (s *Server) followPrices(ctx context.Context) error {
	var saved struct {
		file *fleet.File
		term uint64
	}
	for now := range timing.Ticks(ctx, pricePeriod) {
		file, term := s.tracker.Fleet(), s.store.Term()
		if term == 0 || !s.docs.Up() || file == saved.file && term == saved.term {
			continue
		}
		saving, cancel := context.WithTimeout(ctx, reportTime)
		err := s.costs.savePrices(saving, now, file)
		cancel()
		if err == nil {
			saved.file, saved.term = file, term
		} else if ctx.Err() == nil {
			s.warn(now, "prices", "", "new prices are not saved yet, so traffic still gets the earlier ones", "err", err)
		}
	}
	return context.Cause(ctx)
}

// savePrices adds to the history what is new in a fleet.
func (s costAPI) savePrices(ctx context.Context, now time.Time, file *fleet.File) error {
	h, err := s.history(ctx, now, now)
	if err != nil {
		return err
	}
	diff, replaces, differs := h.Diff(costs.PricesOf(file))
	if !differs {
		return nil
	}
	at := now.UnixMilli()
	if len(h) > 0 { // the clock may have been set back
		at = max(at, h[len(h)-1].At+1)
	}
	var before []costs.Traffic
	if day := ledger.Floor(at, ledger.Day); replaces {
		before, err = s.traffic(ctx, day, day+ledger.Day, false)
		if err != nil {
			return err
		}
	}
	prices, errPrices := json.Marshal(diff)
	traffic, errTraffic := json.Marshal(before)
	if err := errors.Join(errPrices, errTraffic); err != nil {
		return err
	}
	return s.store.Ledger().AddPriceChange(ctx, store.PriceChange{At: at, Prices: string(prices), Traffic: string(traffic)})
}

// history reads the history of prices, as far as the costs of [from, to) need it.
func (s costAPI) history(ctx context.Context, from, to time.Time) (costs.History, error) {
	stored, err := s.store.Ledger().PriceChanges(ctx, from, to)
	h := make(costs.History, len(stored))
	for i, c := range stored {
		h[i].At = c.At
		if err := errors.Join(json.Unmarshal([]byte(c.Prices), &h[i].Prices), json.Unmarshal([]byte(c.Traffic), &h[i].Before)); err != nil {
			return nil, fmt.Errorf("read the change of prices at %d: %w", c.At, err)
		}
	}
	return h, err
}
