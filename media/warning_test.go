package media

import (
	"strconv"
	"testing"
)

// TestWarningsAreBounded: each occurrence is counted, though a source can make up reasons without end.
func TestWarningsAreBounded(t *testing.T) {
	var c Warnings
	news := 0
	for i := range 1000 {
		if c.Add(Warning{Kind: WarnDamaged, Reason: strconv.Itoa(i / 2)}) {
			news++
		}
	}
	var sum uint64
	for _, n := range c.List() {
		sum += n.Count
	}
	if other := c.Add(Warning{Kind: WarnTrack}); news != maxWarnings || sum != 1000 || !other {
		t.Errorf("%d new warnings, %d counted, another kind is new: %v; want %d, 1000, true", news, sum, other, maxWarnings)
	}
}
