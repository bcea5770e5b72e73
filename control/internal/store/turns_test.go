package store

import (
	"database/sql"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
)

// TestWritersTakeTurns: whoever came first is first to write. Else some would wait for so long that their
// calls fail while others hardly wait.
func TestWritersTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := open(t, filepath.Join(t.TempDir(), "db"))
		release := make(chan struct{})
		var order []int // the transactions are one after the other
		for n := range 200 {
			write := s.change
			if n%2 == 1 {
				write = s.changeUnsynced
			}
			go func() {
				err := write(t.Context(), "write", func(*sql.Tx) error {
					<-release
					order = append(order, n)
					return nil
				})
				if err != nil {
					t.Error(err)
				}
			}()
			synctest.Wait() // until it has its turn, or stands in line
		}
		close(release)
		synctest.Wait()
		if len(order) != 200 || !slices.IsSorted(order) {
			t.Errorf("written in the order %v", order)
		}
	})
}
