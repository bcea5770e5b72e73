//go:build timing

package timing

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
)

// clockReading is what a page has seen and heard of a clock film. Times are in milliseconds.
type clockReading struct {
	Seen   []seen
	Heard  []struct{ At, Late float64 }
	Unread int // pictures whose clock could not be read
}

type seen struct {
	At, Late float64 // when the picture was on the screen, and how long after it was taken
	Says     float64 // latency according to the player; -1 = unknown
	Behind   float64 // the player's distance to the newest frame
}

// clock returns what the page has seen since it was last asked.
func clock(t *testing.T, p testbrowser.Page) (c clockReading) {
	t.Helper()
	p.Evaluate(t, "window.clock()", &c)
	return c
}

// late is how late half of the pictures were at most.
func (c clockReading) late() float64 {
	return c.median(func(s seen) float64 { return s.Late })
}

// says is how late the player believed half of them to be at most.
func (c clockReading) says() float64 {
	return c.median(func(s seen) float64 { return s.Says })
}

// String sums up the reading for the log.
func (c clockReading) String() string {
	late, says, behind := c.late(), c.says(), c.median(func(s seen) float64 { return s.Behind })
	return fmt.Sprintf("%d pictures, late by %.0f ms (%.0f of them in the player, which says %.0f in all), frozen for %.0f ms at most; %d tones, %+.0f ms from the picture",
		len(c.Seen), late, behind, says, c.frozen(), len(c.Heard), c.apart())
}

func (c clockReading) median(of func(seen) float64) float64 {
	var all []float64
	for _, s := range c.Seen {
		all = append(all, of(s))
	}
	return median(all)
}

// frozen is the longest time that one picture was on the screen.
func (c clockReading) frozen() (most float64) {
	for i := 1; i < len(c.Seen); i++ {
		most = max(most, c.Seen[i].At-c.Seen[i-1].At)
	}
	return most
}

// jump is by how much a tone was earlier or later than the one before, at most. Catching up smoothly makes it 30.
func (c clockReading) jump() (most float64) {
	for i := 1; i < len(c.Heard); i++ {
		most = max(most, math.Abs(math.Remainder(c.Heard[i].At-c.Heard[i-1].At, 1000)))
	}
	return most
}

// apart is how much later than the picture the sound was, for half of the tones at most.
func (c clockReading) apart() float64 {
	var all []float64
	for _, h := range c.Heard {
		for _, s := range c.Seen {
			if s.At >= h.At { // a tone begins with a full second
				all = append(all, math.Remainder(h.Late-s.Late, 1000))
				break
			}
		}
	}
	return median(all)
}

func median[T cmp.Ordered](all []T) (m T) {
	if len(all) == 0 {
		return m
	}
	return slices.Sorted(slices.Values(all))[len(all)/2]
}
