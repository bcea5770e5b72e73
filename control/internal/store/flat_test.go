package store

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"path/filepath"
	"testing"
	"time"

	"modernc.org/sqlite"

	"github.com/moqmesh/moqmesh/internal/test/testpostgres"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// fillStream makes a stream of so many seats, with viewers and people who wait.
func fillStream(ctx context.Context, s *Store, seats, seated, waiting int64) error {
	if err := s.AddAccount(ctx, Account{Scope: "tn_a", Created: noon}); err != nil {
		return err
	}
	if err := s.AddStream(ctx, Stream{ID: "st_a", Scope: "tn_a", Namespace: "x", Seats: &seats, Created: noon}); err != nil {
		return err
	}
	return crowd(ctx, s, 1, seated, waiting)
}

// crowd adds viewers and people who wait. Their names are numbers, the least of them first.
func crowd(ctx context.Context, s *Store, first, seated, waiting int64) error {
	return s.change(ctx, "fill", func(tx *sql.Tx) error {
		for _, q := range []struct {
			n             int64
			into, columns string
		}{
			{seated, `seats (stream, subject, since_ms, expires_ms)`, `'st_a', CAST(n AS TEXT), CAST($2 AS BIGINT), $2 + 3600000`},
			{seated, `tokens (id, scope, stream, subject, publisher, issued_ms, expires_ms)`, `CAST(n AS TEXT), 'tn_a', 'st_a', CAST(n AS TEXT), 0, CAST($2 AS BIGINT), $2 + 3600000`},
			{waiting, `waiting (stream, ticket, place, seen_ms)`, `'st_a', CAST(n AS TEXT), n, CAST($2 AS BIGINT)`},
		} {
			if _, err := tx.ExecContext(ctx, `WITH RECURSIVE c(n) AS (SELECT CAST($3 AS BIGINT) UNION ALL SELECT n+1 FROM c WHERE n < $3 + $1 - 1)
				INSERT INTO `+q.into+` SELECT `+q.columns+` FROM c WHERE n < $3 + $1`, q.n, toMs(noon), first); err != nil {
				return err
			}
		}
		return nil
	})
}

// work counts what the database has read for one connection of a store since it was
// opened: pages of an SQLite file, rows and entries of indexes of PostgreSQL.
func work(t *testing.T, s *Store) (n int) {
	t.Helper()
	if s.postgres {
		for _, q := range []string{`SELECT 0 FROM pg_stat_force_next_flush()`,
			`SELECT CAST((SELECT SUM(seq_tup_read) FROM pg_stat_user_tables) + (SELECT SUM(idx_tup_read) FROM pg_stat_user_indexes) AS BIGINT)`} {
			must(t, s.write.QueryRow(q).Scan(&n))
		}
		return n
	}
	for _, db := range []*sql.DB{s.read, s.write} {
		conn, err := db.Conn(t.Context())
		must(t, err)
		must(t, conn.Raw(func(c any) error {
			for _, op := range []sqlite.DBStatusOp{sqlite.DBStatusCacheHit, sqlite.DBStatusCacheMiss} {
				count, _, err := c.(*cachingConn).Unwrap().(sqlite.DBStatus).Status(op, false)
				if err != nil {
					return err
				}
				n += count
			}
			return nil
		}))
		must(t, conn.Close())
	}
	return n
}

// TestSeatingIsFlat: a viewer costs the database as much in a large audience as in a small one.
// Of a waiting room each hundred counts as one row.
func TestSeatingIsFlat(t *testing.T) {
	testtool.Slow(t)
	t.Run("sqlite", func(t *testing.T) {
		testFlat(t, 20, func() string { return filepath.Join(t.TempDir(), "db") })
	})
	t.Run("postgres", func(t *testing.T) {
		server := testpostgres.Start(t)
		migrated := migrated(t, server)
		testFlat(t, 100, func() string { return server.Copy(migrated) })
	})
}

func testFlat(t *testing.T, slack int, database func() string) {
	seat := func(who, ticket string) func(*testing.T, *Store, int64) {
		return func(t *testing.T, s *Store, n int64) {
			ask(t, s, viewer(fmt.Sprint("token ", n), fmt.Sprint(who, n), noon.Add(time.Duration(n)*time.Millisecond)), fmt.Sprint(ticket, n))
		}
	}
	for name, tc := range map[string]struct {
		seats   int64
		viewers [2]int64 // who come first, and then
		waiting [2]int64
		call    func(t *testing.T, s *Store, n int64)
	}{
		"one more viewer":      {1 << 40, [2]int64{1000, 5000}, [2]int64{}, seat("new", "new")},
		"a viewer with a seat": {1 << 40, [2]int64{1000, 5000}, [2]int64{}, seat("", "new")},
		"one more who waits":   {1000, [2]int64{1000, 0}, [2]int64{500, 4500}, seat("new", "new")},
		"who still waits":      {1000, [2]int64{1000, 0}, [2]int64{500, 4500}, seat("new", "")},
		"a new token": {1 << 40, [2]int64{1000, 5000}, [2]int64{}, func(t *testing.T, s *Store, n int64) {
			_, _, err := s.Renew(t.Context(), fmt.Sprint(n), viewer(fmt.Sprint("token ", n), "", noon))
			must(t, err)
		}},
		"the end of a seat": {1 << 40, [2]int64{1000, 5000}, [2]int64{}, func(t *testing.T, s *Store, n int64) {
			must(t, s.Kick(t.Context(), noon, "", fmt.Sprint(n)))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			s := open(t, database())
			s.read.SetMaxOpenConns(1)
			must(t, fillStream(t.Context(), s, tc.seats, 100, 0))
			for n := range int64(10) { // PostgreSQL keeps the plans that it makes for these
				tc.call(t, s, n+1)
			}
			var cost [2]int
			var last int64
			for size := range cost {
				first := 101 + last
				must(t, crowd(t.Context(), s, first, tc.viewers[size], tc.waiting[size]))
				last += cmp.Or(tc.waiting[size], tc.viewers[size])
				for _, who := range []string{"first", "second"} { // what is done once for an audience, and what PostgreSQL finds left of it
					who = fmt.Sprint(who, size)
					ask(t, s, viewer(who, who, noon), who)
				}
				const calls = 10
				before := work(t, s)
				for n := range int64(calls) {
					tc.call(t, s, 100+last-n)
				}
				cost[size] = (work(t, s) - before) / calls
			}
			t.Logf("reads %d and %d", cost[0], cost[1])
			if cost[1] > 2*cost[0]+slack {
				t.Errorf("reads %d, and %d in the large audience", cost[0], cost[1])
			}
		})
	}
}
