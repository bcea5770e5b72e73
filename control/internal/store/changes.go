package store

import (
	"context"
	"crypto/rand"
	"database/sql"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Bounds of the audit trail. The changes of accounts, those of operators, and operators' calls for tokens each have room of their
// own, so that none crowds out another. Among accounts, those with the most entries lose their oldest.
const (
	ChangesKeep = 400 * 24 * time.Hour
	MaxChanges  = 25_000
)

// TokenCalls are the calls of the API that issue a token.
var TokenCalls = []string{"publisher-token", "viewer-token", "clip", "timeline-clip"}

// Change is an entry of the audit trail: who changed what, when and from where.
type Change struct {
	ID       string // rises with time
	At       time.Time
	Who      string // an operator, or the scope of an account
	Operator bool
	Call     string // operation of the API, such as "add-account"
	Target   string // what was changed, such as "accounts/tn_x"
	From     string // address of the caller
	Details  string // what was sent, as JSON; may be empty
}

// Recording makes the next change of the store, by a call with its context, part of the audit trail: both are saved, or
// neither is.
type Recording struct {
	Change func() Change // is asked when the change is about to be saved
	Saved  bool
}

type recordingKey struct{}

// WithRecording returns a context for a change that is to be recorded.
func WithRecording(ctx context.Context, r *Recording) context.Context {
	return context.WithValue(ctx, recordingKey{}, r)
}

// record saves the entry for the change in a transaction, if there is to be one.
func record(ctx context.Context, tx *sql.Tx) (saved func(), err error) {
	r, ok := ctx.Value(recordingKey{}).(*Recording)
	if !ok || r.Saved {
		return func() {}, nil
	}
	c := r.Change()
	id, err := nextChangeID(ctx, tx, c.At)
	if err != nil {
		return nil, err
	}
	_, err = tx.ExecContext(ctx, `INSERT INTO changes (id, at_ms, who, operator, call, target, origin, details) VALUES ($1, $2, $3, $4, $5, $6, $7, $8)`,
		id, toMs(c.At), c.Who, flag(c.Operator), c.Call, c.Target, c.From, c.Details)
	return func() { r.Saved = true }, err
}

// changeID is the beginning of the ids of a time: below all of them and above all earlier ones.
func changeID(at time.Time) string { return fmt.Sprintf("%012x", max(0, toMs(at))) }

// nextChangeID returns an id behind those that the same millisecond has. Its random end tells apart changes that
// PostgreSQL makes at once.
func nextChangeID(ctx context.Context, tx *sql.Tx, at time.Time) (string, error) {
	var last string
	err := tx.QueryRowContext(ctx, `SELECT COALESCE(MAX(id), '') FROM changes WHERE id > $1 AND id < $2`,
		changeID(at), changeID(at.Add(time.Millisecond))).Scan(&last)
	var n int
	if len(last) > 16 {
		before, _ := strconv.ParseUint(last[12:16], 16, 16) // 0 = not of this form
		n = int(before) + 1
	}
	return fmt.Sprintf("%s%04x%s", changeID(at), n, strings.ToLower(rand.Text()[:6])), err
}

// Record saves the entry of a context that no change of the store was recorded with.
func (s journalTables) Record(ctx context.Context) error {
	return s.change(ctx, "record change", func(*sql.Tx) error { return nil })
}

// Changes returns up to limit entries of the audit trail, oldest first: those behind the id after and since a time. If
// neither is given, the newest.
func (s journalTables) Changes(ctx context.Context, after string, since time.Time, limit int) ([]Change, error) {
	if after == "" && !since.IsZero() {
		after = changeID(since)
	}
	order := `ASC`
	if after == "" {
		order = `DESC`
	}
	all, err := list(ctx, s.read, func(scan func(...any) error) (c Change, err error) {
		var at, operator int64
		err = scan(&c.ID, &at, &c.Who, &operator, &c.Call, &c.Target, &c.From, &c.Details)
		c.At, c.Operator = fromMs(at), operator != 0
		return c, err
	}, `SELECT id, at_ms, who, operator, call, target, origin, details FROM changes WHERE id > $1 ORDER BY id `+order+` LIMIT $2`, after, limit)
	if after == "" {
		slices.Reverse(all)
	}
	return all, explain("read changes", err)
}

// forgetChanges keeps the audit trail within its bounds.
func forgetChanges(ctx context.Context, tx *sql.Tx, now time.Time) error {
	if _, err := tx.ExecContext(ctx, `DELETE FROM changes WHERE id < $1`, changeID(now.Add(-ChangesKeep))); err != nil {
		return err
	}
	forTokens := `call IN ('` + strings.Join(TokenCalls, `', '`) + `')`
	for _, kind := range []string{`operator = 1 AND ` + forTokens, `operator = 1 AND NOT ` + forTokens} {
		_, err := tx.ExecContext(ctx, `DELETE FROM changes WHERE `+kind+` AND id <=
			(SELECT id FROM changes WHERE `+kind+` ORDER BY id DESC LIMIT 1 OFFSET $1)`, MaxChanges)
		if err != nil {
			return err
		}
	}
	var surplus int64
	if err := tx.QueryRowContext(ctx, `SELECT COUNT(*) - $1 FROM changes WHERE operator = 0`, MaxChanges).Scan(&surplus); err != nil || surplus <= 0 {
		return err
	}
	_, err := tx.ExecContext(ctx, `DELETE FROM changes WHERE id IN (SELECT id FROM
		(SELECT id, ROW_NUMBER() OVER (PARTITION BY who ORDER BY id DESC) AS age FROM changes WHERE operator = 0) AS aged
		ORDER BY age DESC, id LIMIT $1)`, surplus)
	return err
}
