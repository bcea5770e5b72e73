package moqlite

import (
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// A relay's first viewer of a track gets the publisher's start. The publisher sends its oldest groups last, and they can expire
// before that: on 06 in silence, on 07 as a span that does not say which of its numbers are groups. A viewer on 06 waits for
// them until they are named in SUBSCRIBE_DROP. It counts what is named, so no number is named twice.

// promise is what a viewer has heard of the numbers from its start to its lowest group.
type promise struct {
	start   uint64 // as in SUBSCRIBE_START
	told    spans  // numbers that have been named or have a stream, until it is settled
	settled bool   // all have been named or sent
	dropped spans  // those that have been given up
}

// note records numbers that the viewer hears of.
func (p *promise) note(first, last uint64) {
	if p.settled {
		return
	}
	p.told.add(first, last)
	if gap, ok := p.told.surplusGap(); ok {
		p.told.add(gap.First, gap.Last)
	}
}

// drop queues a SUBSCRIBE_DROP for the numbers of m that have not been given up.
func (v *served) drop(m lite.SubscribeDrop) {
	p := &v.promise
	p.note(m.First, m.Last)
	if p.dropped.search(m.First) == len(p.dropped) {
		v.answers = m.Append(v.answers, v.s.v)
		return
	}
	for _, rest := range p.dropped.gaps(m.First, m.Last) {
		v.answers = lite.SubscribeDrop{First: rest.First, Last: rest.Last, Code: m.Code}.Append(v.answers, v.s.v)
	}
}

// owed returns the numbers from the start to below a group that the viewer waits for. Without any, the promise is settled.
func (v *served) owed(below uint64) (gaps []moq.GroupRange) {
	p := &v.promise
	if !p.settled && p.start < below && v.WantsReports() && !v.s.takesSkips() {
		gaps = p.told.gaps(p.start, below-1)
	}
	if len(gaps) == 0 {
		p.told, p.settled = nil, true
	}
	return gaps
}

// Owes implements [egress.Promiser].
func (v *served) Owes(below uint64) bool { return len(v.owed(below)) > 0 }

// GiveUp implements [egress.Promiser].
func (v *served) GiveUp(below uint64) {
	gaps := v.owed(below)
	for _, gap := range gaps {
		v.answers = lite.SubscribeDrop{First: gap.First, Last: gap.Last, Code: uint64(core.StreamExpired)}.Append(v.answers, v.s.v)
	}
	v.promise = promise{settled: true, dropped: gaps}
}
