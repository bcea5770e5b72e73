package moqlite

import (
	"cmp"
	"context"
	"errors"
	"io"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/gate"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/lite07"
)

// maxRanges is how many ranges a subscription can list. Those after the first that is being served also count towards the
// session's limit of subscriptions.
const maxRanges = 1024

// errTooMany resets a stream with NOT_SUPPORTED, the code of 07 for a request beyond a limit.
var errTooMany = &core.StreamError{Code: core.StreamNoCapacity, Coded: true}

// subscription07 is a subscription of the peer on moq-lite-07. Each of its ranges has a delivery of its own (see [servedRange]).
// Together they send a group once, and name the numbers for which they send none.
type subscription07 struct {
	s *Session
	q *request
	m lite07.Subscribe

	b      *moq.Broadcast
	key    moq.TrackKey
	cancel context.CancelCauseFunc // ends all ranges, and resets the stream
	idle   func()                  // the peer waits for nothing more; can be called again
	seeks  sync.WaitGroup          // goroutines of ranges that look for their start

	// Owned by the goroutine that reads the stream:
	nextRange uint64
	wanted    lite.Optional // the last request for a new group

	mu      sync.Mutex // guards what follows, and the ranges
	listed  map[uint64]*servedRange
	running map[*servedRange]struct{} // also those that were removed, until their groups have been sent
	changed gate.Gate                 // opens when one of them is over
	track   *moq.Track                // nil until a range has begun
	taken   spans                     // numbers whose group has been started, or that have been named
	answers []byte                    // not written yet
	started bool                      // SUBSCRIBE_START is among the answers, so they may be written
	ended   bool                      // SUBSCRIBE_END is
}

// serveSubscribe07 answers SUBSCRIBE until the subscription ends.
func (s *Session) serveSubscribe07(ctx context.Context, q *request) error {
	m, err := lite07.DecodeSubscribe(q.body)
	if err != nil {
		return peering.Violated("%w", err)
	}
	release, ok := s.admit(ctx, q, m.ID, m.Broadcast)
	if !ok {
		return nil
	}
	defer release()
	x := &subscription07{
		s: s, q: q, m: m, idle: sync.OnceFunc(s.peer.Pending.Add()),
		listed: make(map[uint64]*servedRange), running: make(map[*servedRange]struct{}),
	}
	defer x.idle()
	x.b, x.key, err = s.findTrack(ctx, m.Track)
	if err != nil {
		q.reject(err)
		return nil
	}
	ctx, x.cancel = q.whileRead(ctx)
	defer x.cancel(nil)
	defer s.viewing(m.Broadcast, func() { x.cancel(moq.ErrUnroutable) })()
	stop := context.AfterFunc(ctx, func() { q.reject(lostAsUnroutable(context.Cause(ctx))) })
	if err = x.serve(ctx); err == nil && stop() {
		closeAfterMessage(q)
	}
	x.cancel(err)
	x.leave()
	return violation(err)
}

// whileRead returns a context that ends when the peer stops the answers. On 07 its FIN cancels no subscription.
func (q *request) whileRead(ctx context.Context) (context.Context, context.CancelCauseFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	stop := context.AfterFunc(q.Context(), func() { cancel(moq.ErrCancelled) })
	return ctx, func(err error) {
		stop()
		cancel(err)
	}
}

// lostAsUnroutable returns the error that makes a subscriber on 07 look for another route, if ours is lost.
func lostAsUnroutable(err error) error {
	if errors.Is(err, moq.ErrClosed) {
		return moq.ErrUnroutable
	}
	return err
}

// violation returns err as a reason to end the session if the peer has broken the rules of 07, and otherwise nil.
func violation(err error) error {
	switch {
	case peering.IsViolation(err):
		return err
	case errors.Is(err, lite07.ErrInvalid):
		return peering.Violated("%w", err)
	}
	return nil
}

// serve applies the peer's messages until its FIN, and then waits for the ranges.
func (x *subscription07) serve(ctx context.Context) error {
	err := x.edit(ctx, lite07.SubscribeUpdate{Add: x.m.Ranges})
	for err == nil {
		var body []byte
		if body, err = lite07.ReadBody(x.q.r); errors.Is(err, io.EOF) {
			return x.changed.Wait(ctx, &x.mu, func() bool { return len(x.running) == 0 })
		}
		if err == nil {
			err = x.update(ctx, body)
		}
	}
	if _, reset := errors.AsType[*core.StreamError](err); reset && !errors.Is(err, errTooMany) {
		return moq.ErrCancelled
	}
	return err
}

func (x *subscription07) update(ctx context.Context, body []byte) error {
	x.s.peer.Counters().Control.Received[core.ClassSubscribe].Add(uint64(len(body) + 1))
	m, err := lite07.DecodeSubscribeUpdate(body)
	if err == nil {
		err = x.edit(ctx, m)
	}
	x.mu.Lock()
	t := x.track
	x.mu.Unlock()
	if err == nil && t != nil && m.WantedStart.OK && m.WantedStart != x.wanted {
		x.wanted = m.WantedStart
		t.Refresh(moq.Limit{Set: true, V: x.wanted.V})
	}
	return err
}

// edit changes the ranges. New ones begin when the publisher has described the track.
func (x *subscription07) edit(ctx context.Context, m lite07.SubscribeUpdate) error {
	if err := x.removeAndRetune(m); err != nil {
		return err
	}
	for _, asked := range m.Add {
		r, err := x.add(asked)
		if err == nil {
			err = r.begin(ctx)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (x *subscription07) removeAndRetune(m lite07.SubscribeUpdate) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, id := range m.Remove {
		r := x.listed[id]
		if r == nil {
			return peering.Violated("removal of unknown range %d", id)
		}
		delete(x.listed, id)
		r.retireLocked()
	}
	for _, t := range m.Retune {
		r := x.listed[t.Range]
		if r == nil || t.MaxAge != lite07.Unlimited && !r.Start.Expires() {
			return peering.Violated("invalid retune of range %d", t.Range)
		}
		r.retuneLocked(t)
	}
	if len(x.listed)+len(m.Add) == 0 {
		return peering.Violated("subscription without a range")
	}
	return nil
}

func (x *subscription07) add(asked lite07.Range) (*servedRange, error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if len(x.listed) == maxRanges || len(x.running) > 0 && !x.s.ranges.Take() {
		x.s.peer.Counters().Limited.Over(core.LimitSubscriptions)
		return nil, errTooMany
	}
	r := newServedRange(x, x.nextRange, asked)
	x.listed[r.id], x.running[r] = r, struct{}{}
	x.nextRange++
	return r, nil
}

// overLocked is called when a range has nothing more to send.
func (x *subscription07) overLocked(r *servedRange) {
	if _, running := x.running[r]; !running {
		return
	}
	delete(x.running, r)
	x.changed.Open()
	if len(x.running) > 0 {
		x.s.ranges.Give()
	} else if x.ended { // the peer may keep its half open for further ranges
		time.AfterFunc(halfCloseTime, x.idle)
	}
}

// leave ends the ranges that still run, and waits for that.
func (x *subscription07) leave() {
	x.seeks.Wait()
	x.mu.Lock()
	running := slices.Collect(maps.Keys(x.running))
	x.mu.Unlock()
	for _, r := range running {
		if r.delivery != nil {
			r.delivery.Leave()
			<-r.delivery.Done()
		}
		r.Left()
	}
}

// takeLocked accounts for numbers.
func (x *subscription07) takeLocked(first, last uint64) {
	x.taken.add(first, last)
	if gap, ok := x.taken.surplusGap(); ok {
		x.nameLocked(lite07.Unsent{Cause: lite07.Dropped}, gap)
	}
}

// nameLocked queues why the peer gets no group for some numbers.
func (x *subscription07) nameLocked(m lite07.Unsent, r moq.GroupRange) {
	m.Start, m.End = r.First, r.Last+1
	x.answers = m.Append(x.answers)
	x.takeLocked(r.First, r.Last)
}

// nameRestLocked is nameLocked for those numbers that have not been accounted for.
func (x *subscription07) nameRestLocked(m lite07.Unsent, first, last uint64) {
	for _, gap := range x.taken.gaps(first, last) {
		x.nameLocked(m, gap)
	}
}

// startLocked queues where a range begins. The first such answer precedes all others.
func (x *subscription07) startLocked(id uint64, start lite.Optional) {
	m := lite07.SubscribeStart{Range: id, Start: start, Edge: lite07.Edge{Kind: lite07.EdgeEmpty}}
	if group, frame, ok := x.track.Largest(); ok {
		m.Edge = lite07.Edge{Kind: lite07.EdgeAt, Group: group, Frame: uint64(frame), Ended: x.track.Finished(group)}
	}
	if x.started {
		x.answers = m.Append(x.answers)
	} else {
		x.answers, x.started = append(m.Append(nil), x.answers...), true
	}
}

// endLocked queues the end of the track, once.
func (x *subscription07) endLocked(end uint64) {
	if x.ended {
		return
	}
	x.answers, x.started, x.ended = lite07.SubscribeEnd{Group: x.beyondLocked(end)}.Append(x.answers), true, true
}

// beyondLocked raises the end of the track, which is one past its last group, to the end of that group's span.
func (x *subscription07) beyondLocked(end uint64) uint64 {
	if unused, ok := x.track.UnusedAt(end); ok {
		end = unused.Last + 1
	}
	if sent, ok := x.taken.at(end); ok {
		end = sent.Last + 1
	}
	return end
}

// flushLocked writes the answers that may be sent. It returns false if there is no credit.
func (x *subscription07) flushLocked() bool {
	return !x.started || x.s.tryAnswers(x.q, &x.answers)
}

// findTrack looks up the track of a request on 07.
func (s *Session) findTrack(ctx context.Context, m lite07.Track) (*moq.Broadcast, moq.TrackKey, error) {
	found, announced, err := s.findRecent(ctx, m.Broadcast)
	if err = cmp.Or(err, checkIdentity(found.b, m.Identity)); err != nil {
		return nil, moq.TrackKey{}, err
	}
	if announced {
		s.lookups.put(m.Broadcast, found, s.peer.Limits.Requests)
	}
	return found.b, s.peer.Key(m.Broadcast, found.b, found.suffix, s.trackName(m.Name)), nil
}

// checkIdentity returns an error if a request names an identity, and b, which can be nil, has another.
func checkIdentity(b *moq.Broadcast, wanted lite07.Identity) error {
	if b != nil && wanted.Text != "" && wireIdentity(b.Identity()) != wanted {
		return moq.ErrUnroutable
	}
	return nil
}
