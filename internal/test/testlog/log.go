// Package testlog keeps the log of code under test, for reading while it runs.
package testlog

import (
	"bytes"
	"log/slog"
	"strings"
	"sync"
)

// Log keeps everything written to it. The zero value is ready.
type Log struct {
	mu sync.Mutex // guards b
	b  bytes.Buffer
}

// Write adds to the log.
func (l *Log) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(p)
}

// String returns the log so far.
func (l *Log) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}

// Count returns how often words occur.
func (l *Log) Count(words string) int { return strings.Count(l.String(), words) }

// Logger returns a logger that writes to the log at all levels.
func (l *Log) Logger() *slog.Logger {
	return slog.New(slog.NewTextHandler(l, &slog.HandlerOptions{Level: slog.LevelDebug}))
}
