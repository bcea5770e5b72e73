package control

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/store"
)

// TestPlacesOutliveAnOutage: hidden pages ask once a minute, and a little later after a failure. After a restart they
// keep their places ahead of later viewers.
func TestPlacesOutliveAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, err := New(t.Context(), settings(t), discard)
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		seats, before := int64(1), time.Now().Add(-time.Hour)
		if err := s.store.AddAccount(t.Context(), store.Account{Scope: "tn_a", SecretHash: "h", Created: before}); err != nil {
			t.Fatal(err)
		}
		if err := s.store.AddStream(t.Context(), store.Stream{ID: "st_a", Scope: "tn_a", Namespace: "a", Seats: &seats, Created: before}); err != nil {
			t.Fatal(err)
		}
		ask := func(at time.Time, who string, want int) {
			t.Helper()
			v := store.Token{ID: who + at.String(), Scope: "tn_a", Stream: "st_a", Subject: who, Issued: at, Expires: at.Add(2 * time.Hour)}
			if p, err := s.store.Seat(t.Context(), v, who); err != nil || p.Position != want {
				t.Errorf("%s is number %d, %v, want %d", who, p.Position, err, want)
			}
		}
		ask(before, "seated", 0)
		ask(before, "hidden", 1)
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan struct{})
		go func() { defer close(ended); _ = s.sweep(ctx) }()
		ask(time.Now(), "new", 1)
		time.Sleep(prunePeriod + 10*time.Second)
		ask(time.Now(), "hidden", 1)
		ask(time.Now(), "new", 2)
		stop()
		<-ended
	})
}

// TestLeap: a clock that was set forward is trusted after a while, or once it is set back.
func TestLeap(t *testing.T) {
	var l clockJumps
	for _, step := range []struct {
		clock, passed, by time.Duration
		settled           bool
	}{
		{time.Second, time.Second, 0, true},
		{time.Minute + 10*time.Second, 20 * time.Second, 0, true}, // normal drift
		{time.Hour + 30*time.Second, 30 * time.Second, time.Hour, false},
		{time.Hour + time.Minute, time.Minute, 0, false},
		{2 * time.Minute, 2 * time.Minute, -time.Hour, true}, // set back
		{time.Hour + 3*time.Minute, 3 * time.Minute, time.Hour, false},
		{time.Hour + 7*time.Minute, 7 * time.Minute, 0, false},
		{time.Hour + 8*time.Minute, 8 * time.Minute, 0, true},
	} {
		if by := l.observe(step.clock, step.passed); by != step.by || l.settled(step.passed) != step.settled {
			t.Errorf("after %v, the clock says %v: set by %v, settled %v; want %v, %v", step.passed, step.clock, by, l.settled(step.passed), step.by, step.settled)
		}
	}
}
