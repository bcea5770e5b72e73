package launch

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
)

// logBytes is how large a log may get. What was there before is then kept in a second file, and
// what was in that one is lost.
const logBytes = 8 << 20

// tailBytes and tailLines bound what is shown of the end of a log.
const tailBytes, tailLines = 4 << 10, 10

// Log takes the output of a process. The zero value keeps only the end, in memory; [CreateLog] adds a file.
type Log struct {
	also io.Writer // gets the same

	mu   sync.Mutex // guards the rest
	tail []byte
	f    *os.File // nil = none
	size int
}

// CreateLog opens the file, and continues it if it exists. also gets everything, too, unless it is nil.
func CreateLog(name string, also io.Writer) (*Log, error) {
	f, err := os.OpenFile(name, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	size, err := f.Seek(0, io.SeekEnd)
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return &Log{also: also, f: f, size: int(size)}, nil
}

// Write never keeps the process that writes from its work: what the disk does not take is lost.
func (l *Log) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.tail = append(l.tail, p[max(0, len(p)-tailBytes):]...)
	l.tail = l.tail[max(0, len(l.tail)-tailBytes):]
	if l.f == nil {
		return len(p), nil
	}
	l.size += len(p)
	if l.size > logBytes {
		l.turnLocked(len(p))
	}
	_, _ = l.f.Write(p)
	if l.also != nil {
		_, _ = l.also.Write(p)
	}
	return len(p), nil
}

// turnLocked goes on in a new file, in which size bytes are about to be.
func (l *Log) turnLocked(size int) {
	name := l.f.Name()
	err := os.Rename(name, name+".1")
	f, err2 := os.OpenFile(name, os.O_CREATE|os.O_RDWR|os.O_TRUNC, 0o600)
	if errors.Join(err, err2) != nil {
		return
	}
	_ = l.f.Close()
	l.f, l.size = f, size
}

// Tail returns the last lines.
func (l *Log) Tail() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	lines := bytes.Split(bytes.TrimSpace(l.tail), []byte("\n"))
	return string(bytes.Join(lines[max(0, len(lines)-tailLines):], []byte("\n")))
}

// Explain adds the last lines to an error.
func (l *Log) Explain(err error) error {
	if tail := l.Tail(); tail != "" {
		return fmt.Errorf("%w; the end of its log:\n%s", err, tail)
	}
	return err
}

// Close closes the file.
func (l *Log) Close() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.f.Close()
}

// OneByOne lets several processes write to w, one at a time.
func OneByOne(w io.Writer) io.Writer { return &turns{w: w} }

type turns struct {
	mu sync.Mutex // guards w
	w  io.Writer
}

func (t *turns) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.w.Write(p)
}
