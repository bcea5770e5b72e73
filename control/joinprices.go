package control

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"

	"github.com/moqmesh/moqmesh/control/internal/params"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

var errNoCurrency = problem(http.StatusConflict, `the fleet file has no prices_per_gb. Add at least "prices_per_gb": {"currency": "USD"} to it; `+
	`with moqmesh up, add currency = "USD" under [fleet.prices_per_gb] in up.toml and restart`).as(codeNotConfigured)

// pricedFile returns the fleet file without members, or why the fleet has no prices.
func (s joinAPI) pricedFile() (*fleet.File, error) {
	if s.tracker.File() == nil {
		return nil, errNoFleet
	}
	file := s.tracker.File().Get()
	if file.Currency == "" {
		return nil, errNoCurrency
	}
	return file, nil
}

// checkPriceable refuses to set prices that would have no effect.
func (s joinAPI) checkPriceable(region string) error {
	file, err := s.pricedFile()
	if err != nil {
		return err
	}
	if file.HasRegion(region) {
		return problem(http.StatusConflict, "the region "+region+" is in the fleet file, so its prices are set there, under prices_per_gb.from."+region+
			"; with moqmesh up, that is [fleet.prices_per_gb.from."+region+"] in up.toml")
	}
	return nil
}

type priceList struct{ Body apitypes.PriceList }

func (s joinAPI) listPrices(ctx context.Context, in *params.Paging) (*priceList, error) {
	file, err := s.pricedFile()
	if err != nil {
		return nil, err
	}
	members, err := s.current(ctx)
	if err != nil {
		return nil, err
	}
	stated, err := s.store.Prices(ctx)
	if err != nil {
		return nil, err
	}
	regions, count := slices.Collect(maps.Keys(stated)), make(map[string]int)
	for _, m := range members {
		count[m.Region]++
		if !file.HasRegion(m.Region) {
			regions = append(regions, m.Region)
		}
	}
	slices.Sort(regions)
	regions = slices.Compact(regions)
	in.Limit = cmp.Or(in.Limit, len(regions)) // callers who do not page have always got all, which may be 3,000
	regions, next := params.Page(*in, regions, func(id string) string { return id })
	general := file.GeneralTariff()
	out := apitypes.PriceList{
		Currency: file.Currency, Regions: []apitypes.RegionPrices{}, Next: next,
		General: apitypes.Prices{BetweenRegions: general.Between, Viewers: general.Viewers, WithinRegion: general.Within},
	}
	for _, id := range regions {
		out.Regions = append(out.Regions, apitypes.RegionPrices{Region: id, Prices: stated[id], Members: count[id], InFile: file.HasRegion(id)})
	}
	return &priceList{out}, nil
}

type regionPath struct {
	Region string `path:"region" maxLength:"200"`
}

type setPricesRequest struct {
	Region string `path:"region" maxLength:"200"`
	Body   apitypes.Prices
}

func (s joinAPI) setPrices(ctx context.Context, in *setPricesRequest) (*nothing, error) {
	if in.Body == (apitypes.Prices{}) {
		return nil, problem(http.StatusUnprocessableEntity, "want at least one of between_regions, viewers and within_region")
	}
	if err := s.checkPriceable(in.Region); err != nil {
		return nil, err
	}
	err := s.store.SetPrices(ctx, now(), in.Region, in.Body)
	if errors.Is(err, store.ErrNotFound) {
		return nil, problem(http.StatusNotFound, "no relay has joined this region or is invited to it")
	} else if err != nil {
		return nil, err
	}
	s.docs.RefreshNow(ctx)
	return &nothing{}, nil
}

func (s joinAPI) clearPrices(ctx context.Context, in *regionPath) (*nothing, error) {
	err := s.store.ClearPrices(ctx, now(), in.Region)
	if errors.Is(err, store.ErrNotFound) {
		return nil, problem(http.StatusNotFound, "no prices were set for this region outside the fleet file")
	} else if err != nil {
		return nil, err
	}
	s.docs.RefreshNow(ctx)
	return &nothing{}, nil
}
