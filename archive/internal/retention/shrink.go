package retention

import (
	"cmp"
	"container/heap"
	"math"
)

// shrink cuts the oldest chunks of the tracks until it has taken excess bytes, and returns how many it has.
func shrink(tracks []*cursor, rule Rule, excess int64) (taken int64) {
	if excess <= 0 {
		return 0
	}
	whole := horizon(tracks, excess)
	for _, c := range tracks {
		for !c.done() && c.page().at(c.page().Last).before(whole) {
			sum, count := c.rest()
			c.take(rule, sum, count)
			taken += sum.Bytes
		}
	}
	for queue := newQueue(tracks); taken < excess && len(queue) > 0; {
		c := queue[0].cursor
		sum, count := c.next()
		if count > 1 && sum.Bytes > excess-taken && rule != MinFree {
			break // a limit can wait for the index, and newer chunks must not go in place of these
		}
		c.take(rule, sum, count)
		taken += sum.Bytes
		queue.advance()
	}
	return taken
}

// horizon returns a moment before which at most excess bytes began. Pages that end before it can go without a look at their index.
func horizon(tracks []*cursor, excess int64) moment {
	copies := make([]*cursor, len(tracks))
	for i, c := range tracks {
		copies[i] = new(cursor)
		copies[i].set(c)
	}
	for queue := newQueue(copies); len(queue) > 0; queue.advance() {
		sum, count := queue[0].rest()
		if excess -= sum.Bytes; excess < 0 {
			return queue[0].first
		}
		queue[0].take("", sum, count)
	}
	return moment{boot: math.MaxInt}
}

// moment orders chunks as they were written.
type moment struct {
	boot int
	date int64
}

func (p Page) at(date int64) moment { return moment{p.Boot, date + p.Skew} }

func (m moment) before(o moment) bool {
	return cmp.Or(cmp.Compare(m.boot, o.boot), cmp.Compare(m.date, o.date)) < 0
}

// candidate is a track, with the beginning of what is left of it.
type candidate struct {
	*cursor
	first moment
}

func candidateOf(c *cursor) candidate {
	next := c.page().Chunk
	if c.Chunks > 0 {
		next, _ = c.next()
	}
	return candidate{c, c.page().at(next.First)}
}

// oldestFirst is a heap of the tracks that have chunks left.
type oldestFirst []candidate

func newQueue(tracks []*cursor) (q oldestFirst) {
	for _, c := range tracks {
		if !c.done() {
			heap.Push(&q, candidateOf(c))
		}
	}
	return q
}

// advance restores the order after the first track was cut.
func (q *oldestFirst) advance() {
	if c := heap.Pop(q).(candidate); !c.done() {
		heap.Push(q, candidateOf(c.cursor))
	}
}

func (q oldestFirst) Len() int           { return len(q) }
func (q oldestFirst) Less(i, j int) bool { return q[i].first.before(q[j].first) }
func (q oldestFirst) Swap(i, j int)      { q[i], q[j] = q[j], q[i] }
func (q *oldestFirst) Push(c any)        { *q = append(*q, c.(candidate)) }

func (q *oldestFirst) Pop() any {
	last := (*q)[len(*q)-1]
	*q = (*q)[:len(*q)-1]
	return last
}
