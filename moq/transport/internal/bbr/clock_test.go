package bbr

import "time"

// action is something that happens in a simulation. Those of the same time happen in the order of seq.
type action struct {
	at  time.Duration
	seq int
	do  func()
}

func (e *action) before(other *action) bool {
	return e.at < other.at || e.at == other.at && e.seq < other.seq
}

// clock runs events in simulated time. It has its own binary heap, as container/heap allocates for each event.
type clock struct {
	now  time.Duration
	heap []action
	seq  int
}

func (c *clock) after(d time.Duration, do func()) {
	c.seq++
	c.push(action{c.now + max(0, d), c.seq, do})
}

// run simulates until the given time.
func (c *clock) run(until time.Duration) {
	for len(c.heap) > 0 && c.heap[0].at <= until {
		e := c.pop()
		c.now = e.at
		e.do()
	}
	c.now = until
}

func (c *clock) push(e action) {
	i := len(c.heap)
	c.heap = append(c.heap, e)
	for ; i > 0 && e.before(&c.heap[(i-1)/2]); i = (i - 1) / 2 {
		c.heap[i] = c.heap[(i-1)/2]
	}
	c.heap[i] = e
}

func (c *clock) pop() action {
	n := len(c.heap) - 1
	first, last, i := c.heap[0], c.heap[n], 0
	for child := 1; child < n; i, child = child, 2*child+1 {
		if child+1 < n && c.heap[child+1].before(&c.heap[child]) {
			child++
		}
		if !c.heap[child].before(&last) {
			break
		}
		c.heap[i] = c.heap[child]
	}
	c.heap[i] = last
	c.heap = c.heap[:n]
	return first
}

// timer can be postponed for each packet without adding an event each time.
type timer struct {
	clock       *clock
	do          func()
	due, queued action // seq is zero if there is none
}

func (t *timer) stop() { t.due.seq = 0 }

func (t *timer) reset(d time.Duration) {
	t.clock.seq++
	t.due = action{at: t.clock.now + d, seq: t.clock.seq}
	if t.queued.seq == 0 || t.due.before(&t.queued) {
		t.enqueue()
	}
}

func (t *timer) enqueue() {
	t.queued = t.due
	seq := t.due.seq
	t.clock.push(action{t.due.at, seq, func() {
		if t.queued.seq != seq {
			return
		}
		t.queued.seq = 0
		if t.due.seq == seq {
			t.do()
		} else if t.due.seq != 0 {
			t.enqueue()
		}
	}})
}
