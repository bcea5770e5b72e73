package store

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/moqmesh/moqmesh/control/internal/ledger"
)

// Ledger is the part of a store that has usage by the hour. It is for the control API.
type Ledger struct{ db *database }

// Ledger returns the store's ledger.
func (s *Store) Ledger() Ledger { return Ledger{s.database} }

// counting says how a record counts, as SQL for the column counted. With 0 it waits for Settle.
type counting string

const (
	countedInSums counting = `1`
	countedWhole  counting = `NULL` // all of it, at its end
)

// Names of rows in the table revisions, whose values are times.
const (
	// forgottenUntil is the end of the newest record or checkpoint that was deleted. Of a report that is no newer, nobody
	// knows whether it has been counted.
	forgottenUntil = "usage forgotten until"
	// hoursFrom is the day before which hours have been rolled up.
	hoursFrom = "usage hours from"
	// foldedUntil is the hour from which on usage is not in the sums of days yet.
	foldedUntil = "usage folded until"
)

// change runs do in a transaction that no other change of the ledger runs beside.
func (l Ledger) change(ctx context.Context, what string, do func(tx *sql.Tx) error) error {
	return l.db.change(ctx, what, func(tx *sql.Tx) error {
		if l.db.postgres { // this mode conflicts with itself and with writes, but not with reads
			if _, err := tx.ExecContext(ctx, `LOCK TABLE usage_checkpoints IN SHARE ROW EXCLUSIVE MODE`); err != nil {
				return err
			}
		}
		return do(tx)
	})
}

// Book counts what reports add to what is known, and stores the records of sessions that have ended.
func (l Ledger) Book(ctx context.Context, sessions []ledger.Session) (outcome ledger.Outcome, err error) {
	err = l.change(ctx, "add usage", func(tx *sql.Tx) error {
		b, err := l.begin(ctx, tx, sessions)
		if err != nil {
			return err
		}
		if err := b.findEnded(ctx, tx, sessions); err != nil {
			return err
		}
		records := make(map[counting][][]any)
		for _, s := range sessions {
			if s.Record == nil {
				b.open(s)
			} else if how, isNew := b.end(s); isNew {
				last, r := s.Last(), s.Record
				records[how] = append(records[how], []any{s.ID, r.Node, s.Scope, last.At, last.Millis, r.TokenID, r.Subject, s.Kind, r.Transport,
					last.Sent, last.Received, r.Reason, s.Region})
			}
		}
		outcome = b.outcome
		for how, rows := range records {
			outcome.Added += len(rows)
			// If an older program has just stored the same record, it has been counted here and must not be settled.
			err := l.db.insertAll(ctx, tx, `usage_records
				(id, node, scope, ended_ms, duration_ms, token_id, subject, kind, transport, sent_bytes, received_bytes, reason, region, counted)`,
				`ON CONFLICT (id) DO UPDATE SET counted = excluded.counted, region = excluded.region`, rows, string(how))
			if err != nil {
				return err
			}
		}
		return b.save(ctx, tx)
	})
	return outcome, err
}

// settleBatch is how many records one call of Settle counts.
const settleBatch = 2000

// Settle counts records that an older program on the same PostgreSQL has stored, less what has been counted of their
// sessions while they ran. It returns how many there were; there may be more. regionOf gives the region of a relay.
func (l Ledger) Settle(ctx context.Context, regionOf func(node string) string) (n int, err error) {
	pending := func(q querier) ([]ledger.Session, error) {
		return list(ctx, q, func(scan func(...any) error) (s ledger.Session, err error) {
			var last ledger.Reading
			s.Record = new(ledger.Record)
			err = scan(&s.ID, &s.Record.Node, &s.Scope, &s.Record.TokenID, &s.Kind, &last.At, &last.Millis, &last.Sent, &last.Received)
			s.Stream, s.Region, s.Readings = StreamOfToken(s.Record.TokenID), regionOf(s.Record.Node), []ledger.Reading{last}
			return s, err
		}, `SELECT id, node, scope, token_id, kind, ended_ms, duration_ms, sent_bytes, received_bytes FROM usage_records WHERE counted = 0 LIMIT $1`, settleBatch)
	}
	if some, err := pending(l.db.read); err != nil || len(some) == 0 {
		return 0, explain("settle usage", err)
	}
	err = l.change(ctx, "settle usage", func(tx *sql.Tx) error {
		sessions, err := pending(tx)
		if err != nil {
			return err
		}
		b, err := l.begin(ctx, tx, sessions)
		if err != nil {
			return err
		}
		for _, s := range sessions {
			how, _ := b.end(s)
			if _, err := tx.ExecContext(ctx, `UPDATE usage_records SET counted = `+string(how)+`, region = $1 WHERE id = $2`, s.Region, s.ID); err != nil {
				return err
			}
		}
		n = len(sessions)
		return b.save(ctx, tx)
	})
	return n, err
}

// booking is the state of one transaction of the ledger.
type booking struct {
	Ledger
	runs      map[string]checkpoints
	ended     map[string]bool // sessions that have a record, by id
	forgotten sql.Null[int64] // see forgottenUntil
	book      ledger.Book
	named     map[string]bool // accounts and streams whose names are to be kept
	outcome   ledger.Outcome
}

func (l Ledger) begin(ctx context.Context, tx *sql.Tx, sessions []ledger.Session) (b *booking, err error) {
	b = &booking{Ledger: l, ended: make(map[string]bool), book: make(ledger.Book), named: make(map[string]bool)}
	if b.runs, err = l.readCheckpoints(ctx, tx, sessions); err != nil {
		return nil, err
	}
	b.forgotten, err = readMark(ctx, tx, forgottenUntil)
	return b, err
}

// findEnded looks for the records of sessions. Open ones that have a checkpoint need not be looked up: their record
// would have removed it, or will be settled against it.
func (b *booking) findEnded(ctx context.Context, tx *sql.Tx, sessions []ledger.Session) error {
	var ids []string
	for _, s := range sessions {
		if _, open := b.runs[s.Run()][s.ID]; !open || s.Record != nil {
			ids = append(ids, s.ID)
		}
	}
	among, arg := b.db.among("id", ids)
	found, err := list(ctx, tx, text, `SELECT id FROM usage_records WHERE `+among, arg)
	for _, id := range found {
		b.ended[id] = true
	}
	return err
}

// checkpoint returns what has been counted of a session. ok is false if its report must be ignored.
func (b *booking) checkpoint(s ledger.Session) (at ledger.Reading, known, ok bool) {
	if b.ended[s.ID] {
		return at, false, false
	}
	at, known = b.runs[s.Run()][s.ID]
	switch {
	case !known && b.forgotten.Valid && s.Last().At <= b.forgotten.V:
		b.outcome.TooOld++
		return at, false, false
	case !s.Allowance.Take(at, !known, s):
		b.outcome.Excess++
		b.outcome.Exceeded = s.Allowance.Node
		return at, known, false
	case known:
		return at, true, true
	}
	if s.Node == "" { // not a link
		b.named[s.Scope], b.named[s.Stream] = true, true
	}
	return ledger.Reading{At: s.Started}, false, true
}

// open counts the report of an open session.
func (b *booking) open(s ledger.Session) {
	run := b.runs[s.Run()]
	switch at, known, ok := b.checkpoint(s); {
	case ok && !known && len(run) >= maxCheckpoints:
		b.outcome.Full++
	case ok:
		run[s.ID] = b.book.Advance(at, s)
	}
}

// end counts the record of a session, and returns how. isNew is false if it was counted before, or may have been.
func (b *booking) end(s ledger.Session) (how counting, isNew bool) {
	at, known, ok := b.checkpoint(s)
	if !ok {
		return countedInSums, false
	}
	b.ended[s.ID] = true
	if !known && !s.Metered {
		return countedWhole, true
	}
	b.book.Advance(at, s)
	delete(b.runs[s.Run()], s.ID)
	return countedInSums, true
}

// addToSum is the clause that adds a row to the one in usage_sums that has its key.
var addToSum = `ON CONFLICT (grain, start_ms, scope, stream, region, kind) DO UPDATE SET sessions = usage_sums.sessions + excluded.sessions, ` +
	plus("usage_sums", "duration_ms") + `, ` + plus("usage_sums", "sent_bytes") + `, ` + plus("usage_sums", "received_bytes")

const sumColumns = `usage_sums (grain, start_ms, scope, stream, region, kind, sessions, duration_ms, sent_bytes, received_bytes)`

// plus is the assignment that adds a new row's column to the old one's, as [ledger.Counts.Plus] does.
func plus(table, column string) string {
	return fmt.Sprintf(`%[2]s = CASE WHEN %[1]s.%[2]s < %[3]d THEN %[1]s.%[2]s + excluded.%[2]s ELSE %[1]s.%[2]s END`, table, column, ledger.MaxCount)
}

func (b *booking) save(ctx context.Context, tx *sql.Tx) error {
	folded, err := readMark(ctx, tx, foldedUntil)
	if err != nil {
		return err
	}
	byGrain, links := b.book.Sums(folded.V)
	var sumRows, linkRows, nameRows [][]any
	for grain, sums := range byGrain {
		for _, r := range sums {
			sumRows = append(sumRows, []any{int64(grain), r.Start, r.Scope, r.Stream, r.Region, r.Kind, r.Sessions, r.Millis, r.Sent, r.Received})
		}
	}
	for _, r := range links {
		linkRows = append(linkRows, []any{r.Start, r.Node, r.Peer, r.Scope, r.Sent, r.Received})
	}
	for _, id := range slices.Sorted(maps.Keys(b.named)) {
		nameRows = append(nameRows, []any{id, ""})
	}
	err = b.db.insertAll(ctx, tx, sumColumns, addToSum, sumRows)
	if err == nil {
		err = b.db.insertAll(ctx, tx, `link_sums (start_ms, node, peer, scope, sent_bytes, received_bytes)`,
			`ON CONFLICT (start_ms, node, peer, scope) DO UPDATE SET `+plus("link_sums", "sent_bytes")+`, `+plus("link_sums", "received_bytes"), linkRows)
	}
	if err == nil {
		err = b.db.insertAll(ctx, tx, `usage_names (id, name)`, `ON CONFLICT (id) DO UPDATE SET expires_ms = NULL WHERE usage_names.expires_ms IS NOT NULL`, nameRows)
	}
	if err == nil {
		err = b.writeCheckpoints(ctx, tx, b.runs)
	}
	return err
}

// readMark reads a time from the table revisions.
func readMark(ctx context.Context, q querier, name string) (ms sql.Null[int64], err error) {
	err = q.QueryRowContext(ctx, `SELECT value FROM revisions WHERE name = $1`, name).Scan(&ms)
	if errors.Is(err, sql.ErrNoRows) {
		err = nil
	}
	return ms, err
}

// raiseMark moves such a time forward. Programs read all values of that table as unsigned.
func raiseMark(ctx context.Context, q querier, name string, ms int64) error {
	_, err := q.ExecContext(ctx, `INSERT INTO revisions (name, value) VALUES ($1, $2)
		ON CONFLICT (name) DO UPDATE SET value = excluded.value WHERE revisions.value < excluded.value`, name, max(ms, 0))
	return err
}
