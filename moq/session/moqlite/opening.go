package moqlite

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/internal/egress"
	"github.com/moqmesh/moqmesh/moq/session/internal/ingress"
)

const (
	// maxOpening is how many groups an opening notes as arrived, how many as skipped, and how many it looks for.
	maxOpening = 1024
	// openingFetches is how many of them are fetched at a time.
	openingFetches = 8
	// ageWait is how long our own age can be 0 because the reader is a relay whose subscription is opening, too.
	ageWait = ingress.Grace
)

// opening is the first round trips of a subscription that begins with a maximum age of 0. From 06 on that is how the
// newest group is requested, by us or by a relay that reads from us. The age can only be raised when the start has been
// stated, or it would bring the past. Until then the peer gives up each group that another overtakes. The opening notes
// those groups, so that they can be fetched. A nil opening is over.
type opening struct {
	complete func(*moq.GroupWriter) error // fetches a group, unless no reader wants more than the newest
	conclude func()                       // starts the goroutine that ends the opening and fetches; can be called again
	aged     chan struct{}                // closed when the peer has started and has our age, see settle
	hurry    chan struct{}                // closed when nothing more arrives
	done     chan struct{}                // closed when the fetches have ended

	mu      sync.Mutex // guards what follows
	over    bool
	arrived map[uint64]bool  // groups of which a stream or datagram has come
	highest uint64           // of those with a stream
	skipped map[uint64]error // groups that the peer has reported, with the reason
}

// open begins the opening. stop ends it, and its fetches.
func (c *pull) open(ctx context.Context, u *upstream) (stop func()) {
	ctx, stop = context.WithCancel(ctx)
	c.opening = &opening{
		aged: make(chan struct{}), hurry: make(chan struct{}), done: make(chan struct{}),
		arrived: make(map[uint64]bool), skipped: make(map[uint64]error),
	}
	c.opening.complete = func(g *moq.GroupWriter) error {
		c.opening.await(ctx, c.opening.aged, ageWait)
		want, _ := c.w.Demand()
		if want.MaxAge == 0 || g.Track().HasObjects() {
			return moq.ErrExpired
		}
		g.Rewind()
		return u.fetch(ctx, c.w.Key(), g, 0, moq.Limit{}, want.Priority)
	}
	c.opening.conclude = sync.OnceFunc(func() {
		c.s.peer.Work.Go(func() {
			defer close(c.opening.done)
			if !closed(c.known) { // the subscription has ended without a group
				return
			}
			c.opening.await(ctx, c.opening.aged, ageWait)
			c.opening.await(ctx, nil, ingress.GraceFor(c.s.peer.Conn.Stats().RTT))
			if ctx.Err() == nil {
				c.fetchSkipped(ctx)
			}
		})
	})
	return stop
}

// await waits for an event, which can be nil, for at most some time, and while the subscription lasts.
func (o *opening) await(ctx context.Context, event <-chan struct{}, most time.Duration) {
	timer := time.NewTimer(most)
	defer timer.Stop()
	select {
	case <-event:
	case <-timer.C:
	case <-o.hurry:
	case <-ctx.Done():
	}
}

// settle is called once the peer has stated its start and has been sent an age above 0, or ageWait after its start. Only
// the subscription's goroutine calls it.
func (o *opening) settle() {
	if o != nil && !closed(o.aged) {
		close(o.aged)
		o.conclude()
	}
}

// ending is called when the peer has ended the subscription. Groups can still be on their way.
func (o *opening) ending() {
	if o != nil {
		o.conclude()
	}
}

// arrive notes a group of which something has come.
func (o *opening) arrive(sequence uint64, stream bool) {
	if o == nil || closed(o.done) {
		return
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.arrived) == maxOpening {
		return
	}
	o.arrived[sequence] = true
	if stream {
		o.highest = max(o.highest, sequence)
	}
}

func (o *opening) has(sequence uint64) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.arrived[sequence]
}

// postpone notes a group that the peer has reported. It returns false if that will not be fetched.
func (o *opening) postpone(sequence uint64, reason error) bool {
	if o == nil || !errors.Is(reason, moq.ErrExpired) {
		return false
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.over || len(o.skipped) == maxOpening {
		return false
	}
	o.skipped[sequence] = reason
	return true
}

// resume fetches the rest of a group whose stream has ended with err, if the age of 0 can be the reason. It returns
// what the group ends with; nil: it is complete.
func (o *opening) resume(g *moq.GroupWriter, err error) error {
	if o == nil || !errors.Is(egress.ModelError(err), moq.ErrExpired) {
		return err
	}
	o.mu.Lock()
	over := o.over
	o.mu.Unlock()
	if over || g.Err() != nil {
		return err
	}
	failed := o.complete(g)
	if failed == nil || errors.Is(egress.ModelError(failed), moq.ErrClosed) { // then another route may continue the group
		return failed
	}
	return err
}

// end ends the opening. It returns the reported groups, and the other numbers after from that have been passed over and
// may be groups of t.
func (o *opening) end(t *moq.Track, from uint64) (skipped map[uint64]error, gaps []uint64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.over = true
	for sequence := from; sequence < o.highest && len(gaps) < maxOpening; sequence++ {
		if unused, ok := t.UnusedAt(sequence); ok {
			sequence = unused.Last
		} else if !o.arrived[sequence] && o.skipped[sequence] == nil {
			gaps = append(gaps, sequence)
		}
	}
	return o.skipped, gaps
}

// finish waits for the fetches, after all else has arrived.
func (o *opening) finish() {
	if o != nil {
		close(o.hurry)
		<-o.done
	}
}

// fetchSkipped ends the opening, and fetches what it has lost. The readers learn of reported groups that cannot be had.
// Other gaps may be unused numbers, so those are only tried, and only while that finds something.
func (c *pull) fetchSkipped(ctx context.Context) {
	from, _ := c.start()
	skipped, gaps := c.opening.end(c.w.Track(), from)
	want, _ := c.w.Demand()
	if want.MaxAge == 0 { // the readers want only the newest group
		for _, sequence := range slices.Sorted(maps.Keys(skipped)) {
			c.w.OmitGroup(sequence, skipped[sequence])
		}
		return
	}
	for batch := range slices.Chunk(slices.Sorted(maps.Keys(skipped)), openingFetches) {
		for _, sequence := range c.restoreAll(ctx, batch, want.Priority) {
			c.w.OmitGroup(sequence, skipped[sequence])
		}
	}
	if c.objects { // one of our relays keeps its first groups until it knows the age
		return
	}
	for batch := range slices.Chunk(gaps, openingFetches) {
		if len(c.restoreAll(ctx, batch, want.Priority)) == len(batch) {
			return
		}
	}
}

// restoreAll restores groups side by side, and returns those for which that has failed.
func (c *pull) restoreAll(ctx context.Context, sequences []uint64, priority uint8) (failed []uint64) {
	ctx, cancel := context.WithTimeoutCause(ctx, c.s.peer.Limits.Request, moq.ErrTimeout)
	defer cancel()
	results := make([]error, len(sequences))
	var fetching sync.WaitGroup
	for i, sequence := range sequences {
		fetching.Go(func() { results[i] = c.restore(ctx, sequence, priority) })
	}
	fetching.Wait()
	for i, err := range results {
		if err != nil {
			failed = append(failed, sequences[i])
		}
	}
	return failed
}

// restore fetches a group and adds it to the track. The group begins there only with its first frame, since until then
// it may not exist, or still come on a stream.
func (c *pull) restore(ctx context.Context, sequence uint64, priority uint8) error {
	if c.opening.has(sequence) {
		return nil
	}
	f, err := c.w.Track().Fetch(ctx, sequence, 0, priority)
	if err != nil {
		return err
	}
	defer f.Close()
	frame, more, err := f.ReadFrame(ctx)
	if err != nil || c.opening.has(sequence) {
		return err
	}
	g, err := c.w.Group(sequence)
	if err != nil {
		return err
	}
	g.Arrives(time.Now())
	for more && err == nil {
		if err = g.WriteFrame(frame); err == nil {
			frame, more, err = f.ReadFrame(ctx)
		}
	}
	if err != nil {
		c.s.breakOff(g, err)
		return err
	}
	return g.Close()
}
