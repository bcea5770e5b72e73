package text

import "strconv"

// Money formats an amount without its currency: with cents, and with more digits where it would else read as nothing.
func Money(amount float64) string {
	switch {
	case amount <= 0 || amount >= 0.1:
		return strconv.FormatFloat(amount, 'f', 2, 64)
	case amount < 0.0001:
		return "< 0.0001"
	}
	return strconv.FormatFloat(amount, 'f', 4, 64)
}

// PartlyPriced is [Money] for the cost of traffic; unpriced says that some of it has no price.
func PartlyPriced(cost float64, unpriced bool) string {
	switch {
	case !unpriced:
		return Money(cost)
	case cost == 0:
		return "no price"
	}
	return "at least " + Money(cost)
}
