package store

import (
	"context"
	"database/sql"
	"errors"
	"slices"
	"strings"
)

// EvidenceOwner is a stream during an [EvidenceChange].
type EvidenceOwner struct {
	// SinceMs is when the stream got its name.
	SinceMs int64
	Scope   string
	// Grown is what the change adds to each room.
	Grown [Rooms]int64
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
	for _, id := range streams {
		o := new(EvidenceOwner)
		err := c.tx.QueryRowContext(ctx, `SELECT scope, COALESCE(opens_ms, created_ms) FROM streams WHERE id = $1`, id).Scan(&o.Scope, &o.SinceMs)
		if errors.Is(err, sql.ErrNoRows) {
			continue
		}
		if err != nil {
			return err
		}
		_, err = c.tx.ExecContext(ctx, `INSERT INTO evidence_sizes (stream, scope, stream_bytes, viewer_bytes, unverified_bytes) VALUES ($1, $2, 0, 0, 0)
			ON CONFLICT (stream) DO UPDATE SET stream_bytes = evidence_sizes.stream_bytes`, id, o.Scope)
		if err != nil {
			return err
		}
		c.Owners[id] = o
	}
	return nil
}

func (c *EvidenceChange) saveSizes(ctx context.Context) error {
	for id, o := range c.Owners {
		if err := growSizes(ctx, c.tx, id, o.Grown); err != nil {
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

// PutHour saves a row at the end of the change. The caller counts its growth in [EvidenceOwner.Grown].
func (c *EvidenceChange) PutHour(r HourRow) {
	c.hours = append(c.hours, []any{r.Stream, r.HourMs, r.Node, r.Scope, r.LastMs, r.Bytes, r.Series})
}

// PutViewer is [EvidenceChange.PutHour] for a viewer.
func (c *EvidenceChange) PutViewer(r ViewerRow) {
	c.viewers = append(c.viewers, []any{
		r.Stream, r.Subject, r.FirstMs, r.LastMs, r.Version, r.DueMs, r.JudgedMs, flag(r.Suspect), r.Place, r.FaultFromMs, r.FaultToMs, r.Faults,
		r.Scope, flag(r.Unverified), r.Bytes, r.Sessions, r.Players,
	})
}
