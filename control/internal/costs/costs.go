// Package costs puts the prices of a fleet file on metered traffic.
package costs

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/ledger"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

// Split says what items are divided by, besides region or link.
type Split struct{ Days, Accounts bool }

type itemKey struct {
	day              int64
	region, from, to string
}

type amount struct {
	bytes int64
	cost  float64
}

// Items returns the cost of each region and link, regions first, and of them all. usage must be divided by region, and
// by day if split is.
func Items(file *fleet.File, usage []ledger.Row, links []ledger.LinkDay, split Split) (items []apitypes.CostItem, total float64) {
	all := make(map[itemKey]map[string]amount) // and by scope
	add := func(key itemKey, scope string, bytes int64, price float64) {
		if bytes == 0 {
			return
		}
		if !split.Days {
			key.day = 0
		}
		if all[key] == nil {
			all[key] = make(map[string]amount)
		}
		had := all[key][scope]
		all[key][scope] = amount{had.bytes + bytes, had.cost + float64(bytes)/fleet.Gigabyte*price}
	}
	for _, r := range usage {
		if r.Kind == "viewer" || r.Kind == "restream" {
			add(itemKey{day: r.Start, region: r.Region}, r.Scope, r.Sent, file.ViewerPrice(r.Region))
		}
	}
	sendsBack := make(map[string]bool) // media, over links that it dials
	for _, r := range file.Regions {
		sendsBack[r.Origin.ID] = file.TwoWay()
	}
	for _, l := range links {
		key := itemKey{day: l.Day, from: l.Node, to: l.Peer}
		add(key, l.Scope, l.Received, file.LinkPrice(l.Peer, l.Node))
		if sendsBack[l.Node] {
			key.from, key.to = l.Peer, l.Node
		}
		add(key, l.Scope, l.Sent, file.LinkPrice(l.Node, l.Peer))
	}
	items = make([]apitypes.CostItem, 0, len(all))
	for key, shares := range all {
		item := itemOf(key, shares, split)
		items, total = append(items, item), total+item.Cost
	}
	slices.SortFunc(items, func(a, b apitypes.CostItem) int {
		return cmp.Or(a.Day.Compare(b.Day), cmp.Compare(a.From, b.From), cmp.Compare(a.To, b.To), cmp.Compare(a.Region, b.Region))
	})
	return items, round(total)
}

func itemOf(key itemKey, shares map[string]amount, split Split) apitypes.CostItem {
	item := apitypes.CostItem{Region: key.region, From: key.from, To: key.to}
	if split.Days {
		item.Day = time.UnixMilli(key.day).UTC()
	}
	for _, a := range shares {
		item.Bytes, item.Cost = item.Bytes+a.bytes, item.Cost+a.cost
	}
	item.Cost = round(item.Cost)
	if split.Accounts {
		for scope, a := range shares {
			item.Accounts = append(item.Accounts, apitypes.CostShare{Scope: scope, Bytes: a.bytes, Cost: round(a.cost), Share: round(float64(a.bytes) / float64(item.Bytes))})
		}
		slices.SortFunc(item.Accounts, func(a, b apitypes.CostShare) int {
			return cmp.Or(cmp.Compare(b.Cost, a.Cost), cmp.Compare(b.Bytes, a.Bytes), cmp.Compare(a.Scope, b.Scope))
		})
	}
	return item
}

// round leaves six decimals, which hides the errors of adding floats.
func round(x float64) float64 { return math.Round(x*1e6) / 1e6 }
