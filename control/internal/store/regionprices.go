package store

import (
	"context"
	"database/sql"
	"strconv"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// maxPricedRegions leaves room for a region of each member and of each ticket.
const maxPricedRegions = maxMembers + maxTickets

// Prices returns the stated prices by region. They outlast the members of a region.
func (s Members) Prices(ctx context.Context) (map[string]apitypes.Prices, error) {
	all, err := list(ctx, s.db.read, func(scan func(...any) error) (r apitypes.RegionPrices, err error) {
		err = scan(&r.Region, &r.Prices.BetweenRegions, &r.Prices.Viewers, &r.Prices.WithinRegion)
		return r, err
	}, `SELECT region, between_regions, viewers, within_region FROM region_prices`)
	byRegion := make(map[string]apitypes.Prices, len(all))
	for _, r := range all {
		byRegion[r.Region] = r.Prices
	}
	return byRegion, explain("read prices", err)
}

// SetPrices changes those prices of a region that are stated. It returns ErrNotFound for a region that has no member, no
// valid ticket and no prices, since its name is probably mistyped.
func (s Members) SetPrices(ctx context.Context, now time.Time, region string, prices apitypes.Prices) error {
	return s.db.change(ctx, "set prices", func(tx *sql.Tx) error {
		if err := bump(ctx, tx, scopeRevision, now); err != nil { // first, because it locks the row
			return err
		}
		var known bool
		err := tx.QueryRowContext(ctx, `SELECT EXISTS (SELECT 1 FROM members WHERE region = $1 AND removed_ms IS NULL)
			OR EXISTS (SELECT 1 FROM join_tickets WHERE region = $1 AND expires_ms > $2)
			OR EXISTS (SELECT 1 FROM region_prices WHERE region = $1)`, region, toMs(now)).Scan(&known)
		if err != nil {
			return err
		}
		if !known {
			return ErrNotFound
		}
		return savePrices(ctx, tx, region, prices)
	})
}

// savePrices needs a transaction that has bumped scopeRevision.
func savePrices(ctx context.Context, tx *sql.Tx, region string, prices apitypes.Prices) error {
	if err := room(ctx, tx, maxPricedRegions, `SELECT COUNT(*) FROM region_prices WHERE region <> $1`, region); err != nil {
		return err
	}
	_, err := tx.ExecContext(ctx, `INSERT INTO region_prices (region, between_regions, viewers, within_region) VALUES ($1, $2, $3, $4)
		ON CONFLICT (region) DO UPDATE SET
			between_regions = COALESCE(excluded.between_regions, region_prices.between_regions),
			viewers = COALESCE(excluded.viewers, region_prices.viewers),
			within_region = COALESCE(excluded.within_region, region_prices.within_region)`,
		region, priceText(prices.BetweenRegions), priceText(prices.Viewers), priceText(prices.WithinRegion))
	return err
}

func priceText(price *float64) sql.NullString {
	if price == nil {
		return sql.NullString{}
	}
	return sql.NullString{String: strconv.FormatFloat(max(*price, 0), 'g', -1, 64), Valid: true} // max turns -0 into 0
}

// ClearPrices forgets the prices of a region. It returns ErrNotFound if there are none.
func (s Members) ClearPrices(ctx context.Context, now time.Time, region string) error {
	return s.db.change(ctx, "clear prices", func(tx *sql.Tx) error {
		if err := bump(ctx, tx, scopeRevision, now); err != nil {
			return err
		}
		return changed(tx.ExecContext(ctx, `DELETE FROM region_prices WHERE region = $1`, region))
	})
}
