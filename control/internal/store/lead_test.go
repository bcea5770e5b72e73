package store

import (
	"context"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testpostgres"
)

// TestLease: the lead ends with the lease, and comes back only with an answer. While the database
// refuses the leader stays, and after a lease without an answer everybody leads.
func TestLease(t *testing.T) {
	var l lead
	at := func(s int) time.Time { return noon.Add(time.Duration(s) * time.Second) }
	const nothing, yes, no, down, refused = 0, 1, 2, 3, 4
	for _, step := range []struct {
		at, answer int
		term       uint64 // 0 = it does not lead
	}{
		{0, nothing, 0},
		{1, yes, 1},
		{10, nothing, 1},
		{11, nothing, 0}, // frozen: nobody asked
		{60, down, 0},    // its connection has died meanwhile
		{61, no, 0},      // another took over
		{62, down, 0},
		{70, down, 0}, // the other may still lead
		{72, down, 2},
		{74, down, 2},
		{120, nothing, 0}, // frozen again
		{121, yes, 3},
		{122, down, 3}, // one failure changes nothing
		{123, yes, 3},
		{125, refused, 3},
		{133, refused, 3}, // the alert about the store is due now, so the leader stays
		{135, refused, 3},
		{137, no, 0},
		{139, yes, 4},
		{143, down, 4},
		{149, down, 0}, // it may be cut off, and another may lead
		{151, refused, 0},
	} {
		now := at(step.at)
		if step.answer != nothing {
			l.take(now, now, step.answer == yes, map[int]error{down: context.DeadlineExceeded, refused: syscall.ECONNREFUSED}[step.answer])
		}
		term := l.term
		if !l.leads(now) {
			term = 0
		}
		if term != step.term {
			t.Errorf("at %d s: term %d, want %d", step.at, term, step.term)
		}
	}
}

// testLead: one of two instances leads. The other does when it goes, and when it is frozen: its
// connections live on then.
func testLead(t *testing.T, server *testpostgres.Server) {
	at := server.Database()
	a, b := open(t, at), open(t, at)
	ask := func(wantA, wantB bool) {
		t.Helper()
		a.askLead(t.Context(), "a")
		b.askLead(t.Context(), "b")
		if a.Leads() != wantA || b.Leads() != wantB {
			t.Errorf("leading: %v and %v, want %v and %v", a.Leads(), b.Leads(), wantA, wantB)
		}
	}
	ask(true, false)
	ask(true, false)
	a.leave(t.Context(), "a")
	b.askLead(t.Context(), "b")
	ask(false, true)
	_, err := b.write.Exec(`UPDATE notes SET at_ms = at_ms - $1`, lease.Milliseconds()) // b is frozen
	must(t, err)
	ask(true, false)
	a.Yield()
	a.askLead(t.Context(), "a")
	ask(false, true)
	b.leave(t.Context(), "b")
	a.lead.yielded = a.lead.yielded.Add(-lease)
	ask(true, false)
	server.Kill()
	ask(true, false)
	if err := a.Ping(t.Context()); !Unreachable(err) {
		t.Errorf("Ping of a database that is down = %v, which does not count as unreachable", err)
	}
	server.Run()
	ask(true, false)
}

// testFrozen: an instance that is frozen within a transaction holds nobody up for good.
func testFrozen(t *testing.T, at string) {
	a, b := open(t, at), open(t, at)
	addStream(t, a, nil, nil)
	tx, err := a.write.BeginTx(t.Context(), nil)
	must(t, err)
	defer tx.Rollback()
	must(t, lockStream(t.Context(), tx, "st_a"))
	must(t, b.RemoveStream(t.Context(), noon, "tn_a", "st_a"))
}
