package rights

import (
	"maps"
	"slices"

	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/token"
)

// Effect is what a new scope file does to a credential.
type Effect int

// The effects.
const (
	Unaffected Effect = iota
	Widened           // it may reach more, and has lost nothing
	Moved             // it may have lost something
)

// Changes compares two scope files for many credentials. Only one goroutine may use it.
type Changes struct {
	before, after *token.ScopeFile
	boundaries    map[string]bool // whether they have moved, by account
	shows         map[string]bool // whether they differ, by stream
}

// Compare returns the changes from one file to another. Either may be nil.
func Compare(before, after *token.ScopeFile) *Changes {
	return &Changes{before: before, after: after, boundaries: make(map[string]bool), shows: make(map[string]bool)}
}

// For returns the effect on a credential.
func (ch *Changes) For(c Credential) Effect {
	if _, known := ch.boundaries[c.Account]; !known {
		ch.boundaries[c.Account] = !sameBoundaries(ch.before, ch.after, c.Account)
	}
	if ch.boundaries[c.Account] {
		return Moved
	}
	stream, had, has := tokenid.Stream(c.ID), c.facts(ch.before), c.facts(ch.after)
	if _, known := ch.shows[stream]; !known {
		ch.shows[stream] = !sameShows(had, has)
	}
	if !ch.shows[stream] {
		return Unaffected
	}
	for _, recording := range slices.AppendSeq(slices.Clone(had.Named[tokenid.Show(c.ID)]), maps.Keys(had.Aired)) {
		if c.rewinds(had, recording) && !c.rewinds(has, recording) {
			return Moved
		}
	}
	return Widened
}

func sameShows(a, b token.Stream) bool {
	return a.Rewind == b.Rewind && a.AllNamed == b.AllNamed && maps.Equal(a.Aired, b.Aired) && maps.EqualFunc(a.Named, b.Named, slices.Equal)
}
