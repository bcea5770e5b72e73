package control

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/costs"
	"github.com/moqmesh/moqmesh/control/internal/ledger"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/control/internal/tracker"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// maxCostRows limits the sums that are read for the costs of regions, and likewise of links.
const maxCostRows = 500_000

var errNoPrices = problem(http.StatusNotFound, "the fleet file has no prices_per_gb").as(codeNotConfigured)

// costAPI has the handler for the costs of traffic.
type costAPI struct {
	store   *store.Store
	tracker *tracker.Tracker
}

type costsRequest struct {
	From string `query:"from" doc:"the first day (UTC), such as 2026-12-01, or a month; default: 30 days before to"`
	To   string `query:"to" doc:"the day after the last; default: the days up to today"`
	By   string `query:"by" doc:"day, account, or both with a comma"`
}

type costsDocument struct{ Body apitypes.Costs }

func (s costAPI) costs(ctx context.Context, in *costsRequest) (*costsDocument, error) {
	from, to, err := parsePeriod(in.From, in.To, now())
	if err != nil {
		return nil, problem(http.StatusBadRequest, err.Error())
	}
	var split costs.Split
	for by := range strings.SplitSeq(in.By, ",") {
		switch by = strings.TrimSpace(by); {
		case by == "day":
			split.Days = true
		case by == "account":
			split.Accounts = true
		case in.By != "":
			return nil, problem(http.StatusBadRequest, fmt.Sprintf("query.by: found %q, want day, account, or both with a comma", in.By))
		}
	}
	v, err := s.readCosts(ctx, from, to, split)
	if errors.Is(err, store.ErrTooMany) {
		err = problem(http.StatusBadRequest, fmt.Sprintf("more than %d rows: ask for a shorter time", maxCostRows))
	}
	return &costsDocument{v}, err
}

// readCosts returns the costs of the days that [from, to) touches.
func (s costAPI) readCosts(ctx context.Context, from, to time.Time, split costs.Split) (v apitypes.Costs, err error) {
	if s.tracker.File() == nil {
		return v, errNoFleet
	}
	const day = 24 * time.Hour
	v = apitypes.Costs{From: from.UTC().Truncate(day), To: to.UTC().Add(day - 1).Truncate(day)}
	h, err := s.history(ctx, v.From, v.To)
	if err != nil {
		return v, err
	}
	h = append(h, costs.Change{At: math.MaxInt64, Prices: costs.PricesOf(s.tracker.Fleet())}) // for what is not saved yet
	v.Currency = h.Currency(v.To.UnixMilli())
	if v.Currency == "" {
		return v, errNoPrices
	}
	var traffic []costs.Traffic
	for bounds := h.Bounds(v.From.UnixMilli(), v.To.UnixMilli()); len(bounds) > 1; bounds = bounds[1:] {
		part, err := s.traffic(ctx, bounds[0], bounds[1], split.Days)
		if err != nil {
			return v, err
		}
		traffic = append(traffic, part...)
		if len(traffic) > 2*maxCostRows {
			return v, store.ErrTooMany
		}
	}
	v.Items, v.Cost = costs.Items(h, traffic, v.Currency, split)
	for _, item := range v.Items {
		v.UnpricedBytes += item.UnpricedBytes
	}
	return v, s.nameShares(ctx, v.Items)
}

// traffic returns that of the days in [from, to), which are Unix times in milliseconds. Without byDay, all that regions have sent
// to viewers counts for the first day.
func (s costAPI) traffic(ctx context.Context, from, to int64, byDay bool) ([]costs.Traffic, error) {
	q := ledger.Query{All: true, From: time.UnixMilli(from), To: time.UnixMilli(to), Regions: true}
	if byDay {
		q.Period = ledger.Day
	}
	usage, err := s.store.Ledger().Report(ctx, now(), q, maxCostRows)
	if err != nil {
		return nil, err
	}
	for i := range usage.Rows {
		usage.Rows[i].Start = max(usage.Rows[i].Start, from)
	}
	links, err := s.store.Ledger().Links(ctx, q.From, q.To, maxCostRows)
	return costs.TrafficOf(usage.Rows, links), err
}

func (s costAPI) nameShares(ctx context.Context, items []apitypes.CostItem) error {
	var scopes []string
	seen := make(map[string]bool)
	for _, item := range items {
		for _, a := range item.Accounts {
			if !seen[a.Scope] {
				seen[a.Scope], scopes = true, append(scopes, a.Scope)
			}
		}
	}
	names, err := s.store.Ledger().Names(ctx, scopes)
	for _, item := range items {
		for i, a := range item.Accounts {
			item.Accounts[i].Name = names[a.Scope]
		}
	}
	return err
}

// recentCosts are those that the map shows, read at most once in recentCostsAge: the page updates itself every few
// seconds.
type recentCosts struct {
	mu    sync.Mutex // guards the following fields; held while reading
	read  time.Time
	costs apitypes.Costs
	err   error
}

const recentCostsAge = 30 * time.Second

// Costs returns those of today and the days before it, by day and account.
func (d desk) Costs(ctx context.Context, days int) (apitypes.Costs, error) {
	c := d.recentCosts
	c.mu.Lock()
	defer c.mu.Unlock()
	if at := time.Now(); at.Sub(c.read) >= recentCostsAge {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), storeTime) // others get the result, too
		defer cancel()
		c.read = at
		from := at.UTC().AddDate(0, 0, 1-days)
		c.costs, c.err = d.costs.readCosts(ctx, from, at, costs.Split{Days: true, Accounts: true})
		if c.err != nil {
			c.err = d.explain(c.err)
		}
	}
	return c.costs, c.err
}
