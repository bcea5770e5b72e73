package moqlite

import (
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire/lite07"
)

// askedRanges turns the demand for a track into the ranges of our subscription on moq-lite-07. There are at most two: one for
// readers who join live, and one from the lowest group that a reader has named. Neither is narrowed when readers leave, since the
// publisher would pass over the groups in between.
type askedRanges struct {
	live, named *askedRange // nil until one is needed
	next        uint64      // range id
}

type askedRange struct {
	lite07.Range
	id       uint64
	newest   bool // it has joined at the newest group
	answered bool
}

// edit returns the update for a demand. from is where the publisher has started, if it has. The result has no effect if nothing
// has changed. A join at the newest group takes two updates, the second of which raises its age.
func (a *askedRanges) edit(d moq.Demand, from moq.Limit) (m lite07.SubscribeUpdate) {
	wanted := lite07.Range{Priority: d.Priority}
	if d.End.Set {
		wanted.End = lite07.Anchor{Kind: lite07.AtTime, At: d.End.V}
	}
	a.editLive(&m, d, wanted, from)
	a.editNamed(&m, d, wanted)
	return m
}

func (a *askedRanges) editLive(m *lite07.SubscribeUpdate, d moq.Demand, wanted lite07.Range, from moq.Limit) {
	old, newest := a.live, d.Start.NoEarlier || d.MaxAge == 0
	wanted.Start = lite07.Anchor{Kind: lite07.Live, MaxAge: d.MaxAge}
	switch widens := d.Start.Kind != moq.StartAt && (old == nil || old.newest && !newest); {
	case widens && newest:
		wanted.Start.MaxAge = 0
	case widens:
	case old == nil:
		return
	case old.End == wanted.End:
		old.retune(m, d)
		return
	case from.Set:
		wanted.Start.Kind, wanted.Start.At, newest = lite07.Joined, from.V, old.newest
	default:
		wanted.Start, newest = old.Start, old.newest
	}
	a.live = a.replace(m, old, wanted)
	a.live.newest = newest
}

func (a *askedRanges) editNamed(m *lite07.SubscribeUpdate, d moq.Demand, wanted lite07.Range) {
	old, named := a.named, d.Named
	wanted.Start = lite07.Anchor{Kind: lite07.Joined, At: named.V, MaxAge: d.MaxAge}
	if d.Start.Kind == moq.StartAt {
		named.Set, wanted.Start.At, wanted.Start.Frame = true, d.Start.Group, d.Start.Frame
	}
	switch widens := named.Set && (old == nil || wanted.Start.At < old.Start.At); {
	case widens:
	case old == nil:
		return
	case old.End == wanted.End:
		old.retune(m, d)
		return
	default:
		wanted.Start.At, wanted.Start.Frame = old.Start.At, old.Start.Frame
	}
	a.named = a.replace(m, old, wanted)
}

// replace adds a range in place of another, which can be nil.
func (a *askedRanges) replace(m *lite07.SubscribeUpdate, old *askedRange, wanted lite07.Range) *askedRange {
	if old != nil {
		m.Remove = append(m.Remove, old.id)
	}
	m.Add = append(m.Add, wanted)
	a.next++
	return &askedRange{Range: wanted, id: a.next - 1}
}

func (r *askedRange) retune(m *lite07.SubscribeUpdate, d moq.Demand) {
	if r.Priority != d.Priority || r.Start.MaxAge != d.MaxAge {
		r.Priority, r.Start.MaxAge = d.Priority, d.MaxAge
		m.Retune = append(m.Retune, lite07.Retune{Range: r.id, Priority: d.Priority, MaxAge: d.MaxAge})
	}
}

// answer notes that a range has its SUBSCRIBE_START, and returns false if it has been removed since.
func (a *askedRanges) answer(id uint64) (listed bool) {
	for _, r := range [...]*askedRange{a.live, a.named} {
		if r != nil && r.id == id {
			r.answered, listed = true, true
		}
	}
	return listed
}

// awaited reports whether a range has not been answered.
func (a *askedRanges) awaited() bool {
	return a.live != nil && !a.live.answered || a.named != nil && !a.named.answered
}
