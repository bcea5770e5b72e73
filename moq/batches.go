package moq

import (
	"iter"
	"runtime"
	"slices"
)

// pathBatch is how many paths are handled while Origin.mu is held. A link may have 100,000, and every
// new subscription needs the lock.
const pathBatch = 128

// pathQueue holds paths that wait to be handled, each once. The zero value is empty.
type pathQueue struct {
	order  []string // the oldest first
	queued map[string]struct{}
}

func (q *pathQueue) empty() bool { return len(q.order) == 0 }

// add appends a path, unless it is waiting already.
func (q *pathQueue) add(path string) {
	if _, waits := q.queued[path]; waits {
		return
	}
	if q.queued == nil {
		q.queued = make(map[string]struct{})
	}
	q.order, q.queued[path] = append(q.order, path), struct{}{}
}

// takeBatch removes the pathBatch oldest paths, and returns them sorted.
func (q *pathQueue) takeBatch() []string {
	n := min(len(q.order), pathBatch)
	batch := q.order[:n]
	q.order = q.order[n:]
	if q.empty() {
		q.order = nil
	}
	for _, path := range batch {
		delete(q.queued, path)
	}
	slices.Sort(batch)
	return batch
}

// yieldLocked lets others take the lock. Whatever it guards may have changed afterwards.
func (o *Origin) yieldLocked() {
	o.mu.Unlock()
	runtime.Gosched()
	o.mu.Lock()
}

// availableLocked yields the available paths at or below prefix that r may see, sorted. It releases
// the lock between batches, so a path that comes or goes meanwhile may or may not be among them.
func (o *Origin) availableLocked(prefix string, r Reader) iter.Seq[string] {
	return func(yield func(string) bool) {
		seen := 0
		for from, more := prefix, true; more; {
			more = false
			for path := range o.paths.beginningFrom(prefix, from) {
				if seen++; seen%pathBatch == 0 {
					from, more = path, true
					break
				}
				if n := o.names[path]; (n.b != nil || n.published) && visible(path, prefix, r) && !yield(path) {
					return
				}
			}
			if more {
				o.yieldLocked()
			}
		}
	}
}
