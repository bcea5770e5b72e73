package ffmpeg

// PixelRate returns the pixels a second that a process decodes and encodes, to which its CPU time is roughly proportional.
// It is 0 for audio.
func PixelRate(sourcePixels int, frameRate float64, out Output) int64 {
	return int64(frameRate * float64(sourcePixels+out.Width*out.Height))
}
