package agentdocs

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
)

// fairShare returns the entries that fit into room, and of which those of one account fit into share. The next entry is
// always that of the account that has taken least, so none can crowd out others. Of each it returns the first ones.
func fairShare[T any](all []T, share, room int, scopeOf func(T) string, sizeOf func(T) int) []T {
	type entry struct{ index, size, taken int }
	var entries []entry
	taken := make(map[string]int)
	for i, v := range all {
		scope := scopeOf(v)
		if taken[scope] > share {
			continue
		}
		size := sizeOf(v)
		if taken[scope] += size; taken[scope] <= share {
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
	if !strings.ContainsFunc(s, func(r rune) bool { return r < ' ' || r > '~' || strings.ContainsRune(`"\<>&`, r) }) {
		return len(s) + len(`""`)
	}
	b, _ := json.Marshal(s) // every string can be encoded
	return len(b)
}
