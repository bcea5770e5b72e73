package store

import (
	"errors"
	"testing"
	"time"
)

// testHold: a seat whose token was renewed elsewhere lasts as long as that, unless it is gone.
func testHold(t *testing.T, s *Store) {
	turn := 15 * time.Minute
	addStream(t, s, ptr(int64(1)), &turn)
	ask(t, s, viewer("a1", "a", noon), "")
	if at, err := s.TurnEnds(t.Context(), "st_a", "a"); err != nil || at == nil || !at.Equal(noon.Add(turn)) {
		t.Errorf("the turn ends %v, %v", at, err)
	}
	hold := func(until time.Duration, want int) {
		t.Helper()
		n, err := s.Hold(t.Context(), Token{ID: "a1", Expires: noon.Add(until)}, Token{ID: "unknown", Expires: noon.Add(until)})
		must(t, err)
		if n != want {
			t.Errorf("%d seats are held until %v, want %d", n, until, want)
		}
	}
	hold(time.Minute, 0) // it lasts longer
	hold(14*time.Minute, 1)
	if got := ask(t, s, viewer("b1", "b", noon.Add(13*time.Minute)), "ticket-b"); got != "1" {
		t.Errorf("the seat that is held is taken: %s", got)
	}
	if _, _, err := s.Renew(t.Context(), "a1", viewer("a2", "a", noon.Add(13*time.Minute))); err != nil {
		t.Errorf("renewed: %v", err)
	}
	must(t, s.Kick(t.Context(), noon.Add(13*time.Minute), "", "a1"))
	hold(time.Hour, 0)
	if _, err := s.TurnEnds(t.Context(), "st_a", "a"); !errors.Is(err, ErrNotFound) {
		t.Errorf("the turn of a seat that is gone: %v", err)
	}
}
