package tracker

import (
	"errors"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/fleet"
)

// errNoAccounts means that relays have accounts and the store has none: it is the wrong store, or a new one.
var errNoAccounts = errors.New("the store knows no accounts, but relays do")

// NoteForeign records that an agent has accounts while the store has none.
func (t *Tracker) NoteForeign(now time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.foreign = now
}

// RecordStore takes in the result of a poll of the store, and returns the alert that is due. err is why no seats can be
// given; empty says that the store has no accounts. It has no effect while this instance is cut off.
func (t *Tracker) RecordStore(now time.Time, err error, empty bool) []fleet.Alert {
	t.mu.Lock()
	defer t.mu.Unlock()
	reason, advice := "", ""
	switch {
	case err != nil:
		reason, advice = store.Cause(err), store.Advice(err)
	case empty && t.file != nil && !t.foreign.IsZero() && now.Sub(t.foreign) < t.file.Get().DownAfter:
		reason, advice = errNoAccounts.Error(), "Restore the store from a backup, or start the API on the right one."
		t.store.Restored(now) // the sequence numbers of earlier alerts are unknown
	}
	if t.isolated {
		t.store.Rest(now)
		return nil
	}
	a, due := t.store.Look(now, reason)
	t.trouble = t.store.Trouble(advice)
	if !due {
		return nil
	}
	if t.fleet != nil {
		t.fleet.Noted(a)
	}
	return []fleet.Alert{a}
}

// SetUnconfirmed records since when a restored store waits for confirmation; zero = it does not.
func (t *Tracker) SetUnconfirmed(since time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.unconfirmed = since
}

// unseatedLocked returns why the store seats nobody, for the public; nil = it does. A restore has an alert of its own.
func (t *Tracker) unseatedLocked() *fleet.StoreTrouble {
	if t.trouble != nil || t.unconfirmed.IsZero() {
		return t.trouble
	}
	return &fleet.StoreTrouble{Reason: "the store was restored, and waits for confirmation", Since: t.unconfirmed.UTC()}
}
