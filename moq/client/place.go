package client

import (
	"hash/crc32"
	"maps"
	"time"

	"github.com/moqmesh/moqmesh/moq"
)

// maxRemembered bounds the groups of a place.
const maxRemembered = 4096

// place is how far a reader has got in a track, across subscriptions.
type place struct {
	groups map[uint64]progress // those that were handed on lately
	past   history             // all that were handed on
	sweep  int                 // number of groups at which old ones are forgotten
	newest uint64              // the highest of them
	at     time.Time           // of the last frame
	lost   bool                // the numbers may be those of another publisher
	same   bool                // the publisher is known, and has not changed since the last frame
	stuck  time.Duration       // how long subscriptions at this place have brought nothing

	// earlier is the place with the publisher earlierOf, until another one has delivered a frame; nil: none.
	earlier   *place
	earlierOf uint64
}

// progress is what was handed on of a group.
type progress struct {
	first, last mark
	next        int // index of the frame that follows
	at          time.Time
}

// mark recognises a frame. Another publisher uses the same numbers for other groups.
type mark struct {
	timestamp uint64
	checksum  uint32
}

// verdict is what a frame is to a place.
type verdict uint8

const (
	fresh    verdict = iota
	repeated         // it was handed on before
	foreign          // another frame was handed on under its numbers
)

// start is where the next subscription begins. first is the answer before any frame. A group is asked for from its
// beginning, since that shows whether it is the same.
func (p *place) start(first moq.Start, unordered bool) moq.Start {
	switch {
	case p.lost:
		return moq.Start{NoEarlier: true}
	case len(p.groups) == 0:
		return first
	}
	return moq.Start{Kind: moq.StartAt, Group: p.resumeAt(unordered)}
}

// resumeAt returns the lowest group that the reader may need more of.
func (p *place) resumeAt(unordered bool) uint64 {
	from := p.newest
	if unordered { // earlier groups may be incomplete
		p.forget(p.at)
		for group := range p.groups {
			from = min(from, group)
		}
	}
	return from
}

// lose is called when the track may have other numbers from now on. The last group is still recognised, as a publisher
// without a hop id of its own gets a new one with each session.
func (p *place) lose() {
	p.doubt()
	p.same = false
	maps.DeleteFunc(p.groups, func(group uint64, _ progress) bool { return group != p.newest })
}

// changePublisher is called when the track comes from another one. If the first returns before that has delivered
// anything, the reader continues where it was.
func (p *place) changePublisher(from, to uint64) {
	if p.earlier != nil && p.earlierOf == to {
		*p = *p.earlier
		return
	}
	if p.earlier == nil {
		p.earlier, p.earlierOf = new(*p), from
		p.groups = maps.Clone(p.groups)
	}
	p.lose()
}

// doubt is like lose, but all recent groups are still recognised.
func (p *place) doubt() { p.lost, p.stuck = true, 0 }

// judge compares a frame with what was handed on.
func (p *place) judge(f Frame) verdict {
	g, known := p.groups[f.Group]
	switch {
	case !known || f.Index >= g.next:
		return fresh
	case f.Index > 0 || p.same && f.Timestamp != g.first.timestamp && g.precedesLast(f):
		return repeated
	}
	// Up to moq-lite-04 a timestamp is the time of arrival, so it counts only where the publisher is in doubt.
	if m := markOf(f); m.checksum != g.first.checksum || p.lost && m.timestamp != g.first.timestamp {
		return foreign
	}
	return repeated
}

// precedesLast reports whether f comes before the last frame that was handed on, whatever its index. A relay that merges
// objects into frames leaves out those that are late, so the next relay can have more.
func (g progress) precedesLast(f Frame) bool {
	return f.Timestamp < g.last.timestamp && markOf(f).checksum != g.last.checksum
}

// pass records a frame that has arrived, and that is not foreign unless the place is lost.
func (p *place) pass(now time.Time, f Frame, v verdict) {
	if p.groups == nil || p.lost && v != repeated && (!p.same || f.Group <= p.newest) {
		*p = place{groups: make(map[uint64]progress)}
	}
	p.lost, p.stuck, p.earlier = false, 0, nil
	g := p.groups[f.Group]
	if v == repeated {
		if f.Index == g.next-1 && g.precedesLast(f) {
			g.next++
			p.groups[f.Group] = g
		}
		return
	}
	if g.last = markOf(f); f.Index == 0 {
		g.first = g.last
		p.past.add(landmark{group: f.Group, mark: g.first})
	}
	g.next, g.at = f.Index+1, now
	p.groups[f.Group], p.newest, p.at = g, max(p.newest, f.Group), now
	if len(p.groups) > p.sweep {
		p.forget(now)
	}
}

// forget drops the groups that nothing can have overtaken any more. Those above a recent one stay, since an unordered
// reader that resumes gets them again.
func (p *place) forget(now time.Time) {
	lowest := p.newest
	for group, g := range p.groups {
		if now.Sub(g.at) <= reorderWait && p.newest-group < maxRemembered/2 {
			lowest = min(lowest, group)
		}
	}
	maps.DeleteFunc(p.groups, func(group uint64, _ progress) bool { return group < lowest })
	p.sweep = max(2*len(p.groups), 16)
}

func markOf(f Frame) mark { return mark{f.Timestamp, crc32.ChecksumIEEE(f.Payload)} }
