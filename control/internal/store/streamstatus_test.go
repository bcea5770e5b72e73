package store

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/onair"
)

func testStreamStatus(t *testing.T, s *Store) {
	ctx, v, w := t.Context(), addStream(t, s, nil, nil), s.NewWatch()
	_, err := w.Claim(ctx, false)
	must(t, err)
	point := func(minutes, viewers int64) onair.Point {
		return onair.Point{Start: noon.Add(time.Duration(minutes) * time.Minute), Viewers: viewers, Bitrate: 1000}
	}
	status := onair.Status{Stream: v.ID, Scope: v.Scope, Live: true, Since: noon, Encoder: "a", Viewers: 2, Peak: 9, PeakAt: noon, Bitrate: 5, Open: point(60, 2)}
	must(t, w.Save(ctx, []onair.Update{{Status: status, Closed: point(0, 9)}, {Status: onair.Status{Stream: "st_deleted"}}}))
	must(t, w.Save(ctx, []onair.Update{{Status: status, Closed: point(1, 4)}}))
	if got, err := s.OnAir().Active(ctx); err != nil || !slices.Equal(got, []onair.Status{status}) {
		t.Errorf("active: %+v, %v", got, err)
	}
	history := func(step onair.Step, want ...onair.Point) {
		t.Helper()
		if got, err := s.OnAir().History(ctx, noon, v.ID, step); err != nil || !slices.Equal(got, want) {
			t.Errorf("by %v: %v, %v; want %v", step.Length, got, err, want)
		}
	}
	history(onair.Minutes, point(0, 9), point(1, 4), point(60, 2))
	must(t, s.OnAir().Prune(ctx, noon.Add(onair.Minutes.Keep+time.Second)))
	history(onair.Minutes, point(1, 4), point(60, 2))
	history(onair.Hours, point(0, 9), point(60, 2))
	if got, err := s.OnAir().Statuses(ctx, v.ID, "st_deleted"); err != nil || len(got) != 1 {
		t.Errorf("after pruning: %+v, %v", got, err)
	}
}

// testWatch is for PostgreSQL. It lets no lease expire, and does not rely on one that lasts.
func testWatch(t *testing.T, s *Store) {
	ctx, a, b := t.Context(), s.NewWatch(), s.NewWatch()
	claim := func(w *Watch, deaf, wantKept bool) {
		t.Helper()
		if kept, err := w.Claim(ctx, deaf); err != nil || kept != wantKept {
			t.Fatalf("Claim = %v, %v; want %v", kept, err, wantKept)
		}
	}
	holder := func(holds, other *Watch) {
		t.Helper()
		must(t, holds.Save(ctx, nil))
		if err := other.Save(ctx, nil); !errors.Is(err, ErrNoWatch) {
			t.Fatalf("the other instance saves: %v", err)
		}
	}
	claim(a, true, false)
	claim(a, true, true)
	holder(a, b)
	claim(b, false, false)
	holder(b, a)
	b.Leave(ctx)
	claim(a, true, false)
	holder(a, b)
}
