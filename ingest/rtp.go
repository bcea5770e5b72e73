package ingest

import (
	"errors"
	"slices"
	"time"

	"github.com/bluenviron/mediacommon/v2/pkg/codecs/h264"
	"github.com/pion/rtp"
	"github.com/pion/rtp/codecs"

	"github.com/moqmesh/moqmesh/media"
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

var errFrameSize = errors.New("a video frame is too large")

// depacketizer makes H.264 frames of packets in order (RFC 6184).
type depacketizer struct {
	parts     codecs.H264Packet
	timestamp uint32
	data      []byte // of the picture under way, with length prefixes
	size      int    // of its packets
	damaged   bool   // something of it is missing
	waiting   bool   // for a key frame: what comes before cannot be decoded
}

func newDepacketizer() *depacketizer {
	f := &depacketizer{waiting: true}
	f.begin(0)
	return f
}

// add takes the next packet, and hands on the pictures that it completes.
func (f *depacketizer) add(p *rtp.Packet, lost bool, take func(timestamp uint32, units [][]byte) error) error {
	if lost {
		f.begin(p.Timestamp)
		f.damaged, f.waiting = true, true
	}
	if len(p.Payload) == 0 {
		return nil // sent to measure the network
	}
	if p.Timestamp != f.timestamp {
		if err := f.end(take); err != nil { // without a marker
			return err
		}
		f.begin(p.Timestamp)
	}
	if f.size += len(p.Payload); f.size > media.MaxFrame {
		return errFrameSize
	}
	units, err := f.parts.Unmarshal(p.Payload)
	if err != nil {
		f.damaged, f.waiting = true, true
	}
	f.data = append(f.data, units...)
	if !p.Marker {
		return nil
	}
	err = f.end(take)
	f.begin(p.Timestamp)
	return err
}

func (f *depacketizer) begin(timestamp uint32) {
	f.parts = codecs.H264Packet{IsAVC: true}
	f.timestamp, f.data, f.size, f.damaged = timestamp, nil, 0, false
}

func (f *depacketizer) end(take func(timestamp uint32, units [][]byte) error) error {
	if len(f.data) == 0 || f.damaged {
		return nil
	}
	units, err := media.H264.Split(f.data)
	if err != nil {
		f.waiting = true
		return nil
	}
	if f.waiting = f.waiting && !h264.IsRandomAccess(units); f.waiting {
		return nil
	}
	return take(f.timestamp, units)
}

// rtpClock gives the times of an RTP stream in units of [media.LiveClock], on a clock that all streams of a call share.
type rtpClock struct {
	rate    int64
	begun   bool
	last    uint32
	ticks   int64   // at last, without wrapping around
	shift   int64   // of the shared clock to this one
	sent    int64   // of the sender's clock to this one: the median of reports
	reports []int64 // the last maxReports
	aligned bool    // it has been brought in step
}

// at returns when a packet is to be played. The first tells the time by its arrival.
func (c *rtpClock) at(now time.Duration, timestamp uint32) int64 {
	c.ticks += int64(int32(timestamp - c.last))
	c.last = timestamp
	if !c.begun {
		c.begun, c.ticks = true, 0
		c.shift = at(now)
	}
	return c.units(c.ticks) + c.shift
}

func (c *rtpClock) units(ticks int64) int64 { return ticks * media.LiveClock / c.rate }

// report takes what a sender report says: its own time in the format of NTP (RFC 3550, section 4), and the timestamp of then.
func (c *rtpClock) report(ntp uint64, timestamp uint32) {
	if !c.begun {
		return
	}
	wall := int64(ntp>>32)*media.LiveClock + int64(ntp&0xFFFFFFFF*media.LiveClock>>32)
	c.reports = append(c.reports[max(0, len(c.reports)+1-maxReports):], wall-c.units(c.ticks+int64(int32(timestamp-c.last))))
	c.sent = slices.Sorted(slices.Values(c.reports))[len(c.reports)/2]
}

// Bounds of what is put right between the streams of a call: less is not noticed, more is no time.
const (
	minSkew = media.LiveClock / 50
	maxSkew = 10 * media.LiveClock
	// minDrift takes the place of minSkew once they are in step. Reports are some 20 ms off, and each correction leaves a hole.
	minDrift = media.LiveClock / 10
)

// maxReports is how many sender reports of a stream are weighed.
const maxReports = 9

// align brings the streams of a call in step, as their sender's clock has them. Times only move forward.
func align(all []*rtpClock) {
	var least, most int64
	tolerated := int64(minDrift)
	for i, c := range all {
		if len(c.reports) == 0 {
			return
		}
		if !c.aligned {
			tolerated = minSkew
		}
		d := c.shift - c.sent
		if i == 0 {
			least, most = d, d
		}
		least, most = min(least, d), max(most, d)
	}
	skew := most - least
	if skew > maxSkew {
		return
	}
	for _, c := range all {
		if c.aligned = true; skew >= tolerated {
			c.shift = c.sent + most
		}
	}
}
