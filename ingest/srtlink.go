package ingest

import (
	"time"

	srt "github.com/datarhei/gosrt"

	"github.com/moqmesh/moqmesh/ingest/internal/gauge"
	"github.com/moqmesh/moqmesh/internal/evidence"
)

// srtLink is the [gauge.Link] of an SRT connection. A nil *srtLink ignores packets.
type srtLink struct {
	conn    srt.Conn
	packets gauge.Datagrams

	arrived, lost uint64 // by the library's statistics, as far as they have been counted; used only by Reception

	// Only deliver uses these.
	deliveredAt time.Time
	stamp       uint32        // of the last packet, in microseconds by the sender's clock
	silence     time.Duration // the last one
	sentSince   time.Duration // by the sender's clock, since the last packet before that silence
}

// Reception implements [gauge.Link]. The library counts a loss when a packet arrives, and delivers that packet only after the
// latency. So losses that end a silence are counted once the delivery has shown what that silence was.
func (l *srtLink) Reception(now time.Time) gauge.Reception {
	if !l.packets.Silent(now) {
		var stats srt.Statistics
		l.conn.Stats(&stats)
		arrived, lost := stats.Accumulated.PktRecv-stats.Accumulated.PktRecvRetrans, stats.Accumulated.PktRecvLoss
		l.packets.Count(now, int64(arrived-l.arrived), int64(lost-l.lost))
		l.arrived, l.lost = arrived, lost
		l.packets.Measure(now, time.Duration(stats.Instantaneous.MsRTT*float64(time.Millisecond)))
	}
	return l.packets.Reception(now)
}

// deliver takes the next packet, with the time at which it was sent. If that lies well within the last silence, the network has
// held the packet up.
func (l *srtLink) deliver(now time.Time, stamp uint32, afterGap bool) {
	if l == nil {
		return
	}
	const margin = evidence.JitterBuffer / 2
	if silence := now.Sub(l.deliveredAt); silence >= evidence.JitterBuffer && !l.deliveredAt.IsZero() {
		l.silence, l.sentSince = silence, 0
	}
	l.sentSince += time.Duration(int32(stamp-l.stamp)) * time.Microsecond
	l.deliveredAt, l.stamp = now, stamp
	l.packets.Deliver(now, afterGap)
	if afterGap {
		l.packets.Damage(now)
	}
	if margin < l.sentSince && l.sentSince < l.silence-margin {
		l.packets.Late(now)
	}
}

// answer notes that the sender has confirmed an acknowledgement, which it does as long as it runs.
func (l *srtLink) answer() { l.packets.Answer() }
