package ingest

import (
	"time"

	"github.com/pion/rtp"
)

// window is how many packets of a stream may wait for one before them: half a second at 15 Mbit/s.
const window = 1024

// reorderBuffer puts the packets of an RTP stream in order. Each comes out once: networks repeat packets, and so does who is asked to
// send one again.
type reorderBuffer struct {
	maxWait time.Duration // how long others wait for a packet that is missing
	begun   bool
	next    uint16 // number of the next packet to come out
	held    [window]*rtp.Packet
	waiting int
	since   time.Time // when the wait for next began
}

// put takes a packet, and hands on those whose turn it is. lost: there is a gap before this one.
func (q *reorderBuffer) put(now time.Time, p *rtp.Packet, take func(p *rtp.Packet, lost bool) error) error {
	if !q.begun {
		q.begun, q.next = true, p.SequenceNumber
	}
	lost := false
	switch ahead := int16(p.SequenceNumber - q.next); {
	case ahead < 0 && ahead > -1<<14:
		return nil // again, or too late
	case ahead < 0 || ahead >= window: // the stream goes on elsewhere
		q.held, q.waiting, q.next, lost = [window]*rtp.Packet{}, 0, p.SequenceNumber, true
	}
	if slot := &q.held[p.SequenceNumber%window]; *slot == nil {
		*slot = p
		q.waiting++
	}
	for q.waiting > 0 {
		slot := &q.held[q.next%window]
		if *slot == nil {
			if q.since.IsZero() {
				q.since = now
			}
			if now.Sub(q.since) < q.maxWait {
				return nil
			}
			q.next++
			lost = true
			continue
		}
		p := *slot
		*slot = nil
		q.waiting--
		q.next++
		q.since = time.Time{}
		if err := take(p, lost); err != nil {
			return err
		}
		lost = false
	}
	return nil
}
