package web

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
	words "github.com/moqmesh/moqmesh/internal/text"
)

// How much the map shows of the costs.
const (
	costDays   = 7
	costShares = 3
)

// costDesk is implemented by a [Desk] that knows what traffic has cost, by day and account.
type costDesk interface {
	Costs(ctx context.Context, days int) (apitypes.Costs, error)
}

// costTable has a row for each region and link that costs something or has had traffic.
type costTable struct {
	Days  []string // today first
	Rows  []*costRow
	Total costRow
	Err   error // why the days are missing
}

type dayCost struct {
	cost     float64
	unpriced bool
}

func (d *dayCost) add(item apitypes.CostItem) {
	d.cost, d.unpriced = d.cost+item.Cost, d.unpriced || item.UnpricedBytes > 0
}

type costRow struct {
	Name   string
	now    *fleet.Cost
	days   [costDays]dayCost
	shares []apitypes.CostShare // of today
}

func costTableOf(v fleet.Overview, past apitypes.Costs, err error) *costTable {
	t := &costTable{Err: err, Total: costRow{Name: "All", now: new(v.CostPerHour())}}
	today := v.At.UTC().Truncate(24 * time.Hour)
	for i := range costDays {
		t.Days = append(t.Days, today.AddDate(0, 0, -i).Format("2 Jan"))
	}
	rows := make(map[string]*costRow)
	row := func(region, from, to string) *costRow {
		name := "Viewers in " + cmp.Or(region, "an unknown region")
		if from != "" {
			name = to + " → " + from
		}
		if rows[name] == nil {
			rows[name] = &costRow{Name: name}
			t.Rows = append(t.Rows, rows[name])
		}
		return rows[name]
	}
	for _, r := range v.Regions {
		row(r.ID, "", "").now = new(r.PerHour())
	}
	for _, l := range v.PaidLinks() {
		row("", l.From, l.To).now = new(l.PerHour())
	}
	for _, item := range past.Items {
		age := int(today.Sub(item.Day) / (24 * time.Hour))
		if age < 0 || age >= costDays {
			continue
		}
		r := row(item.Region, item.From, item.To)
		r.days[age].add(item)
		t.Total.days[age].add(item)
		if age == 0 {
			r.shares = item.Accounts
		}
	}
	return t
}

// All returns the rows and their total.
func (t *costTable) All() []*costRow { return append(slices.Clip(t.Rows), &t.Total) }

// Now is the cost of an hour at the present rate.
func (r costRow) Now() string {
	if r.now == nil {
		return unknown
	}
	return r.now.String()
}

// Day is the cost of the day that was so many days ago.
func (r costRow) Day(age int) string {
	d := r.days[age]
	return words.PartlyPriced(d.cost, d.unpriced)
}

// costShare is an account's part of a row.
type costShare struct{ Account, Percent string }

// Shares names the accounts that cost most today.
func (r costRow) Shares() (all []costShare) {
	for _, s := range r.shares {
		if s.Scope != "" && len(all) < costShares {
			all = append(all, costShare{words.Printable(cmp.Or(s.Name, s.Scope)), percent(&s.Share)})
		}
	}
	return all
}
