package control

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

func TestPageCacheReadsEachKeyAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c pageCache[int]
		get := func(ctx context.Context, key string, value int, takes time.Duration) (int, error) {
			return c.get(ctx, key, func(context.Context, time.Time) (int, error) {
				time.Sleep(takes)
				return value, nil
			})
		}
		began := time.Now()
		go func() { _, _ = get(t.Context(), "slow", 1, time.Second) }() // the last call checks its result
		synctest.Wait()
		if got, err := get(t.Context(), "quick", 2, 0); got != 2 || err != nil || time.Since(began) > 0 {
			t.Errorf("another key: %d, %v after %v", got, err, time.Since(began))
		}
		gone, cancel := context.WithCancel(t.Context())
		cancel()
		if _, err := get(gone, "slow", 3, 0); !errors.Is(err, context.Canceled) {
			t.Errorf("a reader who has left: %v", err)
		}
		if got, err := get(t.Context(), "slow", 4, 0); got != 1 || err != nil {
			t.Errorf("the same key: %d, %v", got, err)
		}
	})
}

func TestFullPageCacheLosesItsOldest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c pageCache[int]
		isRead := func(key int) (read bool) {
			time.Sleep(time.Millisecond)
			_, err := c.get(t.Context(), fmt.Sprint(key), func(context.Context, time.Time) (int, error) {
				read = true
				return key, nil
			})
			return read || err != nil
		}
		for key := range maxCachedPages + 1 {
			isRead(key)
		}
		if isRead(1) || !isRead(0) {
			t.Error("not just the oldest key was evicted")
		}
	})
}
