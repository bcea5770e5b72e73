package store

import (
	"context"
	"database/sql"
	"fmt"
	"math"
	"strings"
	"time"
)

// Evidence has the tables of what was measured about streams and their viewers. Package quality knows what the rows say. Their
// times are in Unix milliseconds.
type Evidence struct{ db *database }

// Evidence returns those tables.
func (s *Store) Evidence() Evidence { return Evidence{s.database} }

// HourRow is what one node has seen of a stream in one hour.
type HourRow struct {
	Scope, Stream, Node string
	HourMs, LastMs      int64
	Bytes               int64 // counted against [StreamRoom]
	Series              string
}

const hourColumns = `stream, hour_ms, node, scope, last_ms, bytes, series`

func scanHour(scan func(...any) error) (r HourRow, err error) {
	err = scan(&r.Stream, &r.HourMs, &r.Node, &r.Scope, &r.LastMs, &r.Bytes, &r.Series)
	return r, err
}

// ViewerRow is what was measured of one viewer of a stream.
type ViewerRow struct {
	Scope, Stream, Subject string
	FirstMs, LastMs        int64
	Version                int64 // rises with each change of the series
	ViewerVerdict
	Unverified        bool  // anybody can have sent all that the row has
	Bytes             int64 // counted against its room
	Sessions, Players string
}

// Room returns the room that the row is in.
func (r ViewerRow) Room() Room {
	if r.Unverified {
		return UnverifiedRoom
	}
	return ViewerRoom
}

// ViewerVerdict is what the rule has found about a viewer so far.
type ViewerVerdict struct {
	DueMs    int64 // when to judge the viewer again; 0 = the verdict has settled
	JudgedMs int64 // the verdict covers what was before this time
	Suspect  bool  // a sample after JudgedMs shows trouble
	// Place is that of the worst faults; "" = there were none. All faults lie between FaultFromMs and FaultToMs.
	Place                  string
	FaultFromMs, FaultToMs int64
	Faults                 string
}

const viewerColumns = `stream, subject, first_ms, last_ms, version, due_ms, judged_ms, suspect, place, fault_from_ms, fault_to_ms, faults,
	scope, unverified, bytes, sessions, players`

func scanViewer(scan func(...any) error) (r ViewerRow, err error) {
	var suspect, unverified int64
	err = scan(&r.Stream, &r.Subject, &r.FirstMs, &r.LastMs, &r.Version, &r.DueMs, &r.JudgedMs, &suspect, &r.Place, &r.FaultFromMs, &r.FaultToMs, &r.Faults,
		&r.Scope, &unverified, &r.Bytes, &r.Sessions, &r.Players)
	r.Suspect, r.Unverified = suspect != 0, unverified != 0
	return r, err
}

// Period is the time from FromMs up to ToMs.
type Period struct{ FromMs, ToMs int64 }

// hourReach is how long after the start of its hour a row can end: a sample belongs to the hour in which it begins.
const hourReach = 2 * time.Hour

// report runs a query that can take long. Like those of usage, it gets only some of the connections, so seats do not wait for it.
func (e Evidence) report(ctx context.Context, what string, query func() error) error {
	leave, err := e.db.reportLines.await(ctx, 1, e.db.reports)
	if err != nil {
		return explain(what, err)
	}
	defer leave()
	return explain(what, query())
}

// Hours returns the rows of a stream that may have samples in a period, the oldest first.
func (e Evidence) Hours(ctx context.Context, stream string, in Period) (rows []HourRow, err error) {
	query := func() error {
		rows, err = list(ctx, e.db.read, scanHour, `SELECT `+hourColumns+` FROM evidence_hours
			WHERE stream = $1 AND hour_ms > $2 AND hour_ms < $3 AND last_ms > $4 ORDER BY hour_ms, node`,
			stream, in.FromMs-hourReach.Milliseconds(), in.ToMs, in.FromMs)
		return err
	}
	if in.ToMs-in.FromMs <= time.Hour.Milliseconds() { // a few rows need not wait for reports
		err = explain("read evidence", query())
	} else {
		err = e.report(ctx, "read evidence", query)
	}
	return rows, err
}

// HoursSince returns the rows of all streams that may have samples after a time, the oldest first.
func (e Evidence) HoursSince(ctx context.Context, fromMs int64) (rows []HourRow, err error) {
	err = e.report(ctx, "read evidence", func() error {
		rows, err = list(ctx, e.db.read, scanHour, `SELECT `+hourColumns+` FROM evidence_hours WHERE hour_ms > $1 AND last_ms > $2 ORDER BY hour_ms`,
			fromMs-hourReach.Milliseconds(), fromMs)
		return err
	})
	return rows, err
}

// Viewer returns the row of a viewer, or ErrNotFound.
func (e Evidence) Viewer(ctx context.Context, stream, subject string) (ViewerRow, error) {
	row, err := viewerRow(ctx, e.db.read, stream, subject)
	return row, explain("read viewer", err)
}

func viewerRow(ctx context.Context, q querier, stream, subject string) (ViewerRow, error) {
	return scanViewer(q.QueryRowContext(ctx, `SELECT `+viewerColumns+` FROM evidence_viewers WHERE stream = $1 AND subject = $2`, stream, subject).Scan)
}

// ViewerPosition is a place in the list of a stream's viewers. The zero value is its start.
type ViewerPosition struct {
	LastMs  int64
	Subject string
}

// ViewerKind selects viewers by [ViewerRow.Unverified].
type ViewerKind int

// The kinds of viewers.
const (
	AllViewers ViewerKind = iota
	VerifiedViewers
	UnverifiedViewers
)

// condition returns what a kind adds to a WHERE clause.
func (k ViewerKind) condition() string {
	return [...]string{VerifiedViewers: ` AND unverified = 0`, UnverifiedViewers: ` AND unverified = 1`}[k]
}

// ViewerQuery selects the viewers of a stream who were first seen before the end of a period, and last seen after its start.
type ViewerQuery struct {
	Stream string
	Period
	Kind     ViewerKind
	Prefix   string // only those whose subject begins with this, in any case of ASCII letters
	Suspects bool   // only those who may have had a fault in the period
	After    ViewerPosition
	Limit    int
}

// likeEscapes makes a text stand for itself in a pattern of LIKE with ESCAPE '!'.
var likeEscapes = strings.NewReplacer("!", "!!", "%", "!%", "_", "!_")

// Viewers returns rows of viewers, the last seen first.
func (e Evidence) Viewers(ctx context.Context, q ViewerQuery) (rows []ViewerRow, err error) {
	if q.After == (ViewerPosition{}) {
		q.After.LastMs = math.MaxInt64
	}
	index, suspects := "evidence_viewers_by_time", ""
	if q.Suspects { // the first condition is that of the index
		index, suspects = "evidence_viewers_faulty", ` AND (place <> '' OR suspect = 1) AND (suspect = 1 OR fault_to_ms > $2 AND fault_from_ms < $3)`
	}
	args, named := []any{q.Stream, q.FromMs, q.ToMs, q.After.LastMs, q.After.Subject, q.Limit}, ""
	if q.Prefix != "" { // both indexes have the subject, so only rows that match are read
		args, named = append(args, likeEscapes.Replace(q.Prefix)+"%"), ` AND subject LIKE $7 ESCAPE '!'`
		if e.db.postgres {
			named = ` AND subject COLLATE "C" ILIKE $7 ESCAPE '!'`
		}
	}
	err = e.report(ctx, "list viewers", func() error {
		rows, err = list(ctx, e.db.read, scanViewer, `SELECT `+viewerColumns+` FROM evidence_viewers`+e.using(index)+`
			WHERE stream = $1 AND last_ms > $2 AND first_ms < $3 AND (last_ms, subject) < ($4, $5)`+suspects+named+q.Kind.condition()+`
			ORDER BY last_ms DESC, subject DESC LIMIT $6`, args...)
		return err
	})
	return rows, err
}

// using names the index of a query to SQLite, which has no statistics to choose by.
func (e Evidence) using(index string) string {
	if e.db.postgres {
		return ""
	}
	return fmt.Sprintf(` INDEXED BY %s`, index)
}

// CountViewers returns how many viewers a [ViewerQuery] finds, up to a limit; 0 = there is none.
func (e Evidence) CountViewers(ctx context.Context, stream string, kind ViewerKind, in Period, limit int64) (n int64, err error) {
	viewers := `evidence_viewers WHERE stream = $1 AND last_ms > $2 AND first_ms < $3` + kind.condition()
	args := []any{stream, in.FromMs, in.ToMs}
	if limit > 0 {
		viewers, args = `(SELECT 1 FROM `+viewers+` LIMIT $4) AS some_viewers`, append(args, limit)
	}
	err = e.report(ctx, "count viewers", func() error {
		return e.db.read.QueryRowContext(ctx, `SELECT COUNT(*) FROM `+viewers, args...).Scan(&n)
	})
	return n, err
}

// CountFaults returns, by place, how many viewers of a stream have a verdict whose faults reach into a period.
func (e Evidence) CountFaults(ctx context.Context, stream string, kind ViewerKind, in Period) (map[string]int64, error) {
	counts := make(map[string]int64)
	add := func(scan func(...any) error) (_ struct{}, err error) {
		place, n := "", int64(0)
		err = scan(&place, &n)
		counts[place] = n
		return struct{}{}, err
	}
	err := e.report(ctx, "count viewers", func() error {
		_, err := list(ctx, e.db.read, add, `SELECT place, COUNT(*) FROM evidence_viewers`+e.using("evidence_viewers_by_place")+`
			WHERE stream = $1 AND place <> '' AND fault_to_ms > $2 AND fault_from_ms < $3`+kind.condition()+` GROUP BY place`, stream, in.FromMs, in.ToMs)
		return err
	})
	return counts, err
}

// DueViewers returns up to limit viewers of any stream who are to be judged, those who have waited longest first.
func (e Evidence) DueViewers(ctx context.Context, now time.Time, limit int) ([]ViewerRow, error) {
	rows, err := list(ctx, e.db.read, scanViewer, `SELECT `+viewerColumns+` FROM evidence_viewers WHERE due_ms > 0 AND due_ms <= $1 ORDER BY due_ms LIMIT $2`,
		toMs(now), limit)
	return rows, explain("list viewers", err)
}

// SaveVerdicts saves the verdicts of viewers, except of those whose series have changed since they were read.
func (e Evidence) SaveVerdicts(ctx context.Context, rows []ViewerRow) error {
	streams := make([]string, len(rows))
	for i, r := range rows {
		streams[i] = r.Stream
	}
	return e.db.changeUnsynced(ctx, "save verdicts", func(tx *sql.Tx) error {
		if err := e.lock(ctx, tx, streams); err != nil {
			return err
		}
		for _, r := range rows {
			_, err := tx.ExecContext(ctx, `UPDATE evidence_viewers SET due_ms = $1, judged_ms = $2, suspect = $3, place = $4, fault_from_ms = $5, fault_to_ms = $6,
				faults = $7 WHERE stream = $8 AND subject = $9 AND version = $10`,
				r.DueMs, r.JudgedMs, flag(r.Suspect), r.Place, r.FaultFromMs, r.FaultToMs, r.Faults, r.Stream, r.Subject, r.Version)
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// lock keeps other instances from changing the evidence of some streams until the transaction ends. SQLite has only one writer.
func (e Evidence) lock(ctx context.Context, tx *sql.Tx, streams []string) error {
	if !e.db.postgres {
		return nil
	}
	_, err := tx.ExecContext(ctx, `SELECT 1 FROM evidence_sizes WHERE stream = ANY($1::TEXT[]) ORDER BY stream COLLATE "C" FOR UPDATE`, streams)
	return err
}
