package store

import (
	"context"
	"database/sql"
	"errors"
	"slices"
	"strings"
)

// EvidenceBytes is the size of evidence, by who has measured it.
type EvidenceBytes struct{ Stream, Sessions, Players int64 }

func (b *EvidenceBytes) add(more EvidenceBytes) {
	b.Stream += more.Stream
	b.Sessions += more.Sessions
	b.Players += more.Players
}

// EvidenceOwner is a stream during an [EvidenceChange].
type EvidenceOwner struct {
	// SinceMs is when the stream got its name.
	SinceMs int64
	// Used and AccountUsed include what the change has added so far.
	Used        EvidenceBytes
	AccountUsed *EvidenceBytes

	saved EvidenceBytes
}

// Grow counts bytes against the stream and its account.
func (o *EvidenceOwner) Grow(by EvidenceBytes) {
	o.Used.add(by)
	o.AccountUsed.add(by)
}

// EvidenceChange reads and replaces rows in one transaction. Each row may be replaced once.
type EvidenceChange struct {
	// Owners has the streams of the change by their ids, except those that were deleted.
	Owners map[string]*EvidenceOwner

	tx             *sql.Tx
	hours, viewers [][]any
}

// Change calls do while nobody else can change the evidence of some streams. It may call it again after a deadlock. A power
// failure may undo the latest changes.
func (e Evidence) Change(ctx context.Context, streams []string, do func(*EvidenceChange) error) error {
	streams = slices.Compact(slices.Sorted(slices.Values(streams))) // all instances lock them in this order
	return e.db.changeUnsynced(ctx, "save evidence", func(tx *sql.Tx) error {
		c := &EvidenceChange{Owners: make(map[string]*EvidenceOwner, len(streams)), tx: tx}
		if err := c.lockOwners(ctx, streams); err != nil {
			return err
		}
		if err := do(c); err != nil {
			return err
		}
		if err := e.replace(ctx, tx, "evidence_hours", hourColumns, 3, c.hours); err != nil {
			return err
		}
		if err := e.replace(ctx, tx, "evidence_viewers", viewerColumns, 2, c.viewers); err != nil {
			return err
		}
		return c.saveSizes(ctx)
	})
}

func (c *EvidenceChange) lockOwners(ctx context.Context, streams []string) error {
	accounts := make(map[string]*EvidenceBytes)
	for _, id := range streams {
		o, scope := new(EvidenceOwner), ""
		err := c.tx.QueryRowContext(ctx, `SELECT scope, COALESCE(opens_ms, created_ms) FROM streams WHERE id = $1`, id).Scan(&scope, &o.SinceMs)
		if errors.Is(err, sql.ErrNoRows) {
			continue
		}
		if err != nil {
			return err
		}
		err = c.tx.QueryRowContext(ctx, `INSERT INTO evidence_sizes (stream, scope, stream_bytes, session_bytes, player_bytes) VALUES ($1, $2, 0, 0, 0)
			ON CONFLICT (stream) DO UPDATE SET stream_bytes = evidence_sizes.stream_bytes RETURNING stream_bytes, session_bytes, player_bytes`, id, scope).
			Scan(&o.Used.Stream, &o.Used.Sessions, &o.Used.Players)
		if err == nil && accounts[scope] == nil {
			accounts[scope], err = accountEvidence(ctx, c.tx, scope)
		}
		if err != nil {
			return err
		}
		o.saved, o.AccountUsed = o.Used, accounts[scope]
		c.Owners[id] = o
	}
	return nil
}

// accountEvidence returns the size of the evidence of an account, which has some.
func accountEvidence(ctx context.Context, q querier, scope string) (*EvidenceBytes, error) {
	used := new(EvidenceBytes)
	return used, q.QueryRowContext(ctx, `SELECT CAST(SUM(stream_bytes) AS BIGINT), CAST(SUM(session_bytes) AS BIGINT), CAST(SUM(player_bytes) AS BIGINT)
		FROM evidence_sizes WHERE scope = $1`, scope).Scan(&used.Stream, &used.Sessions, &used.Players)
}

func (c *EvidenceChange) saveSizes(ctx context.Context) error {
	for id, o := range c.Owners {
		if o.Used == o.saved {
			continue
		}
		_, err := c.tx.ExecContext(ctx, `UPDATE evidence_sizes SET stream_bytes = $1, session_bytes = $2, player_bytes = $3 WHERE stream = $4`,
			o.Used.Stream, o.Used.Sessions, o.Used.Players, id)
		if err != nil {
			return err
		}
	}
	return nil
}

// replace inserts rows, or updates those that exist. The first columns, as many as keys, are the table's primary key.
func (e Evidence) replace(ctx context.Context, tx *sql.Tx, table, columns string, keys int, rows [][]any) error {
	names := strings.Fields(strings.ReplaceAll(columns, ",", " "))
	var assignments []string
	for _, name := range names[keys:] {
		assignments = append(assignments, name+" = excluded."+name)
	}
	conflict := `ON CONFLICT (` + strings.Join(names[:keys], ", ") + `) DO UPDATE SET ` + strings.Join(assignments, ", ")
	return e.db.insertAll(ctx, tx, table+` (`+columns+`)`, conflict, rows)
}

// Hour returns a row, which is empty if it does not exist yet.
func (c *EvidenceChange) Hour(ctx context.Context, stream, node string, hourMs int64) (HourRow, error) {
	row, err := scanHour(c.tx.QueryRowContext(ctx, `SELECT `+hourColumns+` FROM evidence_hours WHERE stream = $1 AND hour_ms = $2 AND node = $3`,
		stream, hourMs, node).Scan)
	if errors.Is(err, sql.ErrNoRows) {
		return HourRow{Stream: stream, Node: node, HourMs: hourMs}, nil
	}
	return row, err
}

// Viewer returns a row, which is empty if it does not exist yet.
func (c *EvidenceChange) Viewer(ctx context.Context, stream, subject string) (ViewerRow, error) {
	row, err := viewerRow(ctx, c.tx, stream, subject)
	if errors.Is(err, sql.ErrNoRows) {
		return ViewerRow{Stream: stream, Subject: subject}, nil
	}
	return row, err
}

// PutHour saves a row at the end of the change. The caller counts its growth with [EvidenceOwner.Grow].
func (c *EvidenceChange) PutHour(r HourRow) {
	c.hours = append(c.hours, []any{r.Stream, r.HourMs, r.Node, r.LastMs, r.Bytes, r.Series})
}

// PutViewer is [EvidenceChange.PutHour] for a viewer.
func (c *EvidenceChange) PutViewer(r ViewerRow) {
	c.viewers = append(c.viewers, []any{
		r.Stream, r.Subject, r.FirstMs, r.LastMs, r.Version, r.DueMs, r.JudgedMs, flag(r.Suspect), r.Place, r.FaultFromMs, r.FaultToMs, r.Faults,
		r.SessionBytes, r.PlayerBytes, r.Sessions, r.Players,
	})
}
