package store

import (
	"fmt"
	"path/filepath"
	"testing"
)

// TestParsed: an SQLite connection parses what it is asked again only once, also where two ask at a time,
// and a setting anew each time, since that is when SQLite obeys.
func TestParsed(t *testing.T) {
	s := open(t, filepath.Join(t.TempDir(), "db"))
	conn, err := s.write.Conn(t.Context())
	must(t, err)
	defer conn.Close()
	for range 2 {
		for level, name := range []string{"OFF", "NORMAL", "FULL"} {
			_, err := conn.ExecContext(t.Context(), `PRAGMA synchronous = `+name)
			must(t, err)
			var got int
			must(t, conn.QueryRowContext(t.Context(), `PRAGMA synchronous`).Scan(&got))
			if got != level {
				t.Errorf("synchronous is %d after it was set to %s", got, name)
			}
		}
	}

	const query = `SELECT $1 + n FROM (SELECT 1 AS n UNION ALL SELECT 2) AS two`
	idle := func() (n int) {
		must(t, conn.Raw(func(c any) error { n = len(c.(*cachingConn).idle); return nil }))
		return n
	}
	before := idle()
	for range 3 {
		var got []int
		rows, err := conn.QueryContext(t.Context(), query, 10)
		must(t, err)
		for rows.Next() {
			var outer, inner int
			must(t, rows.Scan(&outer))
			must(t, conn.QueryRowContext(t.Context(), query, 20).Scan(&inner))
			got = append(got, outer, inner)
		}
		must(t, rows.Err())
		if want := "[11 21 12 21]"; fmt.Sprint(got) != want {
			t.Errorf("got %v, want %s", got, want)
		}
	}
	if n := idle() - before; n != 1 {
		t.Errorf("%d more statements are kept, want 1", n)
	}
}
