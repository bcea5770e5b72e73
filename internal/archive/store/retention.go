package store

import (
	"container/heap"
	"context"
	"time"

	"github.com/moqmesh/moqmesh/internal/archive/chunk"
)

// Grace is how long a chunk can still be read after it has left the listings, for viewers who were told of it.
const Grace = 2 * time.Minute

// Limits say how much is kept. Zero: no limit.
type Limits struct {
	Age   time.Duration
	Bytes int64
}

// Policy says what a store keeps. Whichever limit is reached, the oldest chunks within its reach go first.
type Policy struct {
	Limits
	// MinFree is the space to leave on the disk, in bytes. It has no effect with a bucket: the disk then has only the newest chunks.
	MinFree int64
	// Account returns the limits of an [Account], which apply as well; nil = none.
	Account func(account string) Limits
}

// Retain applies a policy once: it unlists what is beyond the limits, and deletes what was unlisted [Grace] ago. With less than half
// of MinFree left, it deletes at once. One goroutine calls it at a time. Errors are logged and counted, and the next call tries again.
func (s *Store) Retain(ctx context.Context, p Policy) {
	s.eraseDeleted(ctx)
	defer s.saveID()
	runs := s.All()
	var all []*Track
	accounts := make(map[string][]*Track)
	for _, r := range runs {
		tracks, account := r.Tracks(), Account(r.Broadcast)
		all, accounts[account] = append(all, tracks...), append(accounts[account], tracks...)
	}
	for account, tracks := range accounts {
		var own Limits
		if p.Account != nil {
			own = p.Account(account)
		}
		for _, t := range tracks {
			t.expire(ctx, p.Age)
			t.expire(ctx, own.Age)
		}
		shrinkTo(ctx, tracks, own.Bytes)
	}
	shrinkTo(ctx, all, p.Bytes)
	urgent := false
	if free, _, err := s.Space(); err == nil && free < p.MinFree && s.files.bucket == nil {
		urgent = free < p.MinFree/2
		for _, t := range all {
			free += t.doomedBytes()
		}
		shrink(ctx, all, p.MinFree-free)
	}
	for _, r := range runs {
		r.purge(ctx, urgent)
	}
}

// oldest returns the first page with a listed chunk that is sealed; nil = none.
func (t *Track) oldest() (*page, Extent) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, p := range t.state.Pages {
		if p.Unlisted < p.sealed() {
			return p, p.Extent
		}
	}
	return nil, Extent{}
}

// sealed is the number of chunks that take no more records.
func (p *page) sealed() int {
	if p.writing {
		return p.Chunks - 1
	}
	return p.Chunks
}

// expire unlists the chunks that are older than age; 0 = none.
func (t *Track) expire(ctx context.Context, age time.Duration) {
	if age <= 0 {
		return
	}
	limit := t.run.now() - age.Milliseconds()
	for p, e := t.oldest(); p != nil && e.First < limit; {
		t.unlist(ctx, p, func(c *chunk.Summary) bool { return c.Last < limit })
		next, nextExtent := t.oldest()
		if next == p {
			return
		}
		p, e = next, nextExtent
	}
}

// unlist takes the oldest chunks of a page off the list, as long as goes is true of them. It returns their size.
func (t *Track) unlist(ctx context.Context, p *page, goes func(*chunk.Summary) bool) (bytes int64) {
	t.run.pinZero()
	_ = t.withChunks(ctx, p, func(chunks []chunk.Summary) { // after an error the page stays for now
		for p.Unlisted < p.sealed() && goes(&chunks[p.Unlisted]) {
			bytes += int64(chunks[p.Unlisted].Size)
			p.Unlisted++
		}
		if bytes > 0 {
			p.Extent = extentOf(chunks[p.Unlisted:])
			p.doomed = append(p.doomed, deadline{p.Unlisted, bytes, time.Now().Add(Grace)})
			t.changed.Open()
		}
	})
	return bytes
}

// doomedBytes is the size of the chunks that wait to be deleted.
func (t *Track) doomedBytes() (bytes int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, p := range t.state.Pages {
		for _, d := range p.doomed {
			bytes += d.bytes
		}
	}
	return bytes
}

// shrinkTo unlists the oldest chunks of the tracks until they have at most limit bytes; 0 = no limit.
func shrinkTo(ctx context.Context, tracks []*Track, limit int64) {
	if limit <= 0 {
		return
	}
	excess := -limit
	for _, t := range tracks {
		excess += t.Extent().Bytes
	}
	shrink(ctx, tracks, excess)
}

// shrink unlists the oldest chunks of the tracks, until those have excess bytes.
func shrink(ctx context.Context, tracks []*Track, excess int64) {
	if excess <= 0 {
		return
	}
	var queue oldestFirst
	push := func(t *Track) {
		if p, e := t.oldest(); p != nil {
			heap.Push(&queue, candidate{t, p, e.First})
		}
	}
	for _, t := range tracks {
		push(t)
	}
	for excess > 0 && len(queue) > 0 && ctx.Err() == nil {
		next, taken := heap.Pop(&queue).(candidate), 0
		next.track.unlist(ctx, next.page, func(c *chunk.Summary) bool {
			if excess <= 0 || taken > 0 && len(queue) > 0 && c.Spans[0].Arrival > queue[0].first {
				return false
			}
			excess -= int64(c.Size)
			taken++
			return true
		})
		if taken > 0 {
			push(next.track)
		}
	}
}

// candidate is the oldest listed page of a track, with the first arrival in it.
type candidate struct {
	track *Track
	page  *page
	first int64
}

// oldestFirst is a heap.
type oldestFirst []candidate

func (q oldestFirst) Len() int           { return len(q) }
func (q oldestFirst) Less(i, j int) bool { return q[i].first < q[j].first }
func (q oldestFirst) Swap(i, j int)      { q[i], q[j] = q[j], q[i] }
func (q *oldestFirst) Push(c any)        { *q = append(*q, c.(candidate)) }

func (q *oldestFirst) Pop() any {
	last := (*q)[len(*q)-1]
	*q = (*q)[:len(*q)-1]
	return last
}
