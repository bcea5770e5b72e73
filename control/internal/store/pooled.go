package store

import (
	"context"
	"database/sql"
	"errors"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/stdlib"
)

// ErrPooled means that a connection pooler in transaction mode is in between. Settings, prepared statements and locks
// of one connection would be missing or left over on the next.
var ErrPooled = errors.New("this is a connection pool in transaction mode, such as PgBouncer; name the database itself, or a pool in session mode")

// checkDirect returns ErrPooled if there is such a pooler.
func (s *database) checkDirect(ctx context.Context) error {
	if !s.postgres {
		return nil
	}
	one, err := s.write.Conn(ctx)
	if err != nil {
		return err
	}
	defer one.Close()
	var announced uint32
	err = one.Raw(func(c any) error { announced = c.(*stdlib.Conn).Conn().PgConn().PID(); return nil })
	if err != nil {
		return err
	}
	own, err := backend(ctx, one)
	if err != nil || own == announced { // the process that the database itself names: nothing is in between
		return err
	}
	other, err := s.write.Conn(ctx)
	if err != nil {
		return err
	}
	defer other.Close()
	for range 3 { // others may use the pooler as well
		err := s.checkDedicated(ctx, one, other, own)
		if err != nil {
			return err
		}
	}
	return nil
}

// checkDedicated returns ErrPooled if a connection has no database process of its own.
func (s *database) checkDedicated(ctx context.Context, one, other *sql.Conn, own uint32) error {
	tx, err := other.BeginTx(ctx, nil)
	if hasCode(err, "08P01") { // processes are assigned even for single statements
		return ErrPooled
	}
	if err != nil {
		return err
	}
	defer tx.Rollback()
	busy, err := backend(ctx, tx)
	if err != nil {
		return err
	}
	if busy == own {
		return ErrPooled
	}
	again, err := backend(ctx, one)
	if err == nil && again != own {
		err = ErrPooled
	}
	return err
}

// backend returns the id of the database process that serves a connection. It uses no prepared statement, which a
// pooler might reject.
func backend(ctx context.Context, q querier) (pid uint32, err error) {
	err = q.QueryRowContext(ctx, `SELECT pg_backend_pid()`, pgx.QueryExecModeSimpleProtocol).Scan(&pid)
	return pid, err
}
