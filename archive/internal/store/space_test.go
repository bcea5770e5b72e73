package store

import (
	"errors"
	"log/slog"
	"sync/atomic"
	"testing"
	"time"
)

func TestReserveIsKeptWithABucket(t *testing.T) {
	for _, ringBuffer := range []bool{false, true} {
		var free atomic.Int64
		s, _ := open(t, t.TempDir(), Options{Bucket: new(fakeBucket), Space: func() (int64, int64, error) { return free.Load(), 1 << 30, nil }})
		free.Store(9990)
		s.Retain(t.Context(), Policy{MinFree: 10_000, RingBuffer: ringBuffer, Hold: day})
		if !s.Stopped() {
			t.Errorf("ring buffer %t: it records into the reserve", ringBuffer)
		}
		free.Store(10_000)
		s.CheckSpace()
		if s.Stopped() {
			t.Errorf("ring buffer %t: it has not resumed", ringBuffer)
		}
	}
}

func TestFailedWriteIsRemembered(t *testing.T) {
	s := &Store{log: slog.New(slog.DiscardHandler)}
	if s.Unwritable(time.Now()) {
		t.Error("it is unwritable before any failure")
	}
	_ = s.writeFailed(errors.New("input/output error"))
	if !s.Unwritable(time.Now()) || s.Unwritable(time.Now().Add(writeErrorMemory)) {
		t.Errorf("want it unwritable for %v", writeErrorMemory)
	}
}
