package egress

import (
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
)

const (
	// maxNotices is how many streams of a subscription can be reporting a missed subgroup at a time.
	maxNotices = 8
	// noticeTime is how long such a stream stays open at least. Its reset would discard a header that has not arrived.
	noticeTime = 100 * time.Millisecond
)

// reportMissed tells the peer of subgroups that it does not get, with a stream that is reset after its header (draft
// 23, 11.3.2). It returns true until all have been reported.
func (v *Delivery) reportMissed() (pending bool) {
	if !v.objects || v.paused.Load() {
		return false
	}
	for v.sub.HasMissed() {
		if v.notices.Load() >= maxNotices {
			return true
		}
		stream, err := v.sender.conn.OpenUniStream()
		if err != nil {
			v.sender.retry = true
			return true
		}
		r, _ := v.sub.NextMissed()
		v.notify(stream, r)
	}
	return v.notices.Load() > 0
}

func (v *Delivery) notify(stream core.SendStream, r moq.GroupReader) {
	v.streams++
	v.notices.Add(1)
	SetFlow(stream, v.flow.id)
	stream.SetPriority(v.urgency)
	header, code := v.peer.AppendHeader(nil, &r, moq.MaxFrames), StreamCode(r.Err())
	wait := max(noticeTime, 3*v.sender.conn.Stats().RTT)
	v.sender.draining.Go(func() {
		_, _ = stream.Write(header) // it fails if the peer has stopped the stream, or the session has ended
		time.AfterFunc(wait, func() {
			stream.Reset(code)
			v.notices.Add(-1)
			v.sender.mark(v)
		})
	})
}

// giveUp resets a group that is held up. Its header may not have arrived, and a relay needs that to tell its own
// viewers.
func (v *Delivery) giveUp(g *groupSender, code core.StreamCode) {
	reset(v.sender.counters.Load(), g.unread())
	g.stream.Reset(code)
	if g.subgroup && v.toRelay() {
		g.moving.Lock()
		defer g.moving.Unlock()
		v.sub.Miss(&g.r, moq.ErrExpired)
	}
}

// skipWaiting drops a group that could not be started in time.
func (v *Delivery) skipWaiting(r *moq.GroupReader) {
	skip(v.sender.counters.Load(), r.Rest())
	v.sub.Miss(r, moq.ErrExpired)
}
