package ingest

import (
	"net"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/media"
)

// rateSeconds is the time over which a bitrate is averaged: several key frames.
const rateSeconds = 10

// The warnings of the ingest, beside those of package media.
var (
	warnLoss = media.Warning{Kind: "packet_loss", Reason: "packets were lost and not repaired", Advice: "lower the bitrate, or raise the latency of SRT"}
	warnKeys = media.Warning{Kind: "key_interval", Reason: "key frames are more than 5 s apart, so viewers start late", Advice: "set the key frame interval to 1 or 2 s"}
	warnTwin = media.Warning{Kind: "second_encoder", Reason: "another encoder with the same token or key was refused", Advice: "stop it, or make it a backup"}
)

// meter measures what an encoder sends.
type meter struct {
	began   time.Time // of the first sample
	bytes   uint64
	second  int64                   // since began, that is being counted
	seconds [rateSeconds + 1]uint64 // bytes of that and those before it, in a ring

	tracks []trackFormat
}

// add counts a sample.
func (m *meter) add(now time.Time, t *media.Track, s media.Sample) {
	if m.began.IsZero() {
		m.began = now
	}
	m.advance(now)
	m.bytes += uint64(len(s.Payload))
	m.seconds[m.second%int64(len(m.seconds))] += uint64(len(s.Payload))
	if i := m.index(t); i >= 0 && t.Video {
		m.tracks[i].rate.add(t.Time(s.DTS))
	}
}

// keep takes the list of tracks, and forgets all others.
func (m *meter) keep(tracks []*media.Track) {
	listed := make([]trackFormat, len(tracks))
	for i, t := range tracks {
		listed[i].track = t
		if known := m.index(t); known >= 0 {
			listed[i] = m.tracks[known]
		}
	}
	m.tracks = listed
}

// index returns the place of a track in m.tracks, or -1.
func (m *meter) index(t *media.Track) int {
	return slices.IndexFunc(m.tracks, func(f trackFormat) bool { return f.track == t })
}

func (m *meter) advance(now time.Time) {
	second, size := int64(now.Sub(m.began)/time.Second), int64(len(m.seconds))
	for n := max(m.second, second-size) + 1; n <= second; n++ {
		m.seconds[n%size] = 0
	}
	m.second = max(m.second, second)
}

// bitrate is that of the last whole seconds, in bit/s.
func (m *meter) bitrate(now time.Time) uint64 {
	if m.began.IsZero() {
		return 0
	}
	m.advance(now)
	var sum uint64
	for _, n := range m.seconds {
		sum += n
	}
	return 8 * (sum - m.seconds[m.second%int64(len(m.seconds))]) / uint64(min(max(m.second, 1), rateSeconds))
}

// keyInterval is the longest among the last intervals of the video tracks.
func (m *meter) keyInterval() (longest time.Duration) {
	for _, f := range m.tracks {
		longest = max(longest, f.keys.interval)
	}
	return longest
}

// Warn implements [media.Warner]. It needs no lock.
func (e *encoder) Warn(w media.Warning) {
	if w.Kind == media.WarnDamaged || w == warnLoss {
		e.losses.Add(1)
	}
	switch {
	case !e.warnings.Add(w):
	case w.Kind == media.WarnTrack:
		e.b.up.log.Warn("track skipped", "err", w.Reason, "cure", w.Advice)
	default:
		e.b.up.log.Warn("input is faulty", "warning", w.Reason, "cure", w.Advice)
	}
}

// warn tells a sink that listens.
func warn(to media.Sink, w media.Warning) {
	if to, ok := to.(media.Warner); ok {
		to.Warn(w)
	}
}

// lose counts packets that never came, if the sink is an encoder.
func lose(to media.Sink, packets uint64) {
	if e, ok := to.(*encoder); ok && packets > 0 {
		e.lost.Add(packets)
		e.Warn(warnLoss)
	}
}

// sequence finds the gaps in the numbers of RTP packets that come in order.
type sequence struct {
	begun bool
	next  uint16
}

// missing returns how many packets are missing before this one.
func (q *sequence) missing(number uint16) (n uint64) {
	if gap := int16(number - q.next); q.begun && gap > 0 {
		n = uint64(gap)
	}
	q.begun, q.next = true, number+1
	return n
}

// publishes notes that an encoder has been accepted.
func (s *Server) publishes(e *encoder, kind string, from net.Addr) {
	e.b.mu.Lock()
	e.kind, e.peer, e.since = kind, from.String(), time.Now()
	e.b.mu.Unlock()
	s.log.Info("encoder publishes", "kind", kind, "peer", from.String(), "broadcast", e.b.name)
}
