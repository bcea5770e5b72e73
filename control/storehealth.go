package control

import (
	"errors"
	"time"

	"github.com/moqmesh/moqmesh/control/fleet"
	"github.com/moqmesh/moqmesh/control/store"
)

// recordStore passes the result of a poll to the board.
func (s *Server) recordStore(now time.Time, err error) {
	if err == nil && s.storeCache.get().empty() && s.board.foreignStore(now) {
		err = errNoAccounts
	}
	s.board.recordStore(now, err)
}

// errNoAccounts means that relays have accounts and the store has none: see [snapshot.foreign].
var errNoAccounts = errors.New("the store knows no accounts, but relays do")

// noteForeign records that an agent has accounts while the store has none.
func (b *board) noteForeign(now time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.foreign = now
}

// foreignStore reports whether that happened recently.
func (b *board) foreignStore(now time.Time) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.file != nil && !b.foreign.IsZero() && now.Sub(b.foreign) < b.file.Get().DownAfter
}

// renumber starts the sequence numbers of store alerts at a time, in seconds, because earlier ones are unknown.
func (b *board) renumber(from time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.store.Restored(from)
}

// recordStore takes in why no seats can be given; nil = the store takes changes. It has no effect while this instance
// is cut off.
func (b *board) recordStore(now time.Time, err error) {
	reason, advice := "", ""
	switch {
	case errors.Is(err, errNoAccounts):
		reason, advice = err.Error(), "Restore the store from a backup, or start the API on the right one."
		b.renumber(now)
	case err != nil:
		reason, advice = store.Cause(err), store.Advice(err)
	}
	b.mu.Lock()
	if b.isolated {
		b.store.Rest(now)
		b.mu.Unlock()
		return
	}
	a, due := b.store.Look(now, reason)
	b.trouble = b.store.Trouble(advice)
	if due && b.fleet != nil {
		b.fleet.Noted(a)
	}
	b.mu.Unlock()
	if due {
		b.alert([]fleet.Alert{a})
	}
}
