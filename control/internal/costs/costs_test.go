package costs

import (
	"fmt"
	"testing"

	"github.com/moqmesh/moqmesh/control/internal/ledger"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

// What a near origin sends home is an item of its own. An edge sends only acknowledgements, which stay with its link.
func TestDirectionsOfLinks(t *testing.T) {
	links := []ledger.LinkDay{{Node: "west", Peer: "home", Received: 10, Sent: 700}, {Node: "edge", Peer: "west", Received: 50, Sent: 1}}
	for near, want := range map[bool]string{false: "west>edge 51, home>west 710, ", true: "west>edge 51, west>home 700, home>west 10, "} {
		file := &fleet.File{NearOrigins: near, Regions: []fleet.Region{{ID: "w", Origin: fleet.Node{ID: "west"}}}}
		items, _ := Items(History{{Prices: PricesOf(file)}}, TrafficOf(nil, links), "EUR", Split{})
		got := ""
		for _, item := range items {
			got += fmt.Sprintf("%s>%s %d, ", item.To, item.From, item.Bytes)
		}
		if got != want {
			t.Errorf("near origins %v: %s want %s", near, got, want)
		}
	}
}

func TestTrafficKeepsThePriceOfItsTime(t *testing.T) {
	const day, gb = ledger.Day, 1e9
	at := func(currency string, price float64) Prices {
		return Prices{Currency: currency, Regions: map[string]Tariff{"eu": {currency, fleet.Tariff{Viewers: &price}}}}
	}
	sent := func(day, bytes int64) Traffic { return Traffic{Day: day, Flow: Flow{Region: "eu"}, Sent: bytes} }
	h := History{
		{At: day + 1, Prices: at("EUR", 1)},
		{At: 2*day + 1, Prices: at("EUR", 10), Before: []Traffic{sent(0, gb), sent(0, gb)}},
		{At: 2*day + 2, Prices: at("EUR", 100), Before: []Traffic{sent(0, 5*gb)}},
		{At: 4 * day, Prices: at("USD", 7)},
	}
	traffic := []Traffic{sent(0, gb), sent(2*day, 9*gb), sent(3*day, gb), sent(4*day, gb)}
	for currency, want := range map[string]string{"EUR": "1+0 432+0 100+0 0+1 ", "USD": "0+1 0+9 0+1 7+0 "} {
		items, _ := Items(h, traffic, currency, Split{Days: true})
		got := ""
		for _, item := range items {
			got += fmt.Sprint(item.Cost, "+", item.UnpricedBytes/gb, " ")
		}
		if got != want {
			t.Errorf("each day's cost in %s and gigabytes without a price: %s want %s", currency, got, want)
		}
	}
	if got := h.Currency(0) + h.Currency(4*day) + h.Currency(5*day); got != "EUREURUSD" {
		t.Errorf("the currencies of reports are %s", got)
	}
	if _, _, differs := h.Diff(at("USD", 7)); differs {
		t.Error("the last prices differ from themselves")
	}
}
