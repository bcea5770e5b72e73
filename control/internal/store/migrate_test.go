package store

import (
	"database/sql"
	"path/filepath"
	"testing"
)

// TestLockedAtTheStart: of several programs that begin with a new file one makes it ready, and SQLite refuses the others
// meanwhile. They try again.
func TestLockedAtTheStart(t *testing.T) {
	at := filepath.Join(t.TempDir(), "db")
	first, err := sql.Open("sqlite", at)
	must(t, err)
	defer first.Close()
	first.SetMaxOpenConns(1)
	for _, step := range []string{`CREATE TABLE begun (n INT)`, `BEGIN`, `SELECT * FROM begun`, `INSERT INTO begun VALUES (1)`} {
		_, err := first.Exec(step)
		must(t, err)
	}
	s, err := Open(at)
	must(t, err)
	defer s.Close()
	tries := 0
	err = whileLocked(t.Context(), func() error {
		tries++
		err := s.write.PingContext(t.Context())
		if tries == 1 {
			if err == nil {
				t.Error("the file was not locked")
			}
			_, err := first.Exec(`COMMIT`)
			must(t, err)
		}
		return err
	})
	if err != nil || tries != 2 {
		t.Errorf("%v after %d tries, want the second to succeed", err, tries)
	}
}
