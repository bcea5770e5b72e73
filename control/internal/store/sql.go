package store

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"modernc.org/sqlite"
	sqlite3 "modernc.org/sqlite/lib"

	"github.com/moqmesh/moqmesh/internal/pgurl"
)

// Errors that calls return besides failures of the database.
var (
	ErrNotFound = errors.New("not found")
	ErrExists   = errors.New("exists already")
	ErrTooMany  = errors.New("there are as many of these as there may be")
)

// Why a reachable store takes no changes.
var (
	ErrFull     = errors.New("the disk of the store is full")
	ErrDisk     = errors.New("the disk of the store fails, or is full")
	ErrReadOnly = errors.New("the store can only be read")
)

// Cause returns what to tell callers about a failure of the store.
func Cause(err error) string {
	for _, known := range []error{ErrFull, ErrDisk, ErrReadOnly} {
		if errors.Is(err, known) {
			return known.Error()
		}
	}
	return "the store cannot be reached"
}

// Refuses reports whether err means that the store can be read but takes no changes.
func Refuses(err error) bool {
	return errors.Is(err, ErrFull) || errors.Is(err, ErrDisk) || errors.Is(err, ErrReadOnly)
}

// Advice returns what to do about a [Cause].
func Advice(err error) string {
	switch {
	case errors.Is(err, ErrFull), errors.Is(err, ErrDisk):
		return "Make room on the disk of the store."
	case errors.Is(err, ErrReadOnly):
		return "Give the API the primary server of PostgreSQL, or the right to write to its file."
	}
	return "See whether the database runs and the API reaches it."
}

// querier is a database or a transaction.
type querier interface {
	ExecContext(ctx context.Context, query string, args ...any) (sql.Result, error)
	QueryContext(ctx context.Context, query string, args ...any) (*sql.Rows, error)
	QueryRowContext(ctx context.Context, query string, args ...any) *sql.Row
}

// change runs do in one transaction. PostgreSQL resolves deadlocks by aborting one transaction, and do is then called
// again.
func (s *database) change(ctx context.Context, what string, do func(tx *sql.Tx) error) error {
	leave, err := s.awaitTurn(ctx)
	if err != nil {
		return explain(what, err)
	}
	defer leave()
	err = transact(ctx, s.write, what, do)
	for hasCode(err, "40P01") && ctx.Err() == nil {
		err = transact(ctx, s.write, what, do)
	}
	return err
}

// beginner is a database or one connection to it.
type beginner interface {
	BeginTx(ctx context.Context, opts *sql.TxOptions) (*sql.Tx, error)
}

func transact(ctx context.Context, at beginner, what string, do func(tx *sql.Tx) error) error {
	tx, err := at.BeginTx(ctx, nil)
	if err == nil {
		var received, saved func()
		err = do(tx)
		if err == nil {
			received, err = addReceipt(ctx, tx)
		}
		if err == nil {
			saved, err = record(ctx, tx)
		}
		if err == nil {
			err = tx.Commit()
		} else {
			tx.Rollback()
		}
		if err == nil {
			received()
			saved()
		}
	}
	if errors.Is(err, sql.ErrTxDone) && ctx.Err() != nil { // database/sql rolls back when the context ends, and does not say why
		err = ctx.Err()
	}
	return explain(what, err)
}

// changeUnsynced is change without waiting for the disk, in an SQLite file: a power failure may undo the latest
// changes, but the end of the process does not. It is for seats, which many viewers take at once and can take again.
// PostgreSQL groups the writes of all connections, and would lose such changes even when it is killed, so it always
// syncs.
func (s *database) changeUnsynced(ctx context.Context, what string, do func(tx *sql.Tx) error) error {
	if s.postgres {
		return s.change(ctx, what, do)
	}
	leave, err := s.awaitTurn(ctx)
	if err != nil {
		return explain(what, err)
	}
	defer leave()
	conn, err := s.write.Conn(ctx) // the only connection
	if err != nil {
		return explain(what, err)
	}
	defer conn.Close()
	defer conn.ExecContext(context.WithoutCancel(ctx), `PRAGMA synchronous = FULL`)
	if _, err := conn.ExecContext(ctx, `PRAGMA synchronous = NORMAL`); err != nil {
		return explain(what, err)
	}
	return transact(ctx, conn, what, do)
}

// explain adds what was being done to an error, and maps the errors of both databases to ours.
func explain(what string, err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, sql.ErrNoRows), hasCode(err, "23503", sqlite3.SQLITE_CONSTRAINT_FOREIGNKEY): // the row that it refers to is gone
		err = ErrNotFound
	case hasCode(err, "23505", sqlite3.SQLITE_CONSTRAINT_UNIQUE, sqlite3.SQLITE_CONSTRAINT_PRIMARYKEY):
		err = ErrExists
	}
	if why := refused(err); why != nil {
		err = fmt.Errorf("%w: %w", why, err)
	}
	return fmt.Errorf("%s: %w", what, pgurl.Explain(err))
}

// refused returns why the database could not write; nil = it is another error.
func refused(err error) error {
	if pg, ok := errors.AsType[*pgconn.PgError](err); ok {
		return map[string]error{"53100": ErrFull, "58030": ErrDisk, "25006": ErrReadOnly}[pg.Code]
	}
	if lite, ok := errors.AsType[*sqlite.Error](err); ok { // the low byte is the primary code
		return map[int]error{sqlite3.SQLITE_FULL: ErrFull, sqlite3.SQLITE_IOERR: ErrDisk, sqlite3.SQLITE_READONLY: ErrReadOnly}[lite.Code()&0xff]
	}
	return nil
}

// hasCode compares a database error with a code of PostgreSQL and codes of SQLite.
func hasCode(err error, code string, lites ...int) bool {
	if pg, ok := errors.AsType[*pgconn.PgError](err); ok {
		return pg.Code == code
	}
	var lite *sqlite.Error
	return errors.As(err, &lite) && slices.Contains(lites, lite.Code())
}

// Unreachable reports whether err means that the database is down, starting, stopping or a standby, as opposed to
// refusing a request. A connection that breaks during a call counts as down.
func Unreachable(err error) bool {
	if pg, ok := errors.AsType[*pgconn.PgError](err); ok { // standby, transaction timeouts, connection errors, operator intervention, lack of resources
		return slices.Contains([]string{"25006", "25P03", "25P04"}, pg.Code) || slices.Contains([]string{"08", "57", "53"}, pg.Code[:min(2, len(pg.Code))])
	}
	var dial *pgconn.ConnectError
	return errors.As(err, &dial) || pgconn.Timeout(err) || errors.Is(err, context.DeadlineExceeded) || errors.Is(err, driver.ErrBadConn)
}

// room returns ErrTooMany if a count has reached its limit.
func room(ctx context.Context, q querier, bound int, count string, args ...any) error {
	n := 0
	err := q.QueryRowContext(ctx, count, args...).Scan(&n)
	if err == nil && n >= bound {
		err = ErrTooMany
	}
	return err
}

// list reads all rows of a query.
func list[T any](ctx context.Context, q querier, scan func(func(...any) error) (T, error), query string, args ...any) ([]T, error) {
	rows, err := q.QueryContext(ctx, query, args...)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	var all []T
	for rows.Next() {
		v, err := scan(rows.Scan)
		if err != nil {
			return nil, err
		}
		all = append(all, v)
	}
	return all, rows.Err()
}

// text scans a single column.
func text(scan func(...any) error) (s string, err error) {
	err = scan(&s)
	return s, err
}

// affected returns the number of rows that a statement changed.
func affected(r sql.Result, err error) (int64, error) {
	if err != nil {
		return 0, err
	}
	return r.RowsAffected()
}

// changed returns ErrNotFound if a statement changed no row.
func changed(r sql.Result, err error) error {
	if n, err := affected(r, err); err != nil || n > 0 {
		return err
	}
	return ErrNotFound
}

// maxAhead is the largest expected difference between the clocks of instances. A time further ahead than that was
// written by a clock that has been set back since.
const maxAhead = 5 * time.Minute

func toMs(t time.Time) int64 { return t.UnixMilli() }

func fromMs(ms int64) time.Time { return time.UnixMilli(ms).UTC() }

func timeOrZero(ms sql.Null[int64]) time.Time {
	if !ms.Valid {
		return time.Time{}
	}
	return fromMs(ms.V)
}

// nullable is NULL for a nil pointer.
func nullable[T any](v *T) (n sql.Null[T]) {
	if v != nil {
		n.V, n.Valid = *v, true
	}
	return n
}

func pointer[T any](n sql.Null[T]) *T {
	if !n.Valid {
		return nil
	}
	return &n.V
}
