package store

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/internal/media/events"
)

func timedEvent(v Stream, id any, due time.Time) TimedEvent {
	e := events.Event{ID: fmt.Sprint(id), Type: "bid", Run: "first", Value: []byte(`{"a":"<é>"}`)}
	return TimedEvent{Event: e, Stream: v.ID, Time: time.Hour + due.Sub(noon), Due: due}
}

func testTimedEvents(t *testing.T, s *Store) {
	ctx, table, v := t.Context(), s.TimedEvents(), addStream(t, s, nil, nil)
	shown, overdue, later := timedEvent(v, 1, noon), timedEvent(v, 2, noon.Add(2*time.Second)), timedEvent(v, 3, noon.Add(time.Minute))
	later.Public = true
	for _, e := range []TimedEvent{shown, overdue, later} {
		must(t, table.Add(ctx, noon, e, 10))
	}
	if err := table.Add(ctx, noon, shown, 10); !errors.Is(err, ErrExists) {
		t.Errorf("the same id again: %v", err)
	}
	all, err := table.After(ctx, v.ID, "first", 0)
	must(t, err)
	if len(all) != 3 || all[0].Sequence >= all[1].Sequence {
		t.Fatalf("the events are %+v", all)
	}
	shown.Sequence, overdue.Sequence, later.Sequence = all[0].Sequence, all[1].Sequence, all[2].Sequence
	expect := func(run string, after int64, want ...TimedEvent) {
		t.Helper()
		got, err := table.After(ctx, v.ID, run, after)
		must(t, err)
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("run %s after %d (-want +got):\n%s", run, after, diff)
		}
	}
	expect("first", 0, shown, overdue, later)
	expect("first", overdue.Sequence, later)

	// The first run ends after 1 s. The second is at 7 s when 3 s have passed.
	must(t, table.CarryOver(ctx, noon.Add(3*time.Second), v.ID, "second", 7*time.Second, noon.Add(time.Second)))
	overdue.Run, overdue.Time = "second", 7*time.Second
	later.Run, later.Time = "second", 64*time.Second
	expect("first", 0, shown)
	expect("second", 0, overdue, later)

	for at, want := range map[time.Duration]map[string]int64{119 * time.Second: {v.ID: later.Sequence}, 2 * time.Minute: {}} {
		newest, err := table.Newest(ctx, noon.Add(at))
		if err != nil || !cmp.Equal(newest, want) {
			t.Errorf("after %v the newest are %v, %v; want %v", at, newest, err, want)
		}
	}
	must(t, table.EndShow(ctx, v.ID, "second", noon.Add(time.Second)))
	expect("first", 0)
	expect("second", 0, overdue, later)
	must(t, s.Prune(ctx, noon.Add(2*time.Minute), noon))
	expect("second", 0)
}

func testLimitsOfTimedEvents(t *testing.T, s *Store) {
	ctx, table, v := t.Context(), s.TimedEvents(), addStream(t, s, nil, nil)
	next := 0
	add := func(after, lasts time.Duration, size int) error {
		next++
		e := timedEvent(v, next, noon.Add(after))
		e.Duration = lasts
		return table.Add(ctx, noon.Add(after), e, size)
	}
	for range events.Burst {
		must(t, add(0, 0, 10))
	}
	const period = time.Second / events.Rate
	if err := add(period-time.Millisecond, 0, 10); !errors.Is(err, events.ErrRate) {
		t.Errorf("beyond the burst: %v", err)
	}
	must(t, add(period, 0, 10))

	must(t, add(time.Minute, time.Hour, events.MaxWindowSize-10))
	must(t, add(time.Minute, time.Second, 10))
	if err := add(time.Minute, 0, 1); !errors.Is(err, events.ErrFull) {
		t.Errorf("beyond the window: %v", err)
	}
	must(t, add(time.Minute+time.Second, 0, 10))
}
