package testtiming

import (
	"fmt"
	"math"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
)

// ClockReading is what a page has seen and heard of a clock film. Times are in milliseconds.
type ClockReading struct {
	Seen   []Frame
	Heard  []struct{ At, Late float64 }
	Unread int // pictures whose clock could not be read
}

// Frame is a video frame that a page has shown.
type Frame struct {
	At, Late float64 // when the picture was on the screen, and how long after it was taken
	Says     float64 // latency according to the player; -1 = unknown
	Behind   float64 // the player's distance to the newest frame
}

// ReadClock returns what the page has seen since it was last asked.
func ReadClock(t *testing.T, p testbrowser.Page) (c ClockReading) {
	t.Helper()
	p.Evaluate(t, "window.clock()", &c)
	return c
}

// Late is how late half of the pictures were at most.
func (c ClockReading) Late() float64 {
	return c.median(func(s Frame) float64 { return s.Late })
}

// Says is how late the player believed half of them to be at most.
func (c ClockReading) Says() float64 {
	return c.median(func(s Frame) float64 { return s.Says })
}

// String sums up the reading for the log.
func (c ClockReading) String() string {
	late, says, behind := c.Late(), c.Says(), c.median(func(s Frame) float64 { return s.Behind })
	return fmt.Sprintf("%d pictures, late by %.0f ms (%.0f of them in the player, which says %.0f in all), frozen for %.0f ms at most; %d tones, %+.0f ms from the picture",
		len(c.Seen), late, behind, says, c.Frozen(), len(c.Heard), c.Apart())
}

func (c ClockReading) median(of func(Frame) float64) float64 {
	var all []float64
	for _, s := range c.Seen {
		all = append(all, of(s))
	}
	return Median(all)
}

// Frozen is the longest time that one picture was on the screen.
func (c ClockReading) Frozen() (most float64) {
	for i := 1; i < len(c.Seen); i++ {
		most = max(most, c.Seen[i].At-c.Seen[i-1].At)
	}
	return most
}

// Jump is by how much a tone was earlier or later than the one before, at most. Catching up smoothly makes it 30.
func (c ClockReading) Jump() (most float64) {
	for i := 1; i < len(c.Heard); i++ {
		most = max(most, math.Abs(math.Remainder(c.Heard[i].At-c.Heard[i-1].At, 1000)))
	}
	return most
}

// Apart is how much later than the picture the sound was, for half of the tones at most.
func (c ClockReading) Apart() float64 {
	var all []float64
	for _, h := range c.Heard {
		for _, s := range c.Seen {
			if s.At >= h.At { // a tone begins with a full second
				all = append(all, math.Remainder(h.Late-s.Late, 1000))
				break
			}
		}
	}
	return Median(all)
}
