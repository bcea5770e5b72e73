package agentdocs

import (
	"slices"

	"github.com/moqmesh/moqmesh/control/internal/store"
)

// maxRestrictionBytes limits the lists of public recordings in the scope file, in bytes of JSON. Beyond it, the anonymous viewers
// of the accounts with the most lose the oldest recordings.
const maxRestrictionBytes = 1 << 20

// publicRecordings returns the lists for the scope file, by scope and stream; all = nothing was left out.
func publicRecordings(restrictions []store.Restriction) (lists map[string]map[string][]string, all bool) {
	type entry struct {
		scope, stream string
		recording     string // "" = the stream itself
		age           int    // 0 for the stream, then 1 for its newest recording
	}
	var entries []entry
	lists = make(map[string]map[string][]string)
	for _, r := range restrictions {
		lists[r.Scope] = make(map[string][]string)
		entries = append(entries, entry{scope: r.Scope, stream: r.Stream})
		for i, id := range r.Recordings {
			entries = append(entries, entry{r.Scope, r.Stream, id, i + 1})
		}
	}
	slices.SortStableFunc(entries, func(a, b entry) int { return a.age - b.age })
	fitting := fairShare(entries, maxRestrictionBytes, maxRestrictionBytes, func(e entry) string { return e.scope }, func(e entry) int {
		if e.recording == "" {
			return jsonLen(e.stream) + len(":[],")
		}
		return jsonLen(e.recording) + len(",")
	})
	for _, e := range fitting {
		if e.recording == "" {
			lists[e.scope][e.stream] = []string{}
		} else {
			lists[e.scope][e.stream] = append(lists[e.scope][e.stream], e.recording)
		}
	}
	for _, r := range restrictions {
		ids, listed := lists[r.Scope][r.Stream]
		slices.Sort(ids)
		if !listed {
			lists[r.Scope][""] = []string{}
		}
	}
	return lists, len(fitting) == len(entries)
}
