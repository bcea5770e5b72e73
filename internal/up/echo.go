package up

import (
	"bytes"
	"fmt"
	"io"
	"regexp"
	"sync/atomic"
)

// maxLine is the length at which a line without an end is passed on.
const maxLine = 64 << 10

// routine matches the start of a log line below the level of warnings, as text or JSON.
var routine = regexp.MustCompile(`^(time=\S+ level=|\{"time":"[^"]+","level":")(DEBUG|INFO)`)

// premature matches the warnings of a part that has started before what it needs.
var premature = regexp.MustCompile(`"relay does not answer"|"process of the relay unknown"|-scope\.json: no such file`)

// echo passes the lines of a part's log on with its name in front.
type echo struct {
	to      io.Writer
	part    string
	all     bool         // also the routine ones
	started *atomic.Bool // all parts have

	pending []byte
}

func (e *echo) Write(p []byte) (int, error) {
	for e.pending = append(e.pending, p...); ; {
		line, rest, whole := bytes.Cut(e.pending, []byte("\n"))
		if !whole && len(line) < maxLine {
			return len(p), nil
		}
		if e.pending = rest; e.all || !routine.Match(line) && (e.started.Load() || !premature.Match(line)) {
			_, _ = fmt.Fprintf(e.to, "%s: %s\n", e.part, line) // the log file has it
		}
	}
}
