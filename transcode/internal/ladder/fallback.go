package ladder

import (
	"math"
	"slices"
)

// Fallbacks returns the rungs for viewers who cannot decode a source: one of its own size, and the steps below that. They do not
// depend on its bitrate, which says little about what H.264 needs. A ladder without steps has none.
func (l Ladder) Fallbacks(s Source) []Rung {
	if len(l) == 0 || s.Width < 2 || s.Height < 2 {
		return nil
	}
	full := Rung{}
	full.Width, full.Height = s.shownSize()
	full.Lines, full.Bitrate = min(full.Width, full.Height), usualBitrate(full.Width*full.Height)
	if i := slices.IndexFunc(l, func(step Step) bool { return step.Lines == full.Lines }); i >= 0 {
		full.Bitrate = l[i].Bitrate
	}
	s.Bitrate = full.Bitrate
	return append([]Rung{full}, l.Below(s)...)
}

// shownSize returns the even size at which a source has square pixels. It keeps the height, unless that makes the video more
// than twice as wide or as narrow, which no format of television does.
func (s Source) shownSize() (width, height int) {
	width, height = s.Width&^1, s.Height&^1
	if shown := even(s.Aspect * float64(height)); shown >= max(float64(width)/2, 2) && shown <= 2*float64(width) {
		width = int(shown)
	}
	return width, height
}

// usualBitrate continues the default ladder to any number of pixels: 1080p gets 5 Mbit/s.
func usualBitrate(pixels int) int {
	const pixels720p, bitrate720p, exponent, precision = 1280 * 720, 2_500_000, 0.85, 10_000
	bitrate := bitrate720p * math.Pow(float64(pixels)/pixels720p, exponent)
	return min(max(precision*int(math.Round(bitrate/precision)), minBitrate), maxBitrate)
}
