package moqlite

import (
	"context"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/egress"
	"github.com/moqmesh/moqmesh/moq/session/internal/ingress"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/lite07"
)

// servedRange is a range of a [subscription07], and the [egress.Accountant] of its delivery.
type servedRange struct {
	x  *subscription07
	id uint64

	// Set before the delivery is resumed:
	timed bool // frames have timestamps
	past  bool // see [egress.Sender.DeliverPast]

	// Guarded by x.mu:
	lite07.Range
	options  moq.SubscribeOptions
	empty    bool               // it ends before it starts
	stopSeek context.CancelFunc // nil unless it has had to look for its start
	delivery *egress.Delivery   // nil until it has begun
	track    *moq.Track         // nil until that has been described
	retired  bool               // the peer has removed it
	lowest   moq.Limit          // of the groups that it has begun with or taken
	lowestAt time.Time          // when that last fell
	named    bool               // its start has been answered
	first    lite.Optional      // that start
	streams  []groupStream      // that it has opened and that may still be reset, oldest first
	passedAt time.Time          // when the track was first seen beyond its end
}

// groupStream is a group that a range has taken.
type groupStream struct {
	moq.GroupRange      // its number, and after GROUP_END its span
	written        bool // to its end
}

func newServedRange(x *subscription07, id uint64, asked lite07.Range) *servedRange {
	r := &servedRange{x: x, id: id, Range: asked}
	o := moq.SubscribeOptions{Priority: asked.Priority, MaxAge: moq.Unlimited}
	switch end := asked.End; {
	case end.Kind == lite07.Open:
	case end.Kind == lite07.AtTime:
		o.End = moq.Limit{Set: true, V: end.At}
	case end.Frame > 0:
		o.End, o.EndFrame = moq.Limit{Set: true, V: end.At}, moq.Limit{Set: true, V: end.Frame - 1}
	default:
		o.End, r.empty = moq.Limit{Set: true, V: max(end.At, 1) - 1}, end.At == 0
	}
	start := asked.Start
	switch {
	case start.Latest:
		o.Start.NoEarlier = true
	case start.Kind == lite07.Live, start.Kind == lite07.Open && !o.End.Set && !x.b.IsReplay():
		o.Start.Kind = moq.StartFresh
	default:
		o.Start = moq.Start{Kind: moq.StartAt, Group: start.At, Frame: start.Frame}
		r.empty = r.empty || o.End.Set && (start.At > o.End.V || start.At == o.End.V && o.EndFrame.Set && start.Frame > o.EndFrame.V)
	}
	if start.Expires() {
		o.MaxAge = start.MaxAge
	}
	r.options, r.past = o, o.End.Set && !start.Expires()
	return r
}

// begin starts the delivery, or a goroutine that looks for its first group and then does so.
func (r *servedRange) begin(ctx context.Context) error {
	x := r.x
	x.mu.Lock()
	stretch := r.past && r.options.Start.Group < r.options.End.V && !x.b.IsReplay()
	if r.empty || r.Start.Kind != lite07.AtTime && !stretch {
		x.mu.Unlock()
		return r.deliver(ctx)
	}
	defer x.mu.Unlock()
	seeking, stop := context.WithCancel(ctx)
	r.stopSeek = stop
	from, byTime := r.options, r.Start.Kind == lite07.AtTime
	from.Since = x.s.peer.Access.Since(x.key.Name)
	x.seeks.Go(func() {
		defer stop()
		if err := r.seekAndDeliver(ctx, seeking, from, byTime); err != nil && seeking.Err() == nil {
			x.cancel(err)
		} else if err != nil {
			r.Left()
		}
	})
	return nil
}

// seekAndDeliver keeps the source sending its past for as long as the range needs that.
func (r *servedRange) seekAndDeliver(ctx, seeking context.Context, from moq.SubscribeOptions, byTime bool) error {
	start, release, err := seek(seeking, r.x.b, r.x.key, from)
	if err != nil {
		return err
	}
	defer release()
	if byTime {
		r.x.mu.Lock()
		r.options.Start.Group = start
		r.x.mu.Unlock()
	}
	if err := r.deliver(ctx); err != nil {
		r.x.cancel(err)
		return nil
	}
	select {
	case <-r.delivery.Done():
	case <-seeking.Done():
	}
	return nil
}

// deliver subscribes at once, so that the publisher is asked for groups and info together, and sends when the info has come.
func (r *servedRange) deliver(ctx context.Context) error {
	x := r.x
	x.mu.Lock()
	options := r.options
	x.mu.Unlock()
	deliver := x.s.peer.Sender.Deliver
	if r.past {
		deliver = x.s.peer.Sender.DeliverPast
	}
	delivery, err := deliver(x.b, x.key, options, r, true)
	if err != nil {
		return err
	}
	t := delivery.Track()
	info, err := t.Info(ctx)
	x.mu.Lock()
	defer x.mu.Unlock()
	r.delivery = delivery
	if err != nil {
		return err
	}
	r.timed, r.track, x.track = info.NumberedByTime, t, t
	if r.retired || r.empty {
		delivery.Retire()
	} else if r.options != options {
		delivery.Update(r.options)
	}
	delivery.Resume()
	if options.Start.NoEarlier {
		t.Refresh(moq.Limit{})
	}
	return nil
}

// retireLocked lets the groups that are on their way end, and starts no others.
func (r *servedRange) retireLocked() {
	r.retired = true
	if r.stopSeek != nil {
		r.stopSeek()
	}
	if r.delivery != nil {
		r.delivery.Retire()
	}
}

func (r *servedRange) retuneLocked(t lite07.Retune) {
	r.options.Priority, r.options.MaxAge = t.Priority, t.MaxAge
	if r.delivery != nil {
		r.delivery.Update(r.options)
	}
}

// Broadcast implements [egress.Named].
func (r *servedRange) Broadcast() string { return r.x.m.Broadcast }

// HeadersOnly implements [egress.Accountant].
func (r *servedRange) HeadersOnly() bool { return r.x.m.HeadersOnly }

// Takes implements [egress.Accountant].
func (r *servedRange) Takes(g *moq.GroupReader) bool {
	x, n := r.x, g.Sequence()
	x.mu.Lock()
	defer x.mu.Unlock()
	if _, taken := x.taken.at(n); taken || n < r.first.V || r.past && r.track.Withholds(n, x.s.peer.Access.Since(x.key.Name)) {
		return false
	}
	if x.takeLocked(n, n); r.lowest.Set && n < r.lowest.V {
		r.lowest.V, r.lowestAt = n, time.Now()
	}
	if len(r.streams) == maxGaps {
		r.forgetStreamsLocked(1)
	}
	r.streams = append(r.streams, groupStream{GroupRange: moq.GroupRange{First: n, Last: n}})
	return true
}

// forgetStreamsLocked forgets the oldest streams. Those that were reset without a report are named now.
func (r *servedRange) forgetStreamsLocked(count int) {
	for _, stream := range r.streams[:count] {
		if !stream.written {
			r.x.nameLocked(lite07.Unsent{Cause: lite07.Dropped}, stream.GroupRange)
		}
	}
	r.streams = slices.Delete(r.streams, 0, count)
}

func (r *servedRange) streamLocked(sequence uint64) int {
	return slices.IndexFunc(r.streams, func(stream groupStream) bool { return stream.First == sequence })
}

// AppendHeader implements [egress.Dialect].
func (r *servedRange) AppendHeader(b []byte, g *moq.GroupReader, _ int) []byte {
	return appendGroupHeader(b, lite.V07, r.x.m.ID, g)
}

// Raw is false: the cache has the frames of earlier versions.
func (r *servedRange) Raw(*moq.GroupReader) bool { return false }

// AppendFrame implements [egress.Dialect]. A timestamp that goes back is repeated, since 07 cannot say that.
func (r *servedRange) AppendFrame(b []byte, p moq.Part, first bool) []byte {
	if first {
		p.Previous = p.Group
	}
	h := lite07.FrameHeader{Delta: max(p.Timestamp, p.Previous) - p.Previous, Size: p.Size}
	return h.Append(b, lite07.Layout{Delta: r.timed && p.Index > 0})
}

// AppendDatagram appends nothing: datagrams have subscriptions of their own.
func (r *servedRange) AppendDatagram([]byte, moq.Datagram) []byte { return nil }

// AppendEnd implements [egress.Ender]. A group of a timed track whose end nobody has stated gets no GROUP_END, as its publisher's
// had none.
func (r *servedRange) AppendEnd(b []byte, g *moq.GroupReader, last moq.Limit, cut bool) []byte {
	x, n := r.x, g.Sequence()
	end, known := g.End()
	from := n
	if r.timed {
		from = max(n, last.V)
	} else if !known {
		end, known = n+1, true
	}
	x.mu.Lock()
	defer x.mu.Unlock()
	span := moq.GroupRange{First: n, Last: n}
	if g.First()+g.Frames() == 0 { // 07 has no groups without frames
		x.nameLocked(lite07.Unsent{Cause: lite07.Skipped}, span)
	} else if known && !cut {
		span.Last = max(end, from, n+1) - 1
		x.takeLocked(n, span.Last)
		b = lite07.FrameHeader{End: true, Delta: max(end, from) - from}.Append(b, lite07.Layout{})
	}
	if i := r.streamLocked(n); i >= 0 {
		r.streams[i] = groupStream{span, true}
	}
	return b
}

// Begins implements [egress.Subscriber].
func (r *servedRange) Begins(sequence uint64) {
	r.x.mu.Lock()
	defer r.x.mu.Unlock()
	r.lowest, r.lowestAt = moq.Limit{Set: true, V: sequence}, time.Now()
	r.resolveLocked(false)
}

// resolveLocked answers where the range begins, once that is known. No earlier group can follow the answer, so if the peer has named
// one, the source gets a moment to send it; then waiting is true. final: the track has ended.
func (r *servedRange) resolveLocked(final bool) (waiting bool) {
	if r.named || !r.lowest.Set {
		return false
	}
	first, asked := r.lowest.V, r.options.Start
	if _, local := r.track.Source(); asked.Kind == moq.StartAt && asked.Group < first && !r.past && !r.track.IsReplay() && !local {
		if unused, ok := r.track.UnusedAt(first - 1); ok {
			first = max(unused.First, asked.Group)
		}
		if asked.Group < first && !final && time.Since(r.lowestAt) < ingress.Grace {
			return true
		}
	}
	r.named, r.first = true, lite.Some(first)
	r.x.startLocked(r.id, r.first)
	if first < r.lowest.V {
		r.x.nameRestLocked(lite07.Unsent{Cause: lite07.Skipped}, first, r.lowest.V-1)
	}
	return false
}

// Declare implements [egress.Declarer].
func (r *servedRange) Declare(unused moq.GroupRange) bool {
	r.x.mu.Lock()
	defer r.x.mu.Unlock()
	if len(r.x.answers) >= maxAnswers {
		return false
	}
	r.x.nameRestLocked(lite07.Unsent{Cause: lite07.Skipped}, max(unused.First, r.first.V), unused.Last)
	return true
}

// WantsReports implements [egress.Reporter].
func (r *servedRange) WantsReports() bool { return true }

// WantsResets implements [egress.Reporter].
func (r *servedRange) WantsResets() bool { return true }

// Report implements [egress.Reporter].
func (r *servedRange) Report(sequence uint64, code core.StreamCode) bool {
	r.x.mu.Lock()
	defer r.x.mu.Unlock()
	if len(r.x.answers) >= maxAnswers && r.x.started {
		return false
	}
	m := lite07.Unsent{Cause: lite07.Dropped}
	if code == core.StreamExpired && r.options.MaxAge != moq.Unlimited {
		m = lite07.Unsent{Cause: lite07.Old, MaxAge: r.options.MaxAge}
	}
	if r.streamLocked(sequence) >= 0 || r.lowest.Set && sequence >= r.lowest.V && !r.leftToOtherLocked(sequence) {
		r.lostLocked(m, moq.GroupRange{First: sequence, Last: sequence})
	}
	return true
}

// leftToOtherLocked reports whether a range without expiry may still send a group that this one has missed.
func (r *servedRange) leftToOtherLocked(sequence uint64) bool {
	for other := range r.x.running {
		o := other.options
		if other != r && !other.retired && !other.Start.Expires() && o.Start.Group <= sequence && (!o.End.Set || sequence <= o.End.V) {
			return true
		}
	}
	return false
}

// Lost implements [egress.Accountant].
func (r *servedRange) Lost(lost moq.GroupRange) {
	r.x.mu.Lock()
	defer r.x.mu.Unlock()
	r.lostLocked(lite07.Unsent{Cause: lite07.Dropped}, lost)
}

// lostLocked names groups that are not sent, or one whose stream has been reset. That may have discarded its header, and its end.
func (r *servedRange) lostLocked(m lite07.Unsent, lost moq.GroupRange) {
	i := r.streamLocked(lost.First)
	if i < 0 {
		r.x.nameRestLocked(m, lost.First, lost.Last)
		return
	}
	r.x.nameLocked(m, lost)
	if span := r.streams[i]; span.First < span.Last {
		r.x.nameLocked(lite07.Unsent{Cause: lite07.Skipped}, moq.GroupRange{First: span.First + 1, Last: span.Last})
	}
	r.streams = slices.Delete(r.streams, i, i+1)
}

// Settle implements [egress.Subscriber].
func (r *servedRange) Settle(at egress.Standing) (over, retry bool) {
	x := r.x
	x.mu.Lock()
	defer x.mu.Unlock()
	if r.track == nil {
		return false, false
	}
	if retry = r.resolveLocked(at.Drained || r.retired); !retry && !at.Open && !at.Waiting {
		r.forgetStreamsLocked(len(r.streams))
		if over, retry = r.completeLocked(at); over {
			r.concludeLocked(at)
		}
	}
	if at.Drained && (r.named || over) {
		x.endLocked(at.End)
	}
	if !x.flushLocked() {
		return false, true
	}
	if over {
		x.overLocked(r)
	}
	return over, retry
}

// completeLocked reports whether a range that has no open stream has sent all that it will. When a live track has passed the
// range's end, a missing group gets a moment to arrive; then waiting is true.
func (r *servedRange) completeLocked(at egress.Standing) (complete, waiting bool) {
	end := r.options.End
	switch {
	case at.Drained || at.Reached && (r.past || r.retired || r.empty):
		return true, false
	case !end.Set || r.past:
		return false, false
	case r.named && len(r.x.taken.gaps(r.first.V, end.V)) == 0:
		return true, false
	}
	if newest, _, ok := r.track.Largest(); r.passedAt.IsZero() && (ok && newest >= end.V || at.Known) {
		r.passedAt = time.Now()
	}
	complete = !r.passedAt.IsZero() && time.Since(r.passedAt) >= ingress.Grace
	return complete, !r.passedAt.IsZero() && !complete
}

// concludeLocked accounts for the rest of a complete range.
func (r *servedRange) concludeLocked(at egress.Standing) {
	switch {
	case r.retired:
	case !r.named:
		r.named = true
		if !at.Drained || at.End > 0 { // a track without groups is answered by its end alone
			r.x.startLocked(r.id, lite.Optional{})
		}
	case r.first.OK:
		last := uint64(wire.MaxVarint)
		if at.Drained {
			last = r.x.beyondLocked(at.End) - 1
		}
		if r.options.End.Set {
			last = min(last, r.options.End.V)
		}
		for unused := range new(moq.UnusedCursor).Advance(r.track, r.first.V, last+1) {
			r.x.nameRestLocked(lite07.Unsent{Cause: lite07.Skipped}, unused.First, unused.Last)
		}
		r.x.nameRestLocked(lite07.Unsent{Cause: lite07.Dropped}, r.first.V, last)
	}
}

// Failed implements [egress.Subscriber]. It ends the other ranges, too.
func (r *servedRange) Failed(err error) {
	r.x.cancel(err)
	r.Left()
}

// Left implements [egress.Subscriber].
func (r *servedRange) Left() {
	r.x.mu.Lock()
	defer r.x.mu.Unlock()
	r.x.overLocked(r)
}
