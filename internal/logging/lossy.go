package logging

import (
	"bytes"
	"io"
	"time"
)

// lossy is a writer that never blocks for long. While nobody reads the log (a pager, a log driver or a journal that
// hangs), lines are dropped instead of delaying sessions. Only one Write at a time.
type lossy struct {
	w    io.Writer
	busy chan struct{}         // held while w is being written to
	lost int                   // lines dropped since the last one that was written
	note func(lost int) []byte // returns the line that reports them
}

// writeTimeout is how long Write waits for a line to be written. The following lines are then dropped.
const writeTimeout = time.Second

// Write returns when the line is written, or after writeTimeout.
func (l *lossy) Write(line []byte) (int, error) {
	select {
	case l.busy <- struct{}{}:
	default:
		l.lost++
		return len(line), nil
	}
	text := bytes.Clone(line)
	if l.lost > 0 {
		text = append(l.note(l.lost), text...)
		l.lost = 0
	}
	done := make(chan struct{})
	go func() { // not waited for, because it may block forever
		defer close(done)
		defer func() { <-l.busy }()
		_, _ = l.w.Write(text)
	}()
	late := time.NewTimer(writeTimeout)
	defer late.Stop()
	select {
	case <-done:
	case <-late.C:
	}
	return len(line), nil
}
