package fleet

import (
	"fmt"
	"regexp"
	"strings"
)

const pricesKey = "prices_per_gb"

// currencyForm is the alphabetic code of ISO 4217.
var currencyForm = regexp.MustCompile(`^[A-Za-z]{3}$`)

// prices reads the prices in money, and gives each region its own or the fleet's.
func (p *parser) prices(root fields) {
	if !root.has(pricesKey) {
		return
	}
	f, ok := p.fields(root.values[pricesKey].value, pricesKey, "currency", "viewers", "within_region", "between_regions", "from")
	if !ok {
		return
	}
	p.currency(f)
	usual := p.tariff(f, pricesKey, Tariff{})
	p.file.usualTariff, p.file.tariffs = usual, make(map[string]Tariff)
	for _, r := range p.file.Regions {
		p.file.tariffs[r.ID] = usual
	}
	for _, m := range p.byRegion(f, pricesKey, "from") {
		what := fmt.Sprintf("%s from %.64q", pricesKey, m.key)
		own, _ := p.fields(m.value, what, "viewers", "within_region", "between_regions", "to")
		t := p.tariff(own, what, usual)
		t.To = make(map[string]float64)
		for _, to := range p.byRegion(own, what, "to") {
			if to.key == m.key {
				p.add(to.at, "%s to itself: use within_region", what)
			}
			t.To[to.key] = p.price(to.value, fmt.Sprintf("%s to %.64q", what, to.key))
		}
		p.file.tariffs[m.key] = t
	}
}

func (p *parser) currency(f fields) {
	code := p.text(f, pricesKey, "currency", "")
	switch {
	case !f.has("currency"):
		p.add(f.start, `%s: no currency, such as "USD" or "EUR"`, pricesKey)
	case f.is("currency", isString) && !currencyForm.MatchString(code):
		p.add(f.at("currency"), `%s: currency %.64q is not a code of three letters, such as "USD" or "EUR"`, pricesKey, code)
	}
	p.file.Currency = strings.ToUpper(code)
}

// tariff returns t with the prices that an object gives.
func (p *parser) tariff(f fields, of string, t Tariff) Tariff {
	for key, price := range map[string]**float64{"viewers": &t.Viewers, "within_region": &t.Within, "between_regions": &t.Between} {
		if m, written := f.values[key]; written { // null too, which is refused: an empty cell is no price
			*price = new(p.price(m.value, name(of, key)))
		}
	}
	return t
}

// byRegion reads an object whose keys are regions, each at most once.
func (p *parser) byRegion(f fields, of, key string) (all []member) {
	if !f.has(key) {
		return nil
	}
	what, seen := name(of, key), make(map[string]bool)
	for _, m := range p.object(f.values[key].value, what) {
		p.linked(what, m)
		if seen[m.key] {
			p.add(m.at, "%s: region %.64q twice", what, m.key)
		}
		seen[m.key] = true
		all = append(all, m)
	}
	return all
}

func (p *parser) price(v value, what string) float64 {
	written, ok := v.number()
	price, err := written.Float64()
	if ok && err == nil && price >= 0 && price <= MaxPrice { // NaN fails both comparisons
		return max(price, 0) // not -0
	}
	found := string(v.kind)
	if v.kind == isString || v.kind == isNumber {
		found = fmt.Sprintf("%.32q", v.scalar)
	}
	p.add(v.at, "%s is %s, not a number from 0 to %d without a currency sign, such as 0.02", what, found, int(MaxPrice))
	return 0
}
