package store

import (
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"
)

// receipt is one of an hour.
func receipt(answer string, at time.Time) *Receipt {
	return &Receipt{ID: "r", Owner: "tn_a", Answer: answer, Issued: at, Expires: at.Add(time.Hour)}
}

func testReceipts(t *testing.T, s *Store) {
	add := func(scope string, at time.Time) error {
		return s.AddAccount(WithReceipt(t.Context(), receipt(scope, at)), Account{Scope: scope, Created: at})
	}
	var racing sync.WaitGroup
	for i := range 8 {
		racing.Go(func() {
			if err := add(fmt.Sprint("tn_", i), noon); err != nil && !errors.Is(err, ErrRepeated) {
				t.Error(err)
			}
		})
	}
	racing.Wait()
	all, err := s.Accounts(t.Context(), "", 10)
	must(t, err)
	winner, err := s.Receipts().Answer(t.Context(), noon, "r")
	if len(all) != 1 || all[0].Scope != winner {
		t.Fatalf("accounts %+v with the answer %q, %v", all, winner, err)
	}

	later := noon.Add(time.Hour)
	for at, want := range map[time.Time]int64{noon: 1, later: 0} {
		if n, err := s.Held(t.Context(), at, "tn_a", HeldReceipts); n != want || err != nil {
			t.Errorf("at %v, Held = %d, %v, want %d", at, n, err, want)
		}
	}
	if err := add(winner, later); !errors.Is(err, ErrExists) {
		t.Errorf("the same account again: %v", err)
	}
	if got, err := s.Receipts().Answer(t.Context(), later, "r"); !errors.Is(err, ErrNotFound) {
		t.Errorf("after its expiry and a failed change, Answer = %q, %v", got, err)
	}
	must(t, add("tn_later", later))

	must(t, s.Prune(t.Context(), later, noon))
	if got, err := s.Receipts().Answer(t.Context(), later, "r"); got != "tn_later" {
		t.Errorf("Answer = %q, %v, want that of the key's second use", got, err)
	}
	must(t, s.Prune(t.Context(), later.Add(time.Hour), noon))
	if got, err := s.Receipts().Answer(t.Context(), later, "r"); !errors.Is(err, ErrNotFound) {
		t.Errorf("after pruning, Answer = %q, %v", got, err)
	}
}
