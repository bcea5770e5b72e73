package fleet

import "github.com/moqmesh/moqmesh/internal/text"

// Gigabyte is the number of bytes that prices in money are for.
const Gigabyte = 1e9

// Tariff is what a region pays for each gigabyte that it sends. A price that is nil is not stated. The control API stores
// tariffs in their JSON form.
type Tariff struct {
	Viewers *float64           `json:"viewers,omitempty"`
	Within  *float64           `json:"within_region,omitempty"`
	Between *float64           `json:"between_regions,omitempty"`
	To      map[string]float64 `json:"to,omitempty"` // by region, in place of Between
}

// Link returns the price of what the region with this tariff, from, sends to a relay in a region; nil = there is none.
func (t Tariff) Link(from, to string) *float64 {
	price, named := t.To[to]
	switch {
	case to == "":
		return nil
	case from == to:
		return t.Within
	case named:
		return &price
	}
	return t.Between
}

// Tariff returns that of a region, which is empty if the file lacks the region or has no prices. The caller must not change it.
func (f *File) Tariff(region string) Tariff { return f.tariffs[region] }

// RegionOf returns the id of the region that a node is in; "" = the file has no such node.
func (f *File) RegionOf(node string) string { return f.regionOf[node] }

// LinkPrice returns the price, in [File.Currency], of a gigabyte that one node sends to another. It is nil if the file
// does not say, or lacks one of the nodes. Note that in a [Link] the sender is To.
func (f *File) LinkPrice(sender, receiver string) *float64 {
	return f.RegionPrice(f.RegionOf(sender), f.RegionOf(receiver))
}

// RegionPrice is LinkPrice for the ids of regions.
func (f *File) RegionPrice(from, to string) *float64 { return f.tariffs[from].Link(from, to) }

// ViewerPrice returns the price, in [File.Currency], of a gigabyte that the relays of a region send to viewers. It is nil
// if the file does not say, or lacks the region.
func (f *File) ViewerPrice(region string) *float64 { return f.tariffs[region].Viewers }

// Cost is what traffic costs for some time. Traffic without a price is not free: it is counted beside the amount.
type Cost struct {
	Amount       float64
	UnpricedMbps float64
}

// CostOf returns what a rate costs in so many hours, at the price of a gigabyte; nil = there is none.
func CostOf(mbps, hours float64, price *float64) Cost {
	if price == nil {
		return Cost{UnpricedMbps: mbps}
	}
	return Cost{Amount: mbps * hours * gigabytesAnHour * *price}
}

// Plus returns the sum of two costs.
func (c Cost) Plus(other Cost) Cost {
	return Cost{c.Amount + other.Amount, c.UnpricedMbps + other.UnpricedMbps}
}

// String returns the amount without its currency, and says if traffic is missing from it.
func (c Cost) String() string { return text.PartlyPriced(c.Amount, c.UnpricedMbps > 0) }

// In is like String, with a unit such as "USD an hour".
func (c Cost) In(unit string) string {
	if c.UnpricedMbps > 0 && c.Amount == 0 {
		return c.String()
	}
	return c.String() + " " + unit
}
