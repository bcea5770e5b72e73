package fleet

import (
	"cmp"
	"time"
)

// Quiet is the time after an alert during which further changes of the same node, region or scope are combined into one
// alert. A first loss within that time is reported immediately.
const Quiet = time.Minute

// damper limits the alerts about one node, region or scope while its state flaps.
type damper struct {
	reported NodeStatus // last state reported or held back: Up, Saturated, impaired or Down; "" = Up
	sent     NodeStatus // last state reported in an alert that was sent
	last     time.Time  // when that was sent; zero = never
	down     time.Time  // when a loss was last reported
	held     *Alert     // newest alert held back
	more     int        // number of alerts held back
}

// impaired is a relay that answers but cannot serve. Only alerts use it: losing the relay after that is worth another
// alert, since its viewers are gone, too.
const impaired NodeStatus = "impaired"

// next returns the alert that leads from the last reported state to the current one, and the state it reports; "" =
// none.
func (b *damper) next(is NodeStatus, relay bool) (AlertType, NodeStatus) {
	switch reported := b.state(); {
	case is == reported || is == Unknown || is == impaired && reported == Down:
		return "", reported
	case (is == Down || is == impaired) && relay:
		return RelayDown, is
	case is == Down:
		return RegionDown, Down
	case (reported == Down || reported == impaired) && relay:
		return RelayUp, Up
	case reported == Down:
		return RegionUp, Up
	case is == Saturated:
		return RelaySaturated, Saturated
	}
	return RelayAdmitting, Up
}

func (b *damper) state() NodeStatus { return cmp.Or(b.reported, Up) }

// add takes an alert and reports whether it is sent now.
func (b *damper) add(now time.Time, a Alert) (Alert, bool) {
	b.more++
	b.held = &a
	if !b.free(now, a) {
		return Alert{}, false
	}
	return b.send(now), true
}

// bad reports whether something was lost. Such alerts do not wait behind good news.
func (a Alert) bad() bool {
	return a.Type == RelayDown || a.Type == RegionDown || a.Type == FleetDown || a.Type == PublisherGone
}

// free reports whether an alert is sent immediately.
func (b *damper) free(now time.Time, a Alert) bool {
	urgent := a.bad() && passed(now, b.down)
	return urgent || passed(now, b.last)
}

// flush returns the alert held back, if it is due.
func (b *damper) flush(now time.Time) (Alert, bool) {
	if b.held == nil || !passed(now, b.last) {
		return Alert{}, false
	}
	return b.send(now), true
}

func (b *damper) send(now time.Time) Alert {
	a := *b.held
	if b.more > 1 {
		a.Count = b.more
	}
	if a.bad() {
		b.down = now
	}
	b.last, b.sent, b.held, b.more = now, b.reported, nil, 0
	return a
}

// due returns when flush has something to return; zero = never.
func (b *damper) due() time.Time {
	if b.held == nil {
		return time.Time{}
	}
	return b.last.Add(Quiet)
}

// discard drops the alerts held back, as if nothing had happened.
func (b *damper) discard() {
	b.reported, b.held, b.more = b.sent, nil, 0
}

// recall restores the state from alerts sent before a restart, oldest first.
func (b *damper) recall(a Alert) {
	if b.held != nil && !a.At.Before(b.held.At) { // that one was sent
		b.held, b.more = nil, 0
	}
	if b.free(a.At, a) {
		b.last = a.At
	} else { // it was held back
		b.last = b.last.Add(Quiet)
	}
	switch a.Type {
	case RelayDown, RegionDown, FleetDown:
		b.reported, b.down = Down, a.At
		if a.Type == RelayDown && !a.loss() {
			b.reported = impaired
		}
	case RelaySaturated:
		b.reported = Saturated
	default:
		b.reported = Up
	}
	b.sent = b.reported
}

// passed reports whether Quiet has passed since then, or the clock was set back.
func passed(now, since time.Time) bool { return now.Before(since) || now.Sub(since) >= Quiet }
