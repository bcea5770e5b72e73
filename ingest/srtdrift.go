package ingest

import (
	"fmt"
	"time"

	"github.com/moqmesh/moqmesh/media"
)

// SRT delivers a packet at its timestamp plus the latency, by a relation of the two clocks that is fixed in the handshake. The
// library never corrects it, and lets nobody else: it owns the socket, and shows a packet only once that is delivered. So the drift
// is measured, as libsrt does it, by the timestamps of ACKACK packets (draft-sharabayko-srt, "Drift Management").

const (
	// driftWindow is the time in which one packet is expected to pass without waiting in a queue.
	driftWindow = time.Minute
	// maxAddedLatency is what a fast clock may add without a warning.
	maxAddedLatency = 500 * time.Millisecond
)

var (
	warnSlowClock = media.Warning{
		Kind: "clock_drift", Reason: "the SRT sender's clock is slow, or its path has become longer: over half of the latency for repairing losses is used up",
		Advice: "reconnect the encoder; synchronise its clock by NTP, or raise its SRT latency",
	}
	warnFastClock = media.Warning{
		Kind: "clock_drift", Reason: "the SRT sender's clock is fast, which has added over 0.5 s of latency",
		Advice: "reconnect the encoder; synchronise its clock by NTP",
	}
)

// clockDrift compares a sender's clock with ours. Jitter and stalls only make packets late, so the earliest of each window counts.
type clockDrift struct {
	began   time.Time
	stamp   uint32        // the last, in microseconds
	elapsed time.Duration // by the sender's clock

	window   time.Time     // when it began
	earliest time.Duration // the least by which our clock has been ahead in it
	base     time.Duration // the same of the first window
	based    bool
}

// add takes a packet. At the end of a window it returns how far the sender's clock has fallen behind since the first; otherwise 0.
func (d *clockDrift) add(now time.Time, stamp uint32) (behind time.Duration) {
	if d.began.IsZero() {
		d.began, d.window, d.stamp = now, now, stamp
	}
	d.elapsed += time.Duration(int32(stamp-d.stamp)) * time.Microsecond // it wraps after 71 minutes
	d.stamp = stamp
	ahead := now.Sub(d.began) - d.elapsed
	d.earliest = min(d.earliest, ahead)
	if now.Sub(d.window) < driftWindow {
		return 0
	}
	if !d.based {
		d.base, d.based = d.earliest, true
	}
	behind = d.earliest - d.base
	d.window, d.earliest = now, ahead
	return behind
}

// ackack takes the library's description of an ACKACK packet, and warns once in each window in which the drift does harm.
func (r *srtReader) ackack(now time.Time, dump string) {
	r.link.answer()
	var stamp uint32
	if _, err := fmt.Sscanf(dump, "timestamp=%v", &stamp); err != nil || stamp == 0 { // 0: the sender does not stamp them
		return
	}
	switch behind := r.drift.add(now, stamp); {
	case behind < -maxAddedLatency:
		warn(r.to, warnFastClock)
	case behind > r.latency/2:
		warn(r.to, warnSlowClock)
	}
}
