package store

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// TestAccountsTakeTurns: a writer does not wait for all the writers of another account that came before it.
func TestAccountsTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db := &database{fifo: make(fifo, 1)}
		write := func(scope string) {
			leave, err := db.awaitTurn(WithAccount(t.Context(), scope))
			if err != nil {
				t.Error(err)
				return
			}
			time.Sleep(time.Second)
			leave()
		}
		var all sync.WaitGroup
		for range 100 {
			all.Go(func() { write("tn_greedy") })
		}
		synctest.Wait()
		began := time.Now()
		write("tn_modest")
		if took := time.Since(began); took != 2*time.Second {
			t.Errorf("a write of a second took %v, want 2s", took)
		}
		all.Wait()
		if len(db.lines.all) != 0 {
			t.Errorf("%d lines are left", len(db.lines.all))
		}
	})
}
