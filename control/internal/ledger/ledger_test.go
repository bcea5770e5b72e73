package ledger

import (
	"context"
	"errors"
	"maps"
	"reflect"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

var newYear = time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC).UnixMilli()

const minute = 60_000

func TestUsageBelongsToItsHour(t *testing.T) {
	for name, c := range map[string]struct {
		readings []Reading
		want     map[int64]int64 // sent, by hours after New Year
	}{
		"a reading at the full hour":  {[]Reading{{At: newYear, Sent: 900}, {At: newYear + 30*minute, Sent: 1000}}, map[int64]int64{-1: 900, 0: 100}},
		"without one it flows evenly": {[]Reading{{At: newYear + 90*minute, Sent: 1000}}, map[int64]int64{-1: 250, 0: 500, 1: 250}},
		"an older reading adds nothing": {
			[]Reading{{At: newYear + 30*minute, Sent: 1000}, {At: newYear - minute, Sent: 400}}, map[int64]int64{-1: 500, 0: 500}},
		"the clock was set back": {[]Reading{{At: newYear, Sent: 900}, {At: newYear - 150*minute, Sent: 1000}}, map[int64]int64{-1: 900, -3: 100}},
	} {
		b, got := make(Book), make(map[int64]int64)
		b.Advance(Reading{At: newYear - 30*minute}, Session{Readings: c.readings})
		for e, n := range b {
			got[(e.Start-newYear)/Hour] = n.Sent
		}
		if !maps.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

func TestAWrongClockCostsLittle(t *testing.T) {
	b := make(Book)
	b.Advance(Reading{}, Session{Readings: []Reading{{At: newYear, Sent: 1 << 50}}})
	var sum Counts
	for _, c := range b {
		sum = sum.Plus(c)
	}
	if len(b) > 31*24 || sum.Sent != 1<<50 {
		t.Errorf("%d hours with %d bytes", len(b), sum.Sent)
	}
}

func TestPlan(t *testing.T) {
	at := func(hours float64) int64 { return newYear + int64(hours*float64(Hour)) }
	now, hoursFrom := time.UnixMilli(at(100.5)), at(24)
	for name, c := range map[string]struct {
		from, to float64
		q        Query
		want     []Span
		edges    int
	}{
		"days":                    {24, 72, Query{}, []Span{{DailyAccount, at(24), at(72)}}, 0},
		"hours at both ends":      {30.5, 75.5, Query{Streams: true}, []Span{{Hourly, at(30), at(48)}, {Daily, at(48), at(72)}, {Hourly, at(72), at(75)}}, 2},
		"the present hour":        {99, 100.5, Query{}, []Span{{Hourly, at(99), at(101)}}, 0},
		"a part of this hour":     {99, 100.2, Query{}, []Span{{Hourly, at(99), at(100)}}, 1},
		"a moment ago":            {99, 100.499, Query{}, []Span{{Hourly, at(99), at(101)}}, 1},
		"hours that are gone":     {5, 30, Query{Period: Hour}, []Span{{DailyAccount, at(0), at(24)}, {Hourly, at(24), at(30)}}, 1},
		"days divided into hours": {24, 72, Query{Period: Hour}, []Span{{Hourly, at(24), at(72)}}, 0},
	} {
		c.q.From, c.q.To = time.UnixMilli(at(c.from)), time.UnixMilli(at(c.to))
		if p := PlanOf(c.q, now, hoursFrom); !reflect.DeepEqual(p.Spans, c.want) || len(p.Edges) != c.edges {
			t.Errorf("%s: %+v, want %+v and %d edges", name, p, c.want, c.edges)
		}
	}
}

// slowStore takes 100 ms for each transaction.
type slowStore struct {
	sizes []int
	err   error
}

func (s *slowStore) Book(_ context.Context, sessions []Session) (Outcome, error) {
	time.Sleep(100 * time.Millisecond)
	s.sizes = append(s.sizes, len(sessions))
	return Outcome{}, s.err
}

func TestReportsShareTransactions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := &slowStore{err: errors.New("the disk is full")}
		w := NewWriter(store, func(Outcome) { t.Error("booked a failure") })
		ctx, stop := context.WithCancel(t.Context())
		var running, writing sync.WaitGroup
		running.Go(func() { _ = w.Run(ctx) })
		for i := range 50 {
			writing.Go(func() {
				time.Sleep(time.Duration(i) * 10 * time.Millisecond)
				if err := w.Write(t.Context(), make([]Session, 1)); !errors.Is(err, store.err) {
					t.Errorf("Write = %v", err)
				}
			})
		}
		writing.Wait()
		stop()
		running.Wait()
		if !reflect.DeepEqual(store.sizes, []int{1, 49}) {
			t.Errorf("transactions of %v sessions, want the first at once and the rest together", store.sizes)
		}
		if err := w.Write(t.Context(), make([]Session, 1)); !errors.Is(err, context.Canceled) {
			t.Errorf("after the end: %v", err)
		}
	})
}

func TestALateReportIsDivided(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := new(slowStore)
		w := NewWriter(store, func(Outcome) {})
		go func() { _ = w.Run(t.Context()) }()
		err := w.Write(t.Context(), slices.Repeat([]Session{{Readings: make([]Reading, 25)}}, 1000))
		if err != nil || !slices.Equal(store.sizes, []int{400, 400, 200}) {
			t.Errorf("transactions of %v sessions, %v", store.sizes, err)
		}
	})
}
