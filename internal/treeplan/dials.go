package treeplan

import (
	"cmp"
	"slices"
	"time"
)

const (
	// linkLinger is how long a link stays after the last tree has left it. Relays learn of a plan at different times, and
	// closing a link that one of them still pulls over would lose frames.
	linkLinger = 2 * time.Minute
	// downLinger takes its place for a link that is down. Dialling that one shows when it works again, without moving a stream.
	downLinger = time.Hour
)

// dials has the time at which a tree last used each link.
type dials map[Dial]time.Time

// update returns the links of a plan: those that its trees use, and those of the plan before it that linger. A link
// is dialled by the first region that pulls over it, which then knows its parent by URL.
func (d *dials) update(now time.Time, p *Plan, before []Dial, n Network) (links []Dial) {
	used, index := usedArcs(p), indexOf(p.Regions)
	lastUsed := make(dials, len(before))
	for _, l := range before {
		last, linger := cmp.Or((*d)[l], now), linkLinger
		from, hasFrom := index[l.From]
		if to, hasTo := index[l.To]; hasFrom && hasTo {
			if used[from][to] || used[to][from] {
				last = now
			}
			if n.Links[to][from].Down {
				linger = downLinger
			}
			used[from][to], used[to][from] = false, false
		}
		lastUsed[l] = last
		if now.Sub(last) < linger {
			links = append(links, l)
		}
	}
	for sender, row := range used {
		for receiver := range row {
			if !row[receiver] {
				continue
			}
			used[receiver][sender] = false
			l := Dial{From: p.Regions[receiver], To: p.Regions[sender]}
			if n.Regions[sender].Joined && !n.Regions[receiver].Joined {
				l.From, l.To = l.To, l.From
			}
			lastUsed[l], links = now, append(links, l)
		}
	}
	*d = lastUsed
	slices.SortFunc(links, compareDials)
	return links
}

func compareDials(a, b Dial) int { return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.To, b.To)) }

// usedArcs reports by sender and receiver whether any tree has that link.
func usedArcs(p *Plan) [][]bool {
	used := make([][]bool, len(p.Regions))
	for i := range used {
		used[i] = make([]bool, len(p.Regions))
	}
	for _, trees := range []map[string]PlannedTree{p.Defaults, p.Streams} {
		for _, t := range trees {
			for at, parent := range t.Parents {
				if parent != none {
					used[parent][at] = true
				}
			}
		}
	}
	return used
}

// Dials reports whether the plan has one region dial another.
func (p *Plan) Dials(from, to string) bool {
	_, found := slices.BinarySearchFunc(p.Links, Dial{from, to}, compareDials)
	return found
}
