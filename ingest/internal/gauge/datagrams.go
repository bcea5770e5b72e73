package gauge

import (
	"cmp"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/evidence"
)

// minCatchUp is the least time that a sender is given to catch up after a pause. A longer pause gets its own length.
const minCatchUp = 2 * time.Second

// Datagrams is the [Link] of a protocol with numbered packets over UDP. The zero value is ready for use, and safe for concurrent
// use. Count, Answer, Deliver, Damage and Late do nothing on a nil *Datagrams.
//
// While nothing arrives, a stopped encoder looks like a cut line. The next packet tells them apart: after a cut, numbers are
// missing. An encoder that has paused then answers late and sends in a burst. The round trips and losses of that time are left out,
// since they say nothing about the network.
type Datagrams struct {
	mu          sync.Mutex
	seen        evidence.Network // since the last Reception
	answered    bool             // likewise
	deliveredAt time.Time
	pausedFor   time.Duration // the last silence that left no gap in the numbers
	excusedTo   time.Time     // the end of the catching up after that
	damagedAt   time.Time     // of the last loss that was not repaired
	minRTTMs    int64
}

// Count adds packets that have arrived, and those that were missing when they did. A repair does not undo a loss.
func (d *Datagrams) Count(now time.Time, arrived, lost int64) {
	if d == nil {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if now.Before(d.excusedTo) {
		lost = 0
	}
	d.seen.Packets += arrived + lost
	d.seen.LostPackets += lost
}

// Measure takes a smoothed round trip.
func (d *Datagrams) Measure(now time.Time, rtt time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !now.Before(d.excusedTo) && !d.silentLocked(now) {
		ms := evidence.RoundUp(rtt)
		d.seen.RTTMs, d.minRTTMs = max(d.seen.RTTMs, ms), min(cmp.Or(d.minRTTMs, ms), ms)
	}
}

// Answer notes a packet without media, which shows that the sender can be heard.
func (d *Datagrams) Answer() {
	if d == nil {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.answered = true
}

func (d *Datagrams) silentLocked(now time.Time) bool {
	return !d.deliveredAt.IsZero() && now.Sub(d.deliveredAt) >= evidence.JitterBuffer
}

// Silent reports whether no packet has been delivered for a while.
func (d *Datagrams) Silent(now time.Time) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.silentLocked(now)
}

// Deliver notes the next packet in the order of their numbers. afterGap says that some before it are missing.
func (d *Datagrams) Deliver(now time.Time, afterGap bool) {
	if d == nil {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	silence := now.Sub(d.deliveredAt)
	switch silent := d.silentLocked(now); {
	case silent && afterGap:
		d.blameLocked(silence)
	case silent:
		d.pausedFor, d.excusedTo = silence, now.Add(max(silence, minCatchUp))
	}
	d.deliveredAt = now
}

// Damage notes a loss that was not repaired.
func (d *Datagrams) Damage(now time.Time) {
	if d == nil {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if !now.Before(d.excusedTo) {
		d.damagedAt = now
	}
}

// Late notes a packet that was sent long before it is delivered. So the silence before it was not a pause of the sender.
func (d *Datagrams) Late(now time.Time) {
	if d == nil {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if now.Before(d.excusedTo) {
		d.blameLocked(d.pausedFor)
	}
}

// blameLocked counts a silence that has ended as a wait for the network.
func (d *Datagrams) blameLocked(silence time.Duration) {
	d.seen.WaitedMs += silence.Milliseconds()
	d.excusedTo = time.Time{}
}

// Reception implements [Link].
func (d *Datagrams) Reception(time.Time) Reception {
	d.mu.Lock()
	defer d.mu.Unlock()
	r := Reception{Network: d.seen, SeesNetwork: true, DamagedAt: d.damagedAt}
	if d.answered {
		r.Packets = max(r.Packets, 1)
	}
	r.MinRTTMs = d.minRTTMs
	d.seen, d.answered = evidence.Network{}, false
	return r
}
