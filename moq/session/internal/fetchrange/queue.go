package fetchrange

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/gate"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/ingress"
)

const (
	// queueBytes is how far a request is read ahead of its viewer. If the queues of a session have half of windowBytes,
	// shortQueueBytes applies.
	queueBytes      = 1 << 20
	shortQueueBytes = 64 << 10
	// windowBytes is how much the queues of a session can have before a fetch fails in the middle of an object.
	windowBytes = 64 << 20
	// entryOverhead is the memory of an entry besides payload and properties.
	entryOverhead = 256
	// holdTime is how long a request waits for its viewer to read anything before it is suspended.
	holdTime = 10 * time.Second
)

// Window is what the ranges from one session share. The zero value is ready.
//
// A stream that is not read keeps a part of the connection's flow control credit, and two of them can keep all of it,
// which would stop the live tracks. So only one request at a time is held back by flow control. The others are
// cancelled when their queue is full, and made again for the rest.
type Window struct {
	held   atomic.Bool  // a request leaves data unread
	queued atomic.Int64 // bytes in all queues

	collected atomic.Int64 // bytes of the groups that keepers have not finished
}

var (
	errSuspended = errors.New("suspended for a slow viewer")
	errFull      = fmt.Errorf("too much waits for slow viewers: %w",
		&core.StreamError{Code: core.StreamOverloaded, Coded: true})
)

type entryKind uint8

const (
	entryAnswer entryKind = iota
	entryObject
	entryPayload
	entryEnd
)

// entry is a call of a [Sink], or the end of the request.
type entry struct {
	kind    entryKind
	answer  Answer
	group   uint64
	header  ingress.ObjectHeader
	payload []byte
	rest    []Request // what a suspended request has left
	err     error
}

func (e *entry) size() int64 { return int64(entryOverhead + len(e.payload) + len(e.header.Properties)) }

// queue is the [Sink] of a request to the source. It checks the objects, and hands them to the goroutine of the viewer.
type queue struct {
	window *Window
	done   <-chan struct{} // closed when the viewer has left
	ended  chan struct{}   // closed when the source has returned

	// These belong to the source's goroutine:
	request  Request
	last     Location // of the latest object, if begun
	begun    bool
	skipping bool // that object is not passed on
	holding  bool // it has set window.held
	gaveUp   bool // it has waited for the viewer in vain, and does not wait again

	mu      sync.Mutex // guards what follows
	entries []entry
	bytes   int64
	changed gate.Gate
}

func newQueue(ctx context.Context, r Request, w *Window) *queue {
	return &queue{window: w, done: ctx.Done(), ended: make(chan struct{}), request: r}
}

// Accept implements [Sink].
func (q *queue) Accept(a Answer) error {
	if a.End.Before(q.request.From) {
		return ErrInvalid
	}
	a.EndOfTrack = a.EndOfTrack && a.End.Group <= q.request.To.Group
	q.request = q.request.upTo(a.End)
	a.End = q.request.To
	q.put(entry{kind: entryAnswer, answer: a})
	return nil
}

// Begin implements [Sink]. It leaves out objects that were not requested or only have a status.
func (q *queue) Begin(group uint64, h ingress.ObjectHeader) error {
	at := Location{group, h.ID}
	q.skipping = h.Status != moq.StatusNormal || !q.request.includes(at)
	if q.skipping {
		return nil
	}
	if q.begun && !q.follows(at) {
		return fmt.Errorf("object %v after %v: %w", at, q.last, moq.ErrMalformed)
	}
	q.last, q.begun = at, true
	if !q.awaitRoom() {
		return errSuspended
	}
	q.put(entry{kind: entryObject, group: group, header: h})
	return nil
}

// follows reports whether an object can come after the latest one.
func (q *queue) follows(at Location) bool {
	if q.request.Backward && at.Group != q.last.Group {
		return at.Group < q.last.Group
	}
	return q.last.Before(at)
}

// Write implements [Sink]. A request is suspended only between objects, so the rest of an object can exceed queueBytes.
func (q *queue) Write(p []byte) error {
	if q.skipping {
		return nil
	}
	if !q.awaitRoom() && q.window.queued.Load() > windowBytes {
		return errFull
	}
	q.put(entry{kind: entryPayload, payload: bytes.Clone(p)})
	return nil
}

// Flush implements [Sink].
func (q *queue) Flush() error { return nil }

// awaitRoom reports whether the queue has room. It waits for that if the request can be held back.
func (q *queue) awaitRoom() bool {
	for {
		limit := int64(queueBytes)
		if q.window.queued.Load() > windowBytes/2 {
			limit = shortQueueBytes
		}
		q.mu.Lock()
		if q.bytes < limit {
			q.mu.Unlock()
			return true
		}
		changed := q.changed.Next()
		q.mu.Unlock()
		if !q.holding && (q.gaveUp || q.window.held.Swap(true)) {
			return false
		}
		q.holding = true
		select {
		case <-changed:
			continue
		case <-time.After(holdTime):
		case <-q.done:
		}
		q.gaveUp = true
		q.release()
		return false
	}
}

func (q *queue) release() {
	if q.holding {
		q.holding = false
		q.window.held.Store(false)
	}
}

func (q *queue) put(e entry) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.entries = append(q.entries, e)
	q.countLocked(e.size())
}

func (q *queue) countLocked(bytes int64) {
	q.bytes += bytes
	q.window.queued.Add(bytes)
	q.changed.Open()
}

// end is called with the result of the request.
func (q *queue) end(err error) {
	e := entry{kind: entryEnd, err: err}
	if errors.Is(err, errSuspended) {
		e.rest, e.err = q.request.rest(q.last), nil
	}
	q.release()
	q.put(e)
	close(q.ended)
}

// take returns the next entry, if there is one.
func (q *queue) take() (e entry, ok bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.entries) == 0 {
		return e, false
	}
	e, q.entries[0] = q.entries[0], entry{}
	q.entries = q.entries[1:]
	q.countLocked(-e.size())
	return e, true
}

// wait blocks until there is an entry.
func (q *queue) wait(ctx context.Context) error {
	return q.changed.Wait(ctx, &q.mu, func() bool { return len(q.entries) > 0 })
}

// discard waits until the source has returned, and frees what is left.
func (q *queue) discard() {
	<-q.ended
	q.mu.Lock()
	defer q.mu.Unlock()
	q.entries = nil
	q.countLocked(-q.bytes)
}
