// Package treelist is the part of a list of peers that tells one relay its place in the planned trees. The control API
// writes a [List], and the relay turns it into prices with [List.Plan].
package treelist

import (
	"fmt"
	"strings"

	"github.com/moqmesh/moqmesh/internal/route"
)

// MaxBranches limits the branches of a list, and also the paths in all of them together.
const MaxBranches = 16_384

// MaxDetour limits the detour of a branch, so that those of the longest route add up to less than a surcharge, which would
// be read as a full link.
const MaxDetour = route.SurchargeFull / 64

// MaxDocument limits a list of peers with its trees, in bytes.
const MaxDocument = 4 << 20

// List has the branches of one relay.
type List struct {
	Relays   map[string]TreeRelay `json:"relays" doc:"the relays that the branches name"`
	Branches []Branch             `json:"branches"`
}

// TreeRelay identifies another relay. The URL outlasts its restarts, but is of use only to a relay that dials it.
type TreeRelay struct {
	URL string `json:"url"`
	ID  uint64 `json:"id,omitempty" doc:"its hop id; absent = unknown"`
}

// Branch is the place of the relay in the trees of some streams.
type Branch struct {
	Source  string   `json:"source" doc:"the relay at which the streams enter the fleet"`
	Streams []string `json:"streams,omitempty" doc:"paths, each with everything below it; absent = all other streams of that source"`
	Parent  string   `json:"parent" doc:"the relay to pull from"`
	Detour  uint32   `json:"detour" doc:"added to the price of every other link"`
}

// Check returns the first mistake in a list that was received.
func (l *List) Check() error {
	paths := 0
	for i, b := range l.Branches {
		for _, name := range []string{b.Source, b.Parent} {
			if _, ok := l.Relays[name]; !ok {
				return fmt.Errorf("branch %d names %.64q, which is not in relays", i, name)
			}
		}
		if b.Detour > MaxDetour {
			return fmt.Errorf("branch %d has a detour of %d; want at most %d", i, b.Detour, MaxDetour)
		}
		paths += len(b.Streams)
	}
	if max(len(l.Branches), len(l.Relays), paths) > MaxBranches {
		return fmt.Errorf("%d branches, %d relays and %d streams; want at most %d of each", len(l.Branches), len(l.Relays), paths, MaxBranches)
	}
	return nil
}

// Plan returns the list in the form that a routing table takes; nil for a nil list. hopID returns the present hop id of
// a relay, or 0 if that is unknown.
func (l *List) Plan(hopID func(TreeRelay) uint64) route.Plan {
	if l == nil {
		return nil
	}
	ids := make(map[string]uint64, len(l.Relays))
	for name, r := range l.Relays {
		ids[name] = hopID(r)
	}
	trees := make(map[uint64]map[string]route.Branch) // by source and path; "" = all other paths
	for _, b := range l.Branches {
		source := ids[b.Source]
		if trees[source] == nil {
			trees[source] = make(map[string]route.Branch)
		}
		branch := route.Branch{Parent: ids[b.Parent], Detour: b.Detour}
		if len(b.Streams) == 0 {
			trees[source][""] = branch
		}
		for _, path := range b.Streams {
			trees[source][strings.Trim(path, "/")] = branch
		}
	}
	delete(trees, 0)
	return func(name string, source uint64) (route.Branch, bool) { return longestPrefix(trees[source], name) }
}

// longestPrefix returns the branch of a path, or else that of the nearest path above it.
func longestPrefix(branches map[string]route.Branch, path string) (route.Branch, bool) {
	for {
		b, ok := branches[path]
		if ok || path == "" || branches == nil {
			return b, ok
		}
		path = path[:max(strings.LastIndexByte(path, '/'), 0)]
	}
}
