package fleet

// MaxPrice is the highest price of a gigabyte. It keeps sums of money finite, and leaves room for currencies with small units.
const MaxPrice = 1e9

// StatedPrices are what a region that is not in the file pays for each gigabyte that it sends. The zero value states none,
// so that the general prices of the file apply.
type StatedPrices struct{ viewers, within, between statedPrice }

type statedPrice struct {
	value  float64
	stated bool
}

// NewStatedPrices returns the prices to viewers, within the region and to other regions. Those that are nil are not stated.
func NewStatedPrices(viewers, within, between *float64) StatedPrices {
	state := func(price *float64) statedPrice {
		if price == nil {
			return statedPrice{}
		}
		return statedPrice{*price, true}
	}
	return StatedPrices{state(viewers), state(within), state(between)}
}

// over returns a tariff in which the stated prices replace the general ones.
func (p StatedPrices) over(general Tariff) Tariff {
	return Tariff{Viewers: p.viewers.or(general.Viewers), Within: p.within.or(general.Within), Between: p.between.or(general.Between)}
}

func (p statedPrice) or(general *float64) *float64 {
	if p.stated {
		return &p.value
	}
	return general
}

// GeneralTariff returns that of a region that has no prices of its own. The caller must not change it.
func (f *File) GeneralTariff() Tariff { return f.usualTariff }
