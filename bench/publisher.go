package bench

import (
	"context"
	"encoding/binary"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
)

// maxAge is how far behind the live edge the publisher keeps groups and the
// viewers want them.
const maxAge = 5 * time.Second

// trackName is the one track of the broadcast.
const trackName = "load"

// publisher writes frames at their due times.
type publisher struct {
	load   Load
	track  *moq.TrackWriter
	clock  *clock        // of stamps: frame 0 is due at its zero
	offset time.Duration // by which every frame is due later
	late   *latencies    // how late frames of the window were written
	win    window
	first  uint64 // the group of frame 0; those before it are the lead-in
}

func newTrack(b *moq.Broadcast) (*moq.TrackWriter, error) {
	return b.Create(trackName, moq.TrackInfo{Priority: 128, MaxAge: maxAge, Timescale: 1_000_000})
}

const (
	leadInEvery = 100 * time.Millisecond
	// leadInRate is the most groups a second of all publishers together.
	leadInRate = 2000
	// leadInLongest bounds the wait for viewers that a relay does not serve. They count as loss.
	leadInLongest = 10 * time.Second
)

// leadIn writes groups without a stamp until served is closed. A subscription starts at the newest
// group, so one that is still on its way when the measurement begins would miss frames.
func leadIn(ctx context.Context, publishers []*publisher, served <-chan struct{}) error {
	pause := max(leadInEvery, time.Duration(len(publishers))*time.Second/leadInRate)
	for end := time.Now().Add(leadInLongest); time.Now().Before(end); {
		for _, p := range publishers {
			if err := p.track.WriteGroup(p.first, moq.Frame{Payload: []byte{0}}); err != nil {
				return fmt.Errorf("write the lead-in: %w", err)
			}
			p.first++
		}
		select {
		case <-served:
			return nil
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(pause):
		}
	}
	return nil
}

// run writes all frames up to the end of the window and ends the track.
func (p *publisher) run(ctx context.Context) error {
	var group *moq.GroupWriter
	frame := make([]byte, p.load.FrameBytes)
	for n := uint64(0); n < p.win.end; n++ {
		due := p.load.due(n) + p.offset
		if err := p.clock.until(ctx, due); err != nil {
			return err
		}
		stamp{number: n, due: due}.put(frame)
		if p.win.contains(n) {
			p.late.record(p.clock.now() - due)
		}
		var err error
		if group, err = p.write(group, n, moq.Frame{Timestamp: uint64(due.Microseconds()), Payload: frame}); err != nil {
			return fmt.Errorf("write frame %d: %w", n, err)
		}
	}
	err := p.clock.until(ctx, p.load.due(p.win.end)+p.offset) // ending subscriptions is no part of the window
	p.track.Finish()
	return err
}

// write adds frame n to its group and returns the group that is then open.
func (p *publisher) write(group *moq.GroupWriter, n uint64, f moq.Frame) (*moq.GroupWriter, error) {
	size := uint64(p.load.GroupFrames)
	if p.load.ObjectStreams {
		return nil, p.writeObject(p.first+n/size, n%size, f)
	}
	if size == 1 {
		return nil, p.track.WriteGroup(p.first+n, f)
	}
	var err error
	if n%size == 0 {
		if group, err = p.track.Group(p.first + n/size); err != nil {
			return nil, err
		}
	}
	if err := group.WriteFrame(f); err != nil {
		return nil, err
	}
	if n%size == size-1 {
		return nil, group.Close()
	}
	return group, nil
}

// writeObject writes a frame as the only object of a subgroup.
func (p *publisher) writeObject(group, id uint64, f moq.Frame) error {
	h := moq.Subgroup{ID: id, First: id, Priority: 128, EndsGroup: id+1 == uint64(p.load.GroupFrames)}
	w, err := p.track.Subgroup(group, h, wallClock{})
	if err != nil {
		return err
	}
	if err := w.BeginObject(f.Timestamp, uint64(len(f.Payload)), moq.Object{ID: id, Stamped: true}); err != nil {
		return err
	}
	if _, err := w.Write(f.Payload); err != nil {
		return err
	}
	return w.Close()
}

// stampBytes is the size of a stamp, and the smallest frame.
const stampBytes = 16

// stamp is what the first bytes of each frame say, big-endian: its number and
// when it was due, in nanoseconds since the publisher's clock began.
type stamp struct {
	number uint64
	due    time.Duration
}

// put writes the stamp over the start of a frame.
func (s stamp) put(frame []byte) {
	binary.BigEndian.PutUint64(frame, s.number)
	binary.BigEndian.PutUint64(frame[8:], uint64(s.due))
}

// readStamp is put's inverse; frame holds at least stampBytes.
func readStamp(frame []byte) stamp {
	return stamp{
		number: binary.BigEndian.Uint64(frame),
		due:    time.Duration(binary.BigEndian.Uint64(frame[8:])),
	}
}

// endless is a publisher for viewers in any process: its due times count from 1970.
type endless struct {
	publisher
	written atomic.Uint64 // frames
}

// run writes frames until ctx ends.
func (p *endless) run(ctx context.Context) (err error) {
	var group *moq.GroupWriter
	frame, began := make([]byte, p.load.FrameBytes), time.Now()
	for n := uint64(0); ; n++ {
		due := began.Add(p.load.due(n))
		if err := timing.Sleep(ctx, time.Until(due)); err != nil {
			return err
		}
		stamp{number: n, due: time.Duration(due.UnixNano())}.put(frame)
		if group, err = p.write(group, n, moq.Frame{Timestamp: uint64(p.load.due(n).Microseconds()), Payload: frame}); err != nil {
			return fmt.Errorf("write frame %d: %w", n, err)
		}
		p.written.Add(1)
	}
}
