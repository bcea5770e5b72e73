package store

import (
	"fmt"
	"path/filepath"
	"testing"
	"testing/synctest"
)

// TestWaitersShareTransactions: those who ask again while the store is busy are noted together.
func TestWaitersShareTransactions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := open(t, filepath.Join(t.TempDir(), "db"))
		const count = 20
		must(t, fillStream(t.Context(), s, 1, 1, count))
		ask(t, s, viewer("first", "first", noon), "1") // which counts the viewers
		busy, err := s.write.Conn(t.Context())
		must(t, err)
		later := noon.Add(seenPeriod)
		for n := range count {
			go func() {
				ticket := fmt.Sprint(n + 1)
				p, err := s.Seat(t.Context(), viewer(ticket, ticket+"?", later), ticket)
				if err != nil || p.Position != n+1 {
					t.Errorf("%s waits at %d, %v", ticket, p.Position, err)
				}
			}()
		}
		synctest.Wait()
		if s.seen.next == nil || len(s.seen.next.all) != count {
			t.Errorf("not all %d are noted together: %+v", count, s.seen.next)
		}
		must(t, busy.Close())
		synctest.Wait()
		var noted int
		must(t, s.read.QueryRow(`SELECT COUNT(*) FROM waiting WHERE seen_ms = $1`, toMs(later)).Scan(&noted))
		if noted != count {
			t.Errorf("%d of %d are noted", noted, count)
		}
		if err := s.markSeen(t.Context(), &seenWrite{stream: "st_a", ticket: "none"}); err != ErrNotFound {
			t.Errorf("somebody who does not wait: %v", err)
		}
	})
}
