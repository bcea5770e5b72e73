package store

import (
	"errors"
	"log/slog"
	"testing"
	"time"
)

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
