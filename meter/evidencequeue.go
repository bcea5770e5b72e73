package meter

import (
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/moqmesh/moqmesh/internal/evidence"
)

const (
	// maxQueuedEvidence, in bytes, holds a minute of 10,000 viewers, or hours of a few streams.
	maxQueuedEvidence = 4 << 20
	// evidencePerUpload is the size in bytes from which an upload gets no further series.
	evidencePerUpload = 256 << 10
)

// evidenceQueue keeps encoded series until an API has taken them. When it is full, it drops the oldest of viewers, and those of
// streams only after all of these. It is safe for concurrent use.
type evidenceQueue struct {
	dropped atomic.Uint64 // parts of series that no API will get

	mu      sync.Mutex // guards what follows
	waiting encodedSeries
	bytes   int
}

// encodedSeries are parts of series, each list with the oldest first.
type encodedSeries struct{ streams, viewers []json.RawMessage }

func (s encodedSeries) len() int { return len(s.streams) + len(s.viewers) }

func (s encodedSeries) all() []json.RawMessage { return slices.Concat(s.streams, s.viewers) }

func (q *evidenceQueue) add(series []evidence.Series) error {
	q.mu.Lock()
	defer q.mu.Unlock()
	defer q.trimLocked()
	for _, s := range series {
		encoded, err := json.Marshal(s)
		if err != nil {
			return fmt.Errorf("encode evidence: %w", err)
		}
		list := &q.waiting.streams
		if s.Observer.OfViewer() {
			list = &q.waiting.viewers
		}
		*list = append(*list, encoded)
		q.bytes += len(encoded)
	}
	return nil
}

// take removes and returns the series of one upload.
func (q *evidenceQueue) take() (part encodedSeries) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for before := q.bytes; q.waiting.len() > 0 && part.len() < evidence.MaxSeries && before-q.bytes < evidencePerUpload; {
		if len(q.waiting.streams) > 0 {
			part.streams = append(part.streams, q.shiftLocked(&q.waiting.streams))
		} else {
			part.viewers = append(part.viewers, q.shiftLocked(&q.waiting.viewers))
		}
	}
	return part
}

// putBack undoes take.
func (q *evidenceQueue) putBack(part encodedSeries) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, encoded := range part.all() {
		q.bytes += len(encoded)
	}
	q.waiting = encodedSeries{append(part.streams, q.waiting.streams...), append(part.viewers, q.waiting.viewers...)}
	q.trimLocked()
}

func (q *evidenceQueue) trimLocked() {
	for _, list := range []*[]json.RawMessage{&q.waiting.viewers, &q.waiting.streams} {
		for q.bytes > maxQueuedEvidence && len(*list) > 0 {
			q.shiftLocked(list)
			q.dropped.Add(1)
		}
	}
}

// shiftLocked removes and returns the oldest of a list.
func (q *evidenceQueue) shiftLocked(list *[]json.RawMessage) json.RawMessage {
	oldest := (*list)[0]
	(*list)[0], *list = nil, (*list)[1:]
	q.bytes -= len(oldest)
	return oldest
}
