package store

import (
	"database/sql"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"
)

// testChanges: an entry is saved with its change or not at all, and the trail is bounded by age and count.
func testChanges(t *testing.T, s *Store) {
	recorded := func(c Change) *Recording { return &Recording{Change: func() Change { return c }} }
	anna := Change{At: noon, Who: "anna", Operator: true, Call: "cordon", Target: "fleet/n/cordon", From: "::1", Details: `{"on":true}`}
	r := recorded(anna)
	ctx := WithRecording(t.Context(), r)
	must(t, s.Cordon(ctx, noon, "n", true))
	must(t, s.Cordon(ctx, noon, "m", true)) // the same call
	failed := recorded(anna)
	if err := s.RemoveAccount(WithRecording(t.Context(), failed), noon, "tn_none"); !errors.Is(err, ErrNotFound) || failed.Saved || !r.Saved {
		t.Errorf("%v, saved %v, before %v", err, failed.Saved, r.Saved)
	}
	all, err := s.Changes(t.Context(), "", time.Time{}, 10)
	must(t, err)
	if len(all) != 1 {
		t.Fatalf("%d entries, want 1: %+v", len(all), all)
	}
	if anna.ID = all[0].ID; all[0] != anna {
		t.Errorf("saved %+v, want %+v", all[0], anna)
	}

	for n := range 3 {
		must(t, s.Record(WithRecording(t.Context(), recorded(Change{At: noon.Add(time.Duration(n+1) * time.Hour), Who: fmt.Sprint(n)}))))
	}
	who := func(after string, since time.Time, limit int) (names string) {
		t.Helper()
		all, err := s.Changes(t.Context(), after, since, limit)
		must(t, err)
		for _, c := range all {
			names += c.Who + " "
		}
		return names
	}
	for want, got := range map[string]string{
		"1 2 ":        who("", time.Time{}, 2), // the newest
		"0 1 ":        who(anna.ID, time.Time{}, 2),
		"2 ":          who("", noon.Add(3*time.Hour), 9),
		"anna 0 1 2 ": who("", noon, 9),
	} {
		if got != want {
			t.Errorf("entries %q, want %q", got, want)
		}
	}

	soon, want := noon.Add(4*time.Hour), ""
	for n := range 20 {
		must(t, s.Record(WithRecording(t.Context(), recorded(Change{At: soon, Who: fmt.Sprint(n)}))))
		want += fmt.Sprint(n, " ")
	}
	if got := who("", soon, 20); got != want {
		t.Errorf("changes of one millisecond: %q, want %q", got, want)
	}

	must(t, s.change(t.Context(), "fill", func(tx *sql.Tx) error {
		_, err := tx.Exec(`WITH RECURSIVE c(n) AS (SELECT 1 UNION ALL SELECT n+1 FROM c WHERE n < $1)
			INSERT INTO changes (id, at_ms, who, operator, call, target, origin, details) SELECT 'f' || CAST(100000 + n AS TEXT), 1, 'crowd', 0, '', '', '', '' FROM c`, MaxChanges)
		return err
	}))
	must(t, s.Prune(t.Context(), noon, noon))
	if got := who("", noon.Add(-ChangesKeep), 25); got != "anna 0 1 2 "+want+"crowd " {
		t.Errorf("left beside an account that fills the trail: %q", got)
	}
	if n := strings.Count(who("", noon.Add(-ChangesKeep), 2*MaxChanges), " "); n != 1+MaxChanges {
		t.Errorf("%d entries are left, want the operator's and %d", n, MaxChanges)
	}
	must(t, s.Prune(t.Context(), soon.Add(ChangesKeep+time.Minute), noon))
	if got := who("", noon.Add(-ChangesKeep), 1); got != "crowd " {
		t.Errorf("left after a year: %q", got)
	}
}
