package store

import (
	"cmp"
	"context"
	"slices"

	"github.com/moqmesh/moqmesh/archive/internal/chunk"
)

// Readable is a group that can be read from its start.
type Readable struct {
	Group
	Empty bool // it has ended without a frame, so it has no timestamp
}

// Around returns the readable groups that are nearest to a number, in ascending order: up to limit below it, and as many from it on.
func (t *Track) Around(ctx context.Context, number uint64, limit int) (below, above []Readable, err error) {
	if below, err = t.nearest(ctx, number, limit, true); err != nil {
		return nil, nil, err
	}
	slices.Reverse(below)
	above, err = t.nearest(ctx, number, limit, false)
	return below, above, err
}

// nearest returns one side of Around, the nearest group first. It reads only the pages that can have one of them.
func (t *Track) nearest(ctx context.Context, number uint64, limit int, below bool) (found []Readable, err error) {
	onSide := func(group uint64) bool { return group < number == below }
	distance := func(group uint64) uint64 { return max(group, number) - min(group, number) }
	wanted := func(d uint64) bool { return len(found) < limit || d < distance(found[limit-1].Number) }
	type candidate struct {
		*page
		distance uint64 // that its groups have at least
	}
	var pages []candidate
	t.mu.Lock()
	for _, p := range t.state.Pages {
		if p.firstReadable() < p.Chunks && (onSide(p.MinGroup) || onSide(p.MaxGroup)) {
			pages = append(pages, candidate{p, distance(min(max(number, p.MinGroup), p.MaxGroup))})
		}
	}
	t.mu.Unlock()
	slices.SortFunc(pages, func(a, b candidate) int { return cmp.Compare(a.distance, b.distance) })
	for _, p := range pages {
		if !wanted(p.distance) {
			break
		}
		err := t.withChunks(ctx, p.page, func(chunks []chunk.Summary) {
			inOrder := slices.All(chunks[p.firstReadable():])
			if below { // so that most groups are too far by the time that they are looked at
				inOrder = slices.Backward(chunks[p.firstReadable():])
			}
			for _, c := range inOrder {
				for _, s := range c.Spans {
					if s.First > 0 || !onSide(s.Group) || !wanted(distance(s.Group)) {
						continue
					}
					i, known := slices.BinarySearchFunc(found, distance(s.Group), func(g Readable, d uint64) int {
						return cmp.Compare(distance(g.Number), d)
					})
					if !known {
						found = slices.Insert(found, i, Readable{Group{s.Group, s.Timestamp, s.Arrival}, s.Frames == 0})
						found = found[:min(len(found), limit)]
					}
				}
			}
		})
		if err != nil {
			return nil, err
		}
	}
	return found, nil
}

// MayHaveLost returns a function that reports whether the track's gaps touch a range of groups, or are no longer known there.
func (t *Track) MayHaveLost() func(first, last uint64) bool {
	gaps := t.Gaps()
	return func(first, last uint64) bool {
		i, _ := slices.BinarySearchFunc(gaps, first, func(g Gap, n uint64) int { return cmp.Compare(g.To, n) })
		return i < len(gaps) && gaps[i].From <= last || i == 0 && len(gaps) >= maxGaps
	}
}
