package store

import (
	"context"
	"database/sql/driver"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// During a failover, the database's address may lead to a standby for a moment. Connections from that moment would stay with
// the standby for as long as they are used, and refuse every change. So a connection that can only read is soon replaced.
// Refusing it at once, as target_session_attrs=read-write does, would end reading while there is no primary.

// readOnlyLife is how long a connection that can only read is used. It limits the rate of new connections to a standby.
const readOnlyLife = time.Second

// Keys of a connection's custom data.
const (
	openedKey       = "opened"
	refusedWriteKey = "refused a write"
)

// noteRefusedWrites returns a handler that marks the connections that get read_only_sql_transaction, and then calls next.
func noteRefusedWrites(next pgconn.PgErrorHandler) pgconn.PgErrorHandler {
	return func(conn *pgconn.PgConn, err *pgconn.PgError) bool {
		if err.Code == "25006" {
			conn.CustomData()[refusedWriteKey] = true
		}
		return next(conn, err)
	}
}

// retireReadOnly makes the pool replace a connection that can only read and has reached [readOnlyLife].
func retireReadOnly(_ context.Context, conn *pgx.Conn) error {
	pg := conn.PgConn()
	readOnly := pg.CustomData()[refusedWriteKey] != nil || pg.ParameterStatus("in_hot_standby") == "on" // reported from PostgreSQL 14 on
	if opened, _ := pg.CustomData()[openedKey].(time.Time); readOnly && time.Since(opened) >= readOnlyLife {
		return driver.ErrBadConn
	}
	return nil
}
