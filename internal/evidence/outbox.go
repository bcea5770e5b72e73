package evidence

import (
	"container/list"
	"sync"
	"time"
)

// How long good samples wait in an [Outbox]. Those that show trouble, and the first and last of a series, do not wait.
const (
	StreamDelay = 10 * time.Second
	ViewerDelay = time.Minute
)

// Outbox holds series until they are uploaded. It is safe for concurrent use.
type Outbox struct {
	mu      sync.Mutex
	limit   int
	entries map[string]*list.Element // of *entry, by id
	order   list.List                // the one that was taken longest ago first
	refused uint64
}

type entry struct {
	Series
	urgent  bool
	takenAt time.Time
}

// NewOutbox returns an outbox for up to limit series. The last tenth of that is kept for those of streams, so that a crowd of
// viewers cannot displace them.
func NewOutbox(limit int) *Outbox {
	return &Outbox{limit: limit, entries: make(map[string]*list.Element)}
}

// Add queues the new samples of a series. The outbox forgets a series once its end has been taken, or when it has had no samples
// for a minute.
func (o *Outbox) Add(s Series) {
	o.mu.Lock()
	defer o.mu.Unlock()
	e := o.entryLocked(s)
	if e == nil {
		return
	}
	e.Extend(s)
	e.Compact(MaxSamples)
	for _, sample := range s.Samples {
		e.urgent = e.urgent || sample.Troubled()
	}
	e.urgent = e.urgent || s.Ended
}

// entryLocked returns the entry of a series, or nil if there is no room for a new one.
func (o *Outbox) entryLocked(s Series) *entry {
	if known := o.entries[s.ID]; known != nil {
		return known.Value.(*entry)
	}
	limit := o.limit
	if s.Observer.OfViewer() {
		limit -= o.limit / 10
	}
	if len(o.entries) >= limit {
		o.refused++
		return nil
	}
	e := &entry{Series: Series{ID: s.ID, Observer: s.Observer}, urgent: true}
	o.entries[s.ID] = o.order.PushBack(e)
	return e
}

// Take removes and returns what is due, at most [MaxSeries]. If it returns that many, more may be due.
func (o *Outbox) Take(now time.Time) (due []Series) {
	o.mu.Lock()
	defer o.mu.Unlock()
	next := o.order.Front()
	for range o.order.Len() {
		element := next
		next = element.Next()
		e := element.Value.(*entry)
		switch {
		case len(due) == MaxSeries:
			return due
		case e.due(now):
			due = append(due, e.Series)
			o.order.MoveToBack(element)
			e.Samples, e.urgent = nil, false
			e.takenAt = now
		}
		if len(e.Samples) == 0 && (e.Ended || now.Sub(e.takenAt) > ViewerDelay) {
			delete(o.entries, e.ID)
			o.order.Remove(element)
		}
	}
	return due
}

func (e *entry) due(now time.Time) bool {
	if e.urgent || len(e.Samples) == 0 {
		return e.urgent
	}
	delay := StreamDelay
	if e.Observer.OfViewer() {
		delay = ViewerDelay
	}
	return now.Sub(time.UnixMilli(e.Samples[0].From)) >= delay
}

// Return puts back what could not be uploaded, before the samples that have been added since.
func (o *Outbox) Return(series []Series) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, s := range series {
		if e := o.entryLocked(s); e != nil {
			s.Extend(e.Series)
			s.Compact(MaxSamples)
			e.Series, e.urgent = s, true
		}
	}
}

// Refused returns how often samples were dropped because the outbox was full.
func (o *Outbox) Refused() uint64 {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.refused
}
