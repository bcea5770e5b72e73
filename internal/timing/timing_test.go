package timing

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestSleep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cause, began := errors.New("over"), time.Now()
		ctx, cancel := context.WithTimeoutCause(t.Context(), time.Minute, cause)
		defer cancel()
		if err := Sleep(ctx, time.Second); err != nil || time.Since(began) != time.Second {
			t.Errorf("a short sleep returns %v after %v", err, time.Since(began))
		}
		if err := Sleep(ctx, time.Hour); !errors.Is(err, cause) || time.Since(began) != time.Minute {
			t.Errorf("a long sleep returns %v after %v", err, time.Since(began))
		}
	})
}

func TestTicks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
		defer cancel()
		want := []time.Time{time.Now().Add(2 * time.Second), time.Now().Add(4 * time.Second)}
		if got := slices.Collect(Ticks(ctx, 2*time.Second)); !slices.EqualFunc(got, want, time.Time.Equal) {
			t.Errorf("ticks at %v, want %v", got, want)
		}
		for range Ticks(t.Context(), time.Second) {
			break // the runtime panics if another tick follows
		}
	})
}
