package fleet

import (
	"cmp"
	"strings"
	"testing"
)

func withPrices(prices string) string {
	return `{"home": "a", "regions": [
{"id": "a", "origin": {"id": "ao", "url": "https://ao/"}, "edges": [{"id": "ae", "url": "https://ae/"}]},
{"id": "b", "origin": {"id": "bo", "url": "https://bo/"}, "edges": [{"id": "be", "url": "https://be/"}]},
{"id": "c", "origin": {"id": "co", "url": "https://co/"}, "edges": [{"id": "ce", "url": "https://ce/"}]}], "prices_per_gb":
` + prices + "}"
}

// The sender's region decides, and its most specific price wins.
func TestPrices(t *testing.T) {
	f, err := Parse([]byte(withPrices(`{"currency": "eur", "viewers": 0.08, "within_region": "0.01", "between_regions": 0.02,
		"from": {"b": {"viewers": 0, "between_regions": 0.09, "to": {"c": 0.05}}, "c": {"within_region": 0}}}`)))
	if err != nil {
		t.Fatal(err)
	}
	none := -1.0
	for link, want := range map[string]float64{
		"ao ae": 0.01, "ao bo": 0.02, "ao be": 0.02, "bo ao": 0.09, "bo co": 0.05, "co bo": 0.02, "bo be": 0.01, "co ce": 0, "ao x": none, "x ao": none,
	} {
		sender, receiver, _ := strings.Cut(link, " ")
		if got := *cmp.Or(f.LinkPrice(sender, receiver), &none); got != want {
			t.Errorf("from %s to %s: %v, want %v", sender, receiver, got, want)
		}
	}
	for region, want := range map[string]float64{"a": 0.08, "b": 0, "c": 0.08, "x": none} {
		if got := *cmp.Or(f.ViewerPrice(region), &none); got != want {
			t.Errorf("viewers of %s: %v, want %v", region, got, want)
		}
	}
	if f.Currency != "EUR" {
		t.Errorf("currency %q", f.Currency)
	}
	if f, err = Parse([]byte(withPrices("null"))); err != nil || f.Currency != "" || f.LinkPrice("ao", "bo") != nil || f.RegionOf("be") != "b" {
		t.Errorf("without prices: %+v, %v", f, err)
	}
}

func TestPricesRefused(t *testing.T) {
	const number = ", not a number from 0 to 1000000000 without a currency sign, such as 0.02"
	for prices, want := range map[string]string{
		`0.02`:              `prices_per_gb is a number, not an object (line 5, column 1)`,
		`{"viewers": 1}`:    `no currency, such as "USD" or "EUR" (line 5, column 1)`,
		`{"currency": "$"}`: `currency "$" is not a code of three letters`,
		`{"currency": "USD", "viewers": "$0.08"}`:                 `prices_per_gb: viewers is "$0.08"` + number + ` (line 5, column 32)`,
		`{"currency": "USD", "viewers": null}`:                    `viewers is null` + number,
		`{"currency": "USD", "from": {"a": {"viewers": null}}}`:   `from "a": viewers is null` + number,
		`{"currency": "USD", "from": {"a": {"to": {"b": null}}}}`: `from "a" to "b" is null` + number,
		`{"currency": "USD", "from": {"a": null}}`:                `from "a" is null, not an object`,
		`{"currency": "USD", "viewers": -1}`:                      `viewers is "-1"` + number,
		`{"currency": "USD", "viewers": "NaN"}`:                   `viewers is "NaN"` + number,
		`{"currency": "USD", "viewers": 1e999}`:                   `viewers is "1e999"` + number,
		`{"currency": "USD", "viewers": {"a": 1}}`:                `viewers is an object` + number,
		`{"currency": "USD", "links": 1}`:                         `unknown key "links" in prices_per_gb, which has currency, viewers,`,
		`{"currency": "USD", "from": {"x": {}}}`:                  `prices_per_gb: from: "x" is not a region`,
		`{"currency": "USD", "from": {"a": {}, "a": {}}}`:         `region "a" twice`,
		`{"currency": "USD", "from": {"a": {"to": {"a": 1}}}}`:    `from "a" to itself: use within_region`,
		`{"currency": "USD", "from": {"a": {"to": {"b": "x"}}}}`:  `from "a" to "b" is "x"` + number,
	} {
		if _, err := Parse([]byte(withPrices(prices))); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%s: %v, want only %s", prices, err, want)
		}
	}
}
