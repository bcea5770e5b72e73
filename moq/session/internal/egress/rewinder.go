package egress

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/internal/rewind"
)

// maxRewound is how many groups a subscription from far back can have open. It opens another only while those wait for frames.
const maxRewound = 4

// rewinder serves a subscription that names its first group in a replay, or a stretch of the past: oldest first, and without expiry. Unlike the
// sender it waits for the peer, so it has a goroutine of its own, and one for each open group. For the [Subscriber] that
// goroutine takes the place of the sender's.
type rewinder struct {
	v    *Delivery
	feed *rewind.Feed
	stop context.CancelCauseFunc

	mu        sync.Mutex
	interrupt context.CancelFunc // ends the current step; nil before the first

	cursor  *rewind.Cursor
	pacer   rewind.Pacer
	pending *moq.Fetched // waits for its time
	due     time.Time
	unused  uint64          // how many numbers directly below the position are unused, and have been passed since the last group
	open    []*rewoundGroup // oldest first
	sending sync.WaitGroup
	streams atomic.Uint64
}

var (
	errLeft    = errors.New("the peer has ended the subscription")
	errSettled = errors.New("the subscription is over")
)

// rewind starts to serve v from its first group on.
func (d *Sender) rewind(v *Delivery, b *moq.Broadcast, key moq.TrackKey, opts moq.SubscribeOptions) (*Delivery, error) {
	feed, err := rewind.Follow(b, key, opts)
	if err != nil {
		return nil, err
	}
	d.mu.Lock()
	if d.over {
		d.mu.Unlock()
		feed.Close()
		return nil, moq.ErrClosed
	}
	defer d.mu.Unlock()
	ctx, stop := context.WithCancelCause(d.conn.Context())
	r := &rewinder{v: v, feed: feed, stop: stop, cursor: rewind.Forward(feed.Track(), opts.Start.Group, opts.Priority)}
	v.sub, v.rewinder = feed.Subscription, r
	d.draining.Go(func() { r.run(ctx) })
	return v, nil
}

// changed makes the rewinder look at the state of its delivery again.
func (r *rewinder) changed() {
	if r.v.left.Load() {
		r.stop(errLeft)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.interrupt != nil {
		r.interrupt()
	}
}

func (r *rewinder) run(ctx context.Context) {
	defer close(r.v.donec)
	defer r.feed.Close()
	for ctx.Err() == nil {
		step, interrupt := context.WithCancel(ctx)
		r.mu.Lock()
		r.interrupt = interrupt
		r.mu.Unlock()
		r.update()
		if err := r.step(step, ctx); err != nil && (step.Err() == nil || errors.Is(err, errSettled)) {
			r.stop(err)
		}
		interrupt()
	}
	r.forget()
	r.sending.Wait()
	switch err := context.Cause(ctx); {
	case errors.Is(err, errLeft):
		r.v.peer.Left()
	case !errors.Is(err, errSettled):
		r.v.peer.Failed(err)
	}
}

// forget gives up the groups that have not been started.
func (r *rewinder) forget() {
	r.cursor.Close()
	if r.pending != nil {
		r.pending.Close()
		r.pending = nil
	}
	r.unused = 0
}

// update applies new options. A start that is below the previous one, or beyond what has been sent, is a seek.
func (r *rewinder) update() {
	opts := r.v.update.Swap(nil)
	if opts == nil {
		return
	}
	old, position := r.v.opts.Start, r.position()
	if opts.Start.Kind != moq.StartAt {
		opts.Start = old
	}
	r.v.opts = *opts
	if to := opts.Start.Group; to < old.Group || to > position {
		r.forget()
		r.cursor, r.pacer = rewind.Forward(r.feed.Track(), to, opts.Priority), rewind.Pacer{}
	}
}

// position is the lowest group that can still be sent.
func (r *rewinder) position() uint64 {
	if r.pending != nil {
		return r.pending.Sequence()
	}
	return r.cursor.Position()
}

// step starts the next group, or ends the subscription. It waits until ctx ends at most; the group has until whole ends.
func (r *rewinder) step(ctx, whole context.Context) error {
	v := r.v
	if v.paused.Load() {
		<-ctx.Done()
		return nil
	}
	if err := r.awaitTurn(ctx); err != nil {
		return err
	}
	if v.retired.Load() || v.opts.End.Set && r.position() > v.opts.End.V {
		return r.conclude(ctx, Standing{Reached: true})
	}
	if r.pending == nil {
		return r.fetch(ctx)
	}
	if err := timing.Sleep(ctx, time.Until(r.due)); err != nil || v.paused.Load() {
		return err
	}
	if !v.named {
		v.named = true
		v.peer.Begins(r.pending.Sequence())
	}
	if err := r.settle(ctx, Standing{Open: true}); err != nil {
		return err
	}
	if v.accountant != nil && !v.accountant.Takes(&r.pending.GroupReader) {
		r.pending.Close()
		r.pending, r.unused = nil, 0
		return nil
	}
	g, f := newRewoundGroup(r, r.pending.Sequence()), r.pending
	r.open, r.pending, r.unused = append(r.open, g), nil, 0
	r.sending.Go(func() {
		defer g.release()
		defer close(g.done)
		if err := g.run(whole, f); err != nil {
			r.stop(err)
		}
	})
	return nil
}

// awaitTurn waits until the last group has been sent or has stalled, and there is room for another.
func (r *rewinder) awaitTurn(ctx context.Context) error {
	if len(r.open) == 0 {
		return nil
	}
	last := r.open[len(r.open)-1]
	if err := awaitClosed(ctx, last.released); err != nil {
		return err
	}
	if r.pending == nil {
		r.pacer.Reached(last.reached.Load())
	}
	kept := r.open[:0]
	for _, g := range r.open {
		select {
		case <-g.done:
		default:
			kept = append(kept, g)
		}
	}
	if r.open = kept; len(r.open) < maxRewound {
		return nil
	}
	return awaitClosed(ctx, r.open[0].done)
}

// fetch looks for the next group, and sets when it is due.
func (r *rewinder) fetch(ctx context.Context) error {
	if r.fetchSingle(ctx) {
		return nil
	}
	last, ok, err := r.feed.Await(ctx, r.cursor.Position())
	if err != nil {
		return err
	}
	if !ok {
		end, _, _, _ := r.feed.Subscription.End()
		return r.conclude(ctx, Standing{End: end, Known: true, Drained: true})
	}
	info, err := r.feed.Track().Info(ctx)
	if err != nil {
		return err
	}
	if end := r.v.opts.End; end.Set {
		last = min(last, end.V)
	}
	from := r.cursor.Position()
	r.pending, err = r.cursor.Next(ctx, last)
	if r.tellPassed(from); r.pending == nil {
		return err
	}
	asFetch := r.v.accountant != nil && r.v.opts.End.Set // its protocol has no other way to fetch
	if timestamp, ok := rewind.FirstTimestamp(r.pending); ok && !asFetch {
		r.due = r.pacer.Next(time.Now(), timestamp, info)
	}
	return nil
}

// fetchSingle asks for the only group that is wanted without waiting for the feed, which a source may not have. It returns
// false if the group cannot be had now.
func (r *rewinder) fetchSingle(ctx context.Context) bool {
	t, opts := r.feed.Track(), r.v.opts
	if _, _, begun := t.Largest(); begun || r.v.accountant == nil || opts.End != (moq.Limit{Set: true, V: opts.Start.Group}) {
		return false
	}
	r.pending, _ = rewind.Open(ctx, t, opts.End.V, 0, opts.Priority)
	if r.pending != nil {
		r.cursor = rewind.Forward(t, opts.End.V+1, opts.Priority)
	}
	return r.pending != nil
}

// tellPassed tells the peer of the numbers that the cursor has just passed without finding a group.
func (r *rewinder) tellPassed(from uint64) {
	if !r.v.named {
		return
	}
	declarer, declares := r.v.peer.(Declarer)
	if first, last, missed := r.cursor.Missed(); missed {
		if declares && from < first {
			declarer.Declare(moq.GroupRange{First: from, Last: first - 1})
		}
		from, r.unused = last+1, 0
		if r.v.accountant != nil {
			r.v.accountant.Lost(moq.GroupRange{First: first, Last: last})
		}
	}
	if below := r.position(); from < below {
		r.unused += below - from
		if declares {
			declarer.Declare(moq.GroupRange{First: from, Last: below - 1})
		}
	}
}

// conclude tells the peer, after the open groups, that no more follow. If the subscription stays open, the peer may raise its
// end.
func (r *rewinder) conclude(ctx context.Context, at Standing) error {
	for _, g := range r.open {
		if err := awaitClosed(ctx, g.done); err != nil {
			return err
		}
	}
	if err := r.settle(ctx, at); err != nil {
		return err
	}
	<-ctx.Done()
	return nil
}

// settle lets the subscriber send its control messages. It returns errSettled if the subscription is over.
func (r *rewinder) settle(ctx context.Context, at Standing) error {
	at.Streams = r.streams.Load()
	for {
		switch over, retry := r.v.peer.Settle(at); {
		case over:
			return errSettled
		case !retry:
			return nil
		}
		if err := timing.Sleep(ctx, retryLast); err != nil {
			return err
		}
	}
}

func awaitClosed(ctx context.Context, c <-chan struct{}) error {
	select {
	case <-c:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
