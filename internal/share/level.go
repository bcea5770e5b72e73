package share

import "slices"

// Level returns the most that each holder can keep so that all amounts fit into a total, by max-min fairness. If they fit as
// they are, it is the total.
func Level(amounts []int64, total int64) int64 {
	left := total
	for i, amount := range slices.Sorted(slices.Values(amounts)) {
		if level := left / int64(len(amounts)-i); amount > level {
			return level
		}
		left -= amount
	}
	return total
}
