package parts

import (
	"time"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
	"github.com/moqmesh/moqmesh/internal/media/silence"
)

// maxSilence bounds the silence in a segment. None is longer.
const maxSilence = hlsindex.MaxTarget + time.Second

// HasSilence reports whether a track with an init segment is audio that Silence can generate.
func HasSilence(init []byte) (ok bool) {
	if parsed, err := cmaf.ParseInit(init); err == nil {
		_, ok = silence.For(parsed)
	}
	return ok
}

// Silence returns the parts of a silent segment in the format of a record; nil = there is no such silence.
func Silence(format *hlsindex.Record, from, to int64, target time.Duration) []Part {
	init, err := cmaf.ParseInit(format.Init)
	if err != nil || init.Timescale != format.Timescale || to <= from || to-from > hlsindex.Units(maxSilence, init.Timescale) {
		return nil
	}
	r := *format
	r.DTS = from
	b := NewBuilder(init, &r, target)
	if frame := int64(b.silence.Duration); frame > 0 {
		// Frames are counted on a fixed grid, so that the rounding does not add up over a long silence.
		for s := range b.silence.Samples(from, from+max(to/frame-from/frame, 1)*frame) {
			b.add(s)
		}
	}
	b.finish(to)
	return b.Parts
}
