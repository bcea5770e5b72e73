package ffmpeg

import (
	"fmt"
	"os"
)

// These figures cover the private memory of ffmpeg 5.1 and 9.0 with libx264, for sources with three reference frames.
const (
	baseMemory          = 16 << 20
	bytesPerSourcePixel = 14
	bytesPerOutputPixel = 32
)

// EstimateMemory returns the bytes that a process usually needs for an output, from frames of sourcePixels; 0 for audio.
// It leaves out the code of the libraries, which all processes share and the kernel can drop.
func EstimateMemory(sourcePixels int, out Output) int64 {
	return baseMemory + bytesPerSourcePixel*int64(sourcePixels) + bytesPerOutputPixel*int64(out.Width)*int64(out.Height)
}

// Memory returns the private memory of the process in bytes, or 0 where the system does not tell.
func (p *Process) Memory() int64 {
	statm, err := os.ReadFile(fmt.Sprintf("/proc/%d/statm", p.pid))
	if err != nil {
		return 0
	}
	var size, resident, shared int64 // in pages; see proc_pid_statm(5)
	if _, err := fmt.Sscan(string(statm), &size, &resident, &shared); err != nil {
		return 0
	}
	return (resident - shared) * int64(os.Getpagesize())
}
