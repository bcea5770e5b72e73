package egress

import (
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
)

const (
	// maxNotices is how many streams of a subscription can be reporting a loss at a time.
	maxNotices = 8
	// noticeTime is how long such a stream stays open at least. Its reset would discard a header that has not arrived.
	noticeTime = 100 * time.Millisecond
	// noticeUrgency puts its few bytes before all groups, since it is on a full line that they are needed.
	noticeUrgency = groupUrgency - 1
)

// Reporter is a [Subscriber] whose protocol has a message for a group of frames that is left out. Other subscribers that
// read objects get a stream for it, as for a subgroup.
type Reporter interface {
	// WantsReports reports whether the peer understands that message. If not, it learns nothing of such groups.
	WantsReports() bool
	// WantsResets reports whether that includes groups whose stream was reset, and not only those that have had no header.
	WantsResets() bool
	// Report queues the message for the next Settle. It returns false if too many are waiting.
	Report(sequence uint64, code core.StreamCode) bool
}

// Promiser is a [Reporter] whose peer waits for every number from its start on. The source has named that start, and can
// then leave out its oldest groups without naming each.
type Promiser interface {
	// Owes reports whether the peer has heard nothing of some number from its start to below a group.
	Owes(below uint64) bool
	// GiveUp queues messages for those numbers.
	GiveUp(below uint64)
}

// settlePromise gives up the numbers between the start and the lowest group, once they would be too old to be sent.
func (v *Delivery) settlePromise() {
	if v.promiser == nil {
		return
	}
	lowest, expired := v.sub.Lowest()
	if expired {
		v.promiser.GiveUp(lowest)
	}
	if expired || !v.promiser.Owes(lowest) {
		v.promiser = nil
	}
}

// reportsGroups reports whether a subscriber is told of the groups of frames that it misses.
func reportsGroups(peer Subscriber, objects bool) bool {
	if reporter, ok := peer.(Reporter); ok {
		return reporter.WantsReports()
	}
	return objects
}

// reportMissed tells the peer of groups and subgroups that it does not get. It returns true until all have been reported.
func (v *Delivery) reportMissed() (pending bool) {
	if !v.objects && !v.reports || v.paused.Load() {
		return false
	}
	for v.unreported != nil || v.sub.HasMissed() {
		if v.unreported == nil {
			r, _ := v.sub.NextMissed()
			v.unreported = &r
		}
		if !v.report(*v.unreported) {
			return true
		}
		v.unreported = nil
	}
	return v.notices.Load() > 0
}

// report uses the protocol's message, or else a stream that is reset after its header (draft 23, 11.3.2). It returns
// false if that has to wait.
func (v *Delivery) report(r moq.GroupReader) bool {
	_, subgroup := r.Subgroup()
	if reporter, ok := v.peer.(Reporter); ok && !subgroup {
		queued := reporter.Report(r.Sequence(), StreamCode(r.Err()))
		v.sender.retry = v.sender.retry || !queued
		return queued
	}
	if v.notices.Load() >= maxNotices {
		return false
	}
	stream, err := v.sender.conn.OpenUniStream()
	if err != nil {
		v.sender.retry = true
		return false
	}
	v.notify(stream, r)
	return true
}

// KeepWritten makes a reset deliver what has been written to a stream so far, if its transport and the peer can.
func KeepWritten(stream core.SendStream) {
	if keeper, ok := stream.(interface{ KeepWritten() }); ok {
		keeper.KeepWritten()
	}
}

// notify sends the header of r, and resets the stream when that should have arrived.
func (v *Delivery) notify(stream core.SendStream, r moq.GroupReader) {
	v.streams++
	v.notices.Add(1)
	SetFlow(stream, v.flow.id)
	stream.SetPriority(noticeUrgency)
	header, code := v.peer.AppendHeader(nil, &r, moq.MaxFrames), StreamCode(r.Err())
	wait := v.headerTime()
	sent := func() { v.endNotice(stream, code, wait) }
	if sharing, ok := stream.(Sharing); ok && sharing.TryWriteShared(header, sent) {
		return
	}
	v.sender.draining.Go(func() {
		_, _ = stream.Write(header) // it fails if the peer has stopped the stream, or the session has ended
		sent()
	})
}

// headerTime is how long after it was sent a header should have been read.
func (v *Delivery) headerTime() time.Duration { return max(noticeTime, 3*v.sender.conn.Stats().RTT) }

// endNotice resets a stream that is counted in notices, after a wait.
func (v *Delivery) endNotice(stream core.SendStream, code core.StreamCode, wait time.Duration) {
	time.AfterFunc(wait, func() {
		KeepWritten(stream)
		stream.Reset(code)
		v.notices.Add(-1)
		v.sender.mark(v)
	})
}

// giveUp resets a group that is held up. That discards its header if it has not arrived, so the loss is reported, too.
func (v *Delivery) giveUp(g *groupSender, code core.StreamCode) {
	reset(v.sender.counters.Load(), g.unread())
	v.noteDropped(1)
	g.stream.Reset(code)
	g.moving.Lock()
	defer g.moving.Unlock()
	v.missReset(g, moq.ErrExpired)
}

// passOnFailure resets a stream whose group has ended early. The header of a group of frames may not even have been
// written, so that is reported, too. A peer that gets no such report can only learn of the group from its header, so
// the reset of an older group, such as one that expires at the source during a join, lets that arrive first.
func (v *Delivery) passOnFailure(g *groupSender, err error) {
	if v.reports && !v.reportsReset(g) && g.r.Sequence() < v.newest && v.notices.Load() < maxNotices {
		v.notices.Add(1)
		v.endNotice(g.stream, StreamCode(err), v.headerTime())
		return
	}
	g.stream.Reset(StreamCode(err))
	if !g.subgroup {
		v.missReset(g, err)
	}
}

// reportsReset reports whether the reset of g can be reported, without the peer counting its group twice. The header is
// not written until the group has begun.
func (v *Delivery) reportsReset(g *groupSender) bool {
	reporter, ok := v.peer.(Reporter)
	return !ok || g.subgroup || !g.begun || reporter.WantsResets()
}

// missReset has a stream that was reset reported, if it can be.
func (v *Delivery) missReset(g *groupSender, err error) {
	if v.reportsReset(g) {
		v.sub.Miss(&g.r, err)
	}
}

// skipWaiting drops a group that could not be started in time.
func (v *Delivery) skipWaiting(r *moq.GroupReader) {
	skip(v.sender.counters.Load(), r.Rest())
	v.noteDropped(1)
	v.sub.Miss(r, moq.ErrExpired)
}
