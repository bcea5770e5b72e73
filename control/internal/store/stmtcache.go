package store

import (
	"context"
	"database/sql/driver"
	"strings"
)

// parsed opens connections to an SQLite file that cache prepared statements: parsing one takes about as long as running
// it. pgx does the same for PostgreSQL.
type parsed struct{ driver.Connector }

func (p parsed) Connect(ctx context.Context) (driver.Conn, error) {
	conn, err := p.Connector.Connect(ctx)
	if err != nil {
		return nil, err
	}
	return &cachingConn{conn.(liteConn), map[string]liteStmt{}}, nil
}

// liteConn and liteStmt are what the connections and statements of modernc.org/sqlite implement, except for queries
// without a statement, for which database/sql then prepares one.
type (
	liteConn interface {
		driver.Conn
		driver.ConnBeginTx
		driver.ConnPrepareContext
		driver.Pinger
		driver.SessionResetter
		driver.Validator
	}
	liteStmt interface {
		driver.Stmt
		driver.StmtExecContext
		driver.StmtQueryContext
	}
)

// maxStatements is the size of a connection's cache, more than this package has statements.
const maxStatements = 200

type cachingConn struct {
	liteConn
	idle map[string]liteStmt // by query
}

// Unwrap returns the driver's own connection.
func (c *cachingConn) Unwrap() driver.Conn { return c.liteConn }

func (c *cachingConn) PrepareContext(ctx context.Context, query string) (driver.Stmt, error) {
	if stmt, ok := c.idle[query]; ok {
		delete(c.idle, query) // a statement in use is prepared again for a second caller
		return &cachedStmt{stmt, c, query}, nil
	}
	stmt, err := c.liteConn.PrepareContext(ctx, query)
	if err != nil || !repeatable(query) {
		return stmt, err
	}
	return &cachedStmt{stmt.(liteStmt), c, query}, nil
}

// repeatable reports whether a statement may be cached. SQLite executes some PRAGMAs while it prepares them
// (https://www.sqlite.org/pragma.html) and not again.
func repeatable(query string) bool {
	verb, _, _ := strings.Cut(query, " ")
	switch verb {
	case "SELECT", "INSERT", "UPDATE", "DELETE", "WITH":
		return true
	}
	return false
}

func (c *cachingConn) Close() error {
	for _, stmt := range c.idle {
		stmt.Close()
	}
	clear(c.idle)
	return c.liteConn.Close()
}

type cachedStmt struct {
	liteStmt
	conn  *cachingConn
	query string
}

// Close returns the statement to the cache.
func (s *cachedStmt) Close() error {
	if _, ok := s.conn.idle[s.query]; ok || len(s.conn.idle) >= maxStatements {
		return s.liteStmt.Close()
	}
	s.conn.idle[s.query] = s.liteStmt
	return nil
}
