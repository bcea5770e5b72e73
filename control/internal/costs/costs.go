// Package costs puts prices on metered traffic: those of the time when it was sent.
//
// The ledger has traffic by the day. A [History] has the prices, and with each change of one, the traffic of that day until then.
// So booking traffic needs no prices, and traffic that is reported late gets those of the end of its day.
package costs

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/ledger"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

// Flow is an account's traffic from a region to viewers, or over a link.
type Flow struct {
	Scope  string `json:"scope,omitempty"`
	Region string `json:"region,omitempty"`
	Node   string `json:"node,omitempty"` // the relay that dials the link; "" = it is no link
	Peer   string `json:"peer,omitempty"`
}

// Traffic is the bytes of a flow in a day, or in several days that have the same prices. It is stored as JSON.
type Traffic struct {
	Day int64 `json:"-"` // the start of the first, in Unix milliseconds
	Flow
	Sent     int64 `json:"sent,omitempty"`
	Received int64 `json:"received,omitempty"` // by the relay that dials
}

// TrafficOf returns the part of the ledger that costs money. usage has to be divided by region.
func TrafficOf(usage []ledger.Row, links []ledger.LinkDay) (all []Traffic) {
	for _, r := range usage {
		if r.Sent > 0 && (r.Kind == "viewer" || r.Kind == "restream" || r.Kind == ledger.Internal) {
			all = append(all, Traffic{Day: r.Start, Flow: Flow{Scope: r.Scope, Region: r.Region}, Sent: r.Sent})
		}
	}
	for _, l := range links {
		all = append(all, Traffic{l.Day, Flow{Scope: l.Scope, Node: l.Node, Peer: l.Peer}, l.Sent, l.Received})
	}
	return all
}

// sums adds up traffic by flow.
func sums(all []Traffic) map[Flow]ledger.Counts {
	byFlow := make(map[Flow]ledger.Counts)
	for _, t := range all {
		byFlow[t.Flow] = byFlow[t.Flow].Plus(ledger.Counts{Sent: t.Sent, Received: t.Received})
	}
	return byFlow
}

// Split says what items are divided by, besides region or link.
type Split struct{ Days, Accounts bool }

type itemKey struct {
	day              int64
	region, from, to string
}

type amount struct {
	bytes    int64
	unpriced int64 // of bytes
	cost     float64
}

// bill collects the amounts of items, and of the accounts in them.
type bill struct {
	split    Split
	currency string
	prices   Prices // of the traffic that is added next
	amounts  map[itemKey]map[string]amount
}

// addDay adds the traffic of a day, in which the prices change as given.
func (b *bill) addDay(day int64, traffic []Traffic, changes History) {
	whole, done := sums(traffic), make(map[Flow]ledger.Counts)
	addUntil := func(reached map[Flow]ledger.Counts) {
		for f, n := range reached {
			from := done[f]
			to := ledger.Counts{Sent: max(from.Sent, min(n.Sent, whole[f].Sent)), Received: max(from.Received, min(n.Received, whole[f].Received))}
			b.addFlow(day, f, to.Sent-from.Sent, to.Received-from.Received)
			done[f] = to
		}
	}
	for _, c := range changes {
		addUntil(sums(c.Before))
		b.prices.apply(c.Prices)
	}
	addUntil(whole)
}

func (b *bill) addFlow(day int64, f Flow, sent, received int64) {
	if !b.split.Days {
		day = 0
	}
	if f.Node == "" {
		b.add(itemKey{day: day, region: f.Region}, f.Scope, sent, b.tariff(f.Region).Viewers)
		return
	}
	node, peer := b.prices.Relays[f.Node], b.prices.Relays[f.Peer]
	key := itemKey{day: day, from: f.Node, to: f.Peer}
	b.add(key, f.Scope, received, b.tariff(peer.Region).Link(peer.Region, node.Region))
	if node.SendsBack {
		key.from, key.to = f.Peer, f.Node
	}
	b.add(key, f.Scope, sent, b.tariff(node.Region).Link(node.Region, peer.Region))
}

// tariff returns that of a region, which is empty if it is in another currency.
func (b *bill) tariff(region string) fleet.Tariff {
	if t := b.prices.Regions[region]; t.Currency == b.currency {
		return t.Tariff
	}
	return fleet.Tariff{}
}

// add adds bytes at the price of a gigabyte; nil = there is none.
func (b *bill) add(key itemKey, scope string, bytes int64, price *float64) {
	if bytes == 0 {
		return
	}
	if b.amounts[key] == nil {
		b.amounts[key] = make(map[string]amount)
	}
	a := b.amounts[key][scope]
	a.bytes += bytes
	if price == nil {
		a.unpriced += bytes
	} else {
		a.cost += float64(bytes) / fleet.Gigabyte * *price
	}
	b.amounts[key][scope] = a
}

// Items returns the cost of each region and link, regions first, and of them all. Traffic has to be divided at [History.Bounds],
// and by day if split is.
func Items(h History, traffic []Traffic, currency string, split Split) (items []apitypes.CostItem, total float64) {
	b := bill{split: split, currency: currency, prices: h.first(), amounts: make(map[itemKey]map[string]amount)}
	byDay := make(map[int64][]Traffic)
	for _, t := range traffic {
		byDay[t.Day] = append(byDay[t.Day], t)
	}
	for _, day := range slices.Sorted(maps.Keys(byDay)) {
		for ; len(h) > 0 && h[0].At < day; h = h[1:] {
			b.prices.apply(h[0].Prices)
		}
		n := 0
		for n < len(h) && h[n].At < day+ledger.Day {
			n++
		}
		b.addDay(day, byDay[day], h[:n])
		h = h[n:]
	}
	items = make([]apitypes.CostItem, 0, len(b.amounts))
	for key, shares := range b.amounts {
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
		item.Bytes, item.UnpricedBytes, item.Cost = item.Bytes+a.bytes, item.UnpricedBytes+a.unpriced, item.Cost+a.cost
	}
	item.Cost = round(item.Cost)
	if split.Accounts {
		for scope, a := range shares {
			item.Accounts = append(item.Accounts, apitypes.CostShare{
				Scope: scope, Bytes: a.bytes, UnpricedBytes: a.unpriced, Cost: round(a.cost), Share: round(float64(a.bytes) / float64(item.Bytes)),
			})
		}
		slices.SortFunc(item.Accounts, func(a, b apitypes.CostShare) int {
			return cmp.Or(cmp.Compare(b.Cost, a.Cost), cmp.Compare(b.Bytes, a.Bytes), cmp.Compare(a.Scope, b.Scope))
		})
	}
	return item
}

// round leaves six decimals, which hides the errors of adding floats.
func round(x float64) float64 { return math.Round(x*1e6) / 1e6 }
