package route

import (
	"slices"
	"time"
)

const (
	avoidShortest = 30 * time.Second
	avoidLongest  = time.Hour
	// maxSilences is how many neighbours are remembered for a name; the oldest is dropped.
	maxSilences = 16
)

// failure is how a neighbour has failed to deliver a name.
type failure uint8

const (
	unanswered failure = iota
	tooSlow
	slowSource // of no neighbour: all routes were too slow
)

// silence is a neighbour that has failed to deliver the name. For a while its route is used only if
// there is no other. Then it is tried again, and avoided for twice as long if it fails again.
type silence struct {
	source neighbour
	how    failure
	span   time.Duration
	until  instant
	over   bool // its route is used again; until is when the silence is forgotten
}

// Unanswered reports that a peer does not answer requests for a name that it announces. This does
// not extend the time of one that is already avoided, and does not count while the route is down.
func (t *Table) Unanswered(now time.Time, p Peer, name string) []Change {
	at := t.epoch.at(now)
	e := t.names[name]
	if e == nil {
		return nil
	}
	r := e.from(p)
	if r == nil || r.link.gone || p.IsLocal() || e.avoided(r, unanswered) || r.trouble() == troubleDown {
		return nil
	}
	e.avoid(r.neighbour(), unanswered, at)
	return t.review(nil, e, at, true)
}

// TooSlow reports that the serving route of a name delivers more slowly than the frames play. It
// has no effect unless there is a healthy route to the same publisher. If the others have been just as slow, the fault
// lies with the publisher: they are used again, and such reports are ignored for a while.
func (t *Table) TooSlow(now time.Time, name string) []Change {
	at := t.epoch.at(now)
	e := t.names[name]
	if e == nil {
		return nil
	}
	current := e.current()
	excused := slices.ContainsFunc(e.silences, func(d silence) bool { return !d.over && d.how == slowSource })
	switch {
	case current == nil, excused, e.avoided(current, tooSlow):
		return nil
	case e.best(func(r *received) bool {
		return r.joins(current) && r.presence == there && r.trouble() <= current.trouble()
	}) != nil:
		e.avoid(current.neighbour(), tooSlow, at)
	case e.best(func(r *received) bool { return r.joins(current) && e.avoided(r, tooSlow) }) != nil:
		e.silences = slices.DeleteFunc(e.silences, func(d silence) bool { return d.how == tooSlow })
		e.avoid(neighbour{}, slowSource, at)
	default:
		return nil
	}
	return t.review(nil, e, at, true)
}

// FailedTryout reports that a peer's link became suspect as soon as it carried a name again, which has since left it. A link
// recovers once it is idle, so its route is avoided like one that is too slow.
func (t *Table) FailedTryout(now time.Time, p Peer, name string) []Change {
	e := t.names[name]
	if e == nil {
		return nil
	}
	r := e.from(p)
	if r == nil || r == e.current() || e.avoided(r, tooSlow) {
		return nil
	}
	at := t.epoch.at(now)
	e.avoid(r.neighbour(), tooSlow, at)
	return t.review(nil, e, at, true)
}

// Answered undoes Unanswered.
func (t *Table) Answered(now time.Time, p Peer, name string) []Change {
	at := t.epoch.at(now)
	e := t.names[name]
	if e == nil || len(e.silences) == 0 {
		return nil
	}
	r := e.from(p)
	if r == nil {
		return nil
	}
	silent := e.avoided(r, unanswered)
	e.silences = slices.DeleteFunc(e.silences, func(d silence) bool { return d.source == r.neighbour() && d.how == unanswered })
	return t.review(nil, e, at, silent)
}

// avoid starts or renews a silence.
func (e *entry) avoid(n neighbour, how failure, now instant) {
	span := avoidShortest
	if i := slices.IndexFunc(e.silences, func(d silence) bool { return d.source == n && d.how == how }); i >= 0 {
		span = min(2*e.silences[i].span, avoidLongest)
		e.silences = slices.Delete(e.silences, i, i+1)
	}
	if len(e.silences) == maxSilences {
		e.silences = slices.Delete(e.silences, 0, 1)
	}
	e.silences = append(e.silences, silence{source: n, how: how, span: span, until: now.add(span)})
}

// avoided reports whether a route's neighbour is avoided for a failure.
func (e *entry) avoided(r *received, how failure) bool {
	return len(e.silences) > 0 && slices.ContainsFunc(e.silences, func(d silence) bool { return !d.over && d.how == how && d.source == r.neighbour() })
}

// retrySilent allows routes whose time is over, and returns whether there were any. Silences are
// remembered for the same time again.
func (e *entry) retrySilent(now instant) (any bool) {
	for i := len(e.silences) - 1; i >= 0; i-- {
		d := &e.silences[i]
		switch {
		case !d.until.past(now):
		case d.over:
			e.silences = slices.Delete(e.silences, i, i+1)
		default:
			d.over, d.until, any = true, now.add(d.span), true
		}
	}
	return any
}
