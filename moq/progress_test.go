package moq

import (
	"slices"
	"testing"
	"time"
)

// TestLag feeds a meter with the milliseconds of media that arrive in each sample; -1 = no data.
func TestLag(t *testing.T) {
	repeat := func(n int, steps ...int) []int { return slices.Repeat(steps, n) }
	for name, c := range map[string]struct {
		steps []int
		after time.Duration // when the lag exceeds maxLag; 0 = never
	}{
		"real time":                {repeat(600, 100), 0},
		"a slow clock":             {repeat(6000, 95), 0},
		"one frame a second":       {repeat(60, -1, -1, -1, -1, -1, -1, -1, -1, -1, 1000), 0},
		"reordered frames":         {repeat(200, 200, -33, 133), 0},
		"a pause with the clock":   {slices.Concat(repeat(50, -1), []int{5100}, repeat(50, 100)), 0},
		"a pause without it":       {slices.Concat(repeat(50, -1), repeat(50, 100)), 0},
		"a hiccup":                 {slices.Concat(repeat(8, -1), repeat(4, 300), repeat(50, 100)), 0},
		"60 %":                     {repeat(50, 60), 1500 * time.Millisecond},
		"60 % in bursts":           {repeat(20, -1, -1, 180), 1800 * time.Millisecond},
		"only newer groups arrive": {repeat(50, 0), 600 * time.Millisecond},
	} {
		m, reached, after := meter{known: true, reached: 1000}, 1000, time.Duration(0)
		for i, step := range c.steps {
			if step != -1 {
				m.bytes, reached = 1, reached+step
			}
			if m.take(sampleEvery, uint64(reached), 1000) > maxLag {
				after = time.Duration(i+1) * sampleEvery
				break
			}
		}
		if after != c.after {
			t.Errorf("%s: too slow after %v, want %v", name, after, c.after)
		}
	}
}
