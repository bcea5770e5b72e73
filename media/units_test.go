package media

import "testing"

// TestDecodeTimes: they rise, stay just before the presentation times, and follow a step of those at once. Where the SPS does not
// say that frames are reordered, that holds after the first B-frames.
func TestDecodeTimes(t *testing.T) {
	const step = LiveClock / 25
	for _, declared := range []int{2, unknownReorder} {
		for _, jump := range []int64{0, 5 * LiveClock, -5 * LiveClock} {
			var d decodeTimes
			var shift int64
			_, last := d.next(0, declared, 25, true)
			for i := range int64(100) {
				if i == 48 {
					shift = jump
				}
				pts := (i/4*4 + []int64{4, 2, 1, 3}[i%4]) * step
				_, dts := d.next(pts+shift, declared, 25, false)
				if dts -= shift; dts <= last || (declared > 0 || i >= 8) && dts != (i-1)*step {
					t.Fatalf("%d declared, jump of %d: frame %d is decoded at %d after %d, want %d", declared, jump, i, dts, last, (i-1)*step)
				}
				last = dts
			}
		}
	}
}

// Wherever a pause falls among B-frames, decode times jump once. If they went back, the source would count as restarted.
func TestDecodeTimesAcrossAPause(t *testing.T) {
	const step, pause, group = LiveClock / 25, 2 * LiveClock, 25
	for before := int64(45); before < 60; before++ {
		var d decodeTimes
		var jump int64
		for i := range int64(100) {
			frame := i
			if n := i % group; n > 0 {
				frame += []int64{3, 0, -2, -1}[(n-1)%4]
			}
			sent := frame * step
			if frame >= before {
				sent, jump = sent+pause, pause
			}
			if pts, dts := d.next(sent, 2, 25, i%group == 0); pts != frame*step+jump || dts != (i-2)*step+jump {
				t.Fatalf("pause before frame %d: frame %d has the times %d and %d, want %d and %d", before, frame, pts, dts, frame*step+jump, (i-2)*step+jump)
			}
		}
	}
}
