package ffmpeg

import (
	"time"

	"github.com/moqmesh/moqmesh/internal/proc"
)

// toneMapCost is how many pixels could be decoded and encoded in the time that it takes to tone-map one.
const toneMapCost = 4

// PixelRate returns the pixels a second that a process decodes and encodes, to which its CPU time is roughly proportional.
// It is 0 for audio.
func PixelRate(sourcePixels int, frameRate float64, out Output) int64 {
	outputPixels := out.Width * out.Height
	if out.ToneMap != "" {
		outputPixels *= 1 + toneMapCost
	}
	return int64(frameRate * float64(sourcePixels+outputPixels))
}

// CPU returns the CPU time that the process has used, or 0 where the system does not tell.
func (p *Process) CPU() time.Duration {
	used, _ := proc.ReadProcess(p.pid) // it is zero after an error
	return used.CPU
}
