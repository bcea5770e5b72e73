package fleet

import (
	"cmp"
	"slices"
	"time"
)

// StoreTrouble means that the control API's store takes no changes, or is not the store that the relays know: no new
// viewers get a seat.
type StoreTrouble struct {
	Reason string    `json:"reason"`
	Advice string    `json:"advice,omitempty"` // what to do
	Since  time.Time `json:"since"`
}

// headline returns that as a sentence.
func (t StoreTrouble) headline() string { return "Nobody new is seated: " + t.Reason }

// StoreGrace is how long the store must fail, or work again, before an alert.
const StoreGrace = 10 * time.Second

// StoreWatch turns the state of the API's store into alerts, at most one within [Quiet]. It is not safe for concurrent
// use.
type StoreWatch struct {
	reason string    // why no seats are given; "" = they are
	since  time.Time // start of that state; zero = not known yet
	sent   time.Time // last alert; zero = none
	last   Alert     // newest alert that was delivered

	restored time.Time // as in State
}

// Restored is [State.Restored]. A store that the relays do not know counts as restored just now.
func (w *StoreWatch) Restored(at time.Time) { w.restored = later(w.restored, at) }

// Look takes in why the store gives no seats, "" = it does, and returns an alert if one is due.
func (w *StoreWatch) Look(now time.Time, reason string) (a Alert, due bool) {
	if w.since.IsZero() || (reason == "") != (w.reason == "") {
		w.since = now
	}
	w.reason = reason
	is := StoreUp
	if reason != "" {
		is = StoreDown
	}
	known := cmp.Or(w.last.Type, StoreUp)
	if is == known || now.Sub(w.since) < StoreGrace || !w.sent.IsZero() && !passed(now, w.sent) {
		return a, false
	}
	a = Alert{Type: is, At: clock(now), Reason: reason}
	if w.last.Type != "" {
		a.Seq = w.last.Seq + 1
	}
	if !w.restored.IsZero() {
		a.Seq = max(a.Seq, uint64(w.restored.Unix()))
	}
	w.last, w.sent = a, now
	return a, true
}

// Rest says that the store cannot be observed now; earlier observations no longer count.
func (w *StoreWatch) Rest(now time.Time) { w.since = now }

// MarkDelivered records alerts sent by other instances, or before a restart.
func (w *StoreWatch) MarkDelivered(all []Alert) {
	for _, a := range all {
		if a.ofStore() && a.after(w.last) {
			w.last = a
		}
	}
}

// Trouble returns the current problem; nil = none.
func (w *StoreWatch) Trouble(advice string) *StoreTrouble {
	if w.reason == "" {
		return nil
	}
	return &StoreTrouble{Reason: w.reason, Advice: advice, Since: clock(w.since)}
}

func (a Alert) ofStore() bool { return a.Type == StoreDown || a.Type == StoreUp }

// Noted adds an alert that is not about a part of the fleet.
func (s *State) Noted(a Alert) { s.alerts = shorten(slices.Insert(s.alerts, 0, a)) }
