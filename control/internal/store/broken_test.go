package store

import (
	"context"
	"database/sql"
	"errors"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/moqmesh/moqmesh/internal/test/testpostgres"
)

// TestLastWords: a database that ends a connection may still say why, and that is read or lost as it happens.
func TestLastWords(t *testing.T) {
	for _, code := range []string{"25P03", "25P04", "57P01", "57P05"} {
		if !Unreachable(explain("test", &pgconn.PgError{Severity: "FATAL", Code: code})) {
			t.Errorf("%s is taken for the answer of a database", code)
		}
	}
}

func TestTimeoutJustBeforeCommit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := open(t, filepath.Join(t.TempDir(), "db"))
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		err := s.change(ctx, "test", func(*sql.Tx) error {
			<-ctx.Done()
			synctest.Wait() // until database/sql has rolled back
			return nil
		})
		if !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v, want a timeout", err)
		}
	})
}

// TestBrokenConnection: a call whose connection breaks under it is one to make again, whether the database went
// away or gave up on a process that had no turn for long.
func TestBrokenConnection(t *testing.T) {
	server := testpostgres.Start(t)
	s := open(t, server.Database())
	idle := func(tx *sql.Tx) {
		var id int
		if err := tx.QueryRow(`SELECT pg_backend_pid()`).Scan(&id); err != nil {
			t.Fatal(err)
		}
		if _, err := tx.Exec(`SET LOCAL idle_in_transaction_session_timeout = 1`); err != nil {
			t.Fatal(err)
		}
		for deadline, there := time.Now().Add(30*time.Second), true; there; {
			if err := s.read.QueryRow(`SELECT EXISTS (SELECT FROM pg_stat_activity WHERE pid = $1)`, id).Scan(&there); err != nil || time.Now().After(deadline) {
				t.Fatalf("the connection is still there: %v", err)
			}
		}
	}
	for _, breaks := range []func(*sql.Tx){idle, func(*sql.Tx) { server.Kill() }} {
		err := s.change(t.Context(), "test", func(tx *sql.Tx) error {
			breaks(tx)
			_, err := tx.Exec(`SELECT 1`)
			return err
		})
		if !Unreachable(err) {
			t.Errorf("taken for the answer of a database: %v", err)
		}
	}
}
