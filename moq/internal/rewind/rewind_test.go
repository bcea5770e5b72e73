package rewind

import (
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/moq"
)

func TestPacer(t *testing.T) {
	start := time.Unix(1000, 0)
	var p Pacer
	track := moq.TrackInfo{Timescale: 90, MaxAge: 30 * time.Second}
	for _, g := range []struct {
		now, first, last uint64 // seconds
		due              time.Duration
	}{
		{0, 500, 519, -30},
		{0, 520, 539, -10},
		{0, 540, 549, 10},
		{10, 4000, 4009, 24}, // a gap counts 5 s
		{24, 7, 16, 33},      // the clock went back
		{600, 17, 26, 570},   // time that the reader has not used is not saved up
		{600, 27, 36, 580},
		{600, 100, 109, 601}, // the groups before a long hole get time to arrive
	} {
		if due := p.Next(start.Add(time.Duration(g.now)*time.Second), 90*g.first, track).Sub(start); due != g.due*time.Second {
			t.Errorf("%+v is due after %v", g, due)
		}
		p.Reached(90 * g.last)
	}
}
