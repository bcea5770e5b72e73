package agentdocs

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/token"
)

// maxFactBytes limits the facts about streams in the scope file, in bytes of JSON. Beyond it, the tickets of the accounts with the
// most lose their oldest shows.
const maxFactBytes = 2 << 20

// fact is one thing that the scope file says about a stream.
type fact struct {
	scope, stream string
	age           int64 // the lowest is kept first
	size          int   // in bytes of JSON
	apply         func(*token.Stream)
}

// streamFacts returns the facts for the scope file, by scope and stream; all = none was left out. closed are the tokens that the
// file names.
func streamFacts(v store.Shared, streams *streamDocs, closed []store.Closed, allClosed bool) (facts map[string]map[string]token.Stream, all bool) {
	wanted := slices.Concat(closingFacts(v.Closed, closed, allClosed, streams), settingFacts(streams.streams(), v.OneViewerSeats), showFacts(v.Aired))
	slices.SortStableFunc(wanted, func(a, b fact) int { return cmp.Compare(a.age, b.age) })
	fitting := fairShare(wanted, maxFactBytes, maxFactBytes, func(f fact) string { return f.scope }, func(f fact) int { return f.size + jsonLen(f.stream) })
	facts = make(map[string]map[string]token.Stream)
	for _, f := range fitting {
		if facts[f.scope] == nil {
			facts[f.scope] = make(map[string]token.Stream)
		}
		s := facts[f.scope][f.stream]
		f.apply(&s)
		facts[f.scope][f.stream] = s
	}
	return facts, len(fitting) == len(wanted)
}

// closingFacts returns those that stand in for the closed tokens that are not named, and for those that a restore has lost track of.
func closingFacts(closed, named []store.Closed, all bool, streams *streamDocs) (facts []fact) {
	var listed map[string]bool // nil = all are
	if !all {
		listed = make(map[string]bool, len(named))
		for _, c := range named {
			listed[c.ID] = true
		}
	}
	standIns := make(map[[2]string]token.Stream) // by scope and stream
	for _, c := range closed {
		if (all || listed[c.ID]) && !strings.Contains(c.ID, store.UnknownTokens) {
			continue
		}
		key := [2]string{c.Scope, tokenid.Stream(c.ID)}
		i, exists := streams.index().byID[key[1]]
		if c.Issued.IsZero() && exists && streams.streams()[i].Public {
			continue
		}
		s := standIns[key]
		switch from := max(c.Since.Unix(), 0); {
		case c.Issued.IsZero():
			s.ClosedToAnonymous = true
		case s.ClosedUntil == 0:
			s.ClosedFrom, s.ClosedUntil = from, c.Issued.Unix()
		default:
			s.ClosedFrom, s.ClosedUntil = min(s.ClosedFrom, from), max(s.ClosedUntil, c.Issued.Unix())
		}
		standIns[key] = s
	}
	for key, standIn := range standIns {
		facts = append(facts, fact{key[0], key[1], math.MinInt64, len(`:{"closed_from":1800000000,"closed_until":1800000000,"closed_to_anonymous":true},`), func(s *token.Stream) {
			s.ClosedFrom, s.ClosedUntil, s.ClosedToAnonymous = standIn.ClosedFrom, standIn.ClosedUntil, standIn.ClosedToAnonymous
		}})
	}
	return facts
}

// settingFacts returns those that follow from the settings of streams. oneViewer has the accounts for which that is said once.
func settingFacts(streams []store.Route, oneViewer map[string]bool) (facts []fact) {
	for _, r := range streams {
		if r.OneViewer && !oneViewer[r.Scope] { // new tokens have a mark that says the same
			facts = append(facts, fact{r.Scope, r.Stream, 0, len(`:{"one_viewer":true},`), func(s *token.Stream) { s.OneViewer = true }})
		}
	}
	return facts
}

// showFacts returns which recordings tickets reach.
func showFacts(parts []store.Aired) (facts []fact) {
	const live = math.MaxInt64
	showOf := func(p store.Aired) string { return cmp.Or(p.Show, p.Recording) }
	showEnds, runEnds := make(map[string]int64), make(map[string]int64)
	for _, p := range parts {
		showEnds[showOf(p)] = max(showEnds[showOf(p)], p.Last.UnixMilli(), 1)
		if p.Live {
			showEnds[showOf(p)] = live
		}
	}
	for _, p := range parts { // a run that returned during a later show opens only to those who reach both
		runEnds[p.Recording] = min(cmp.Or(runEnds[p.Recording], live), showEnds[showOf(p)])
	}
	for _, p := range slices.SortedFunc(slices.Values(parts), func(a, b store.Aired) int { return cmp.Compare(a.Recording, b.Recording) }) {
		end := runEnds[p.Recording]
		size := len(`:{"rewind":true,"aired":{:1800000000000},"named":{:[]}},`) + 2*jsonLen(p.Recording) + jsonLen(p.Show)
		facts = append(facts, fact{p.Scope, p.Stream, -end, size, func(s *token.Stream) {
			s.Rewind = p.Rewind
			if p.Show == tokenid.AllShows {
				s.AllNamed = true
				return
			}
			if s.Aired == nil {
				s.Aired, s.Named = make(map[string]int64), make(map[string][]string)
			}
			s.Aired[p.Recording] = end
			if end == live {
				s.Aired[p.Recording] = 0
			}
			if p.Named && !slices.Contains(s.Named[p.Show], p.Recording) {
				s.Named[p.Show] = append(s.Named[p.Show], p.Recording)
			}
		}})
	}
	return facts
}
