package agentdocs

import (
	"cmp"
	"encoding/json"
	"slices"
)

// fairShare returns the entries that fit into room, and of which those of one account fit into share. The next entry is
// always that of the account that has taken least, so none can crowd out others. Those of an account keep their order.
func fairShare[T any](all []T, share, room int, measure func(T) (scope string, size int)) []T {
	type entry struct{ index, size, taken int }
	var entries []entry
	taken := make(map[string]int)
	for i, v := range all {
		if scope, size := measure(v); taken[scope]+size <= share {
			taken[scope] += size
			entries = append(entries, entry{i, size, taken[scope]})
		}
	}
	slices.SortFunc(entries, func(a, b entry) int { return cmp.Or(cmp.Compare(a.taken, b.taken), cmp.Compare(a.index, b.index)) })
	var fit []T
	for _, e := range entries {
		if room -= e.size; room < 0 {
			break
		}
		fit = append(fit, all[e.index])
	}
	return fit
}

// jsonLen returns the length of a text in JSON, where a byte can take six.
func jsonLen(s string) int {
	b, _ := json.Marshal(s) // every string can be encoded
	return len(b)
}
