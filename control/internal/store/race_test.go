package store

import (
	"database/sql"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"
)

// testKickAgainstRenewal: who renews all the time is kicked all the same.
func testKickAgainstRenewal(t *testing.T, s *Store) {
	addStream(t, s, nil, nil)
	for round := range 20 {
		id := fmt.Sprint(round)
		ask(t, s, viewer(id, id, noon), "")
		var wg sync.WaitGroup
		wg.Go(func() {
			if err := s.Kick(t.Context(), noon, "", id); err != nil {
				t.Errorf("Kick: %v", err)
			}
		})
		for n := range 4 {
			wg.Go(func() {
				if _, _, err := s.Renew(t.Context(), id, viewer(fmt.Sprint(id, "-", n), "", noon)); err != nil && !errors.Is(err, ErrEnded) {
					t.Errorf("Renew: %v", err)
				}
			})
		}
		wg.Wait()
		if left, err := s.Tokens(t.Context(), noon, "", "", "", 10); err != nil || len(left) > 0 {
			t.Fatalf("a kicked viewer has %+v, %v", left, err)
		}
	}
}

// testEndsAtOnce: seats that end for several reasons, and on several instances, at the same
// time do not wait for each other in a circle.
func testEndsAtOnce(t *testing.T, s *Store) {
	const seats = 100
	addStream(t, s, nil, ptr(time.Minute))
	var id [seats]string
	for n := range seats {
		id[n] = fmt.Sprintf("%03d", n)
		must(t, s.changeUnsynced(t.Context(), "seat", func(tx *sql.Tx) error {
			_, err := tx.Exec(`INSERT INTO seats (stream, subject, since_ms, turn_ends_ms, expires_ms) VALUES ('st_a', $1, 0, $2, $3)`, id[n], toMs(noon), toMs(noon.Add(time.Hour)))
			return errors.Join(err, addToken(t.Context(), tx, viewer(id[n], id[n], noon)))
		}))
	}
	var wg sync.WaitGroup
	for range 2 {
		wg.Go(func() {
			if _, err := s.EndTurns(t.Context(), noon); err != nil {
				t.Errorf("EndTurns: %v", err)
			}
		})
	}
	for n := range seats {
		wg.Go(func() {
			if err := s.Kick(t.Context(), noon, "", id[seats-1-n]); err != nil && !errors.Is(err, ErrNotFound) {
				t.Errorf("Kick: %v", err)
			}
		})
	}
	wg.Wait()
	if got := closedIDs(t, s); len(got) != seats {
		t.Errorf("%d tokens are closed, want %d", len(got), seats)
	}
}

// testCircle: transactions that wait for each other both happen.
func testCircle(t *testing.T, s *Store) {
	addStream(t, s, nil, nil)
	must(t, s.AddStream(t.Context(), Stream{ID: "st_b", Scope: "tn_a", Namespace: "b", Created: noon}))
	var begun, done sync.WaitGroup
	begun.Add(2)
	for _, order := range [][2]string{{"st_a", "st_b"}, {"st_b", "st_a"}} {
		first := sync.OnceFunc(begun.Done)
		done.Go(func() {
			err := s.change(t.Context(), "lock both", func(tx *sql.Tx) error {
				if err := lockStream(t.Context(), tx, order[0]); err != nil {
					return err
				}
				first()
				begun.Wait()
				return lockStream(t.Context(), tx, order[1])
			})
			if err != nil {
				t.Error(err)
			}
		})
	}
	done.Wait()
}
