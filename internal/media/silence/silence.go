// Package silence makes silent audio frames without an encoder. They fill holes for players that lay audio end to end, whatever
// its timestamps say.
package silence

import (
	"iter"

	"github.com/bluenviron/mediacommon/v2/pkg/codecs/opus"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
)

// Frame is a silent frame of a track.
type Frame struct {
	Payload  []byte // shared by its samples, so it must not be changed
	Duration uint32 // in units of the track's timescale, rounded; not 0

	units, rate int64 // the exact duration is their quotient
	format      string
	timescale   int64
}

// For returns the silent frame of a track of AAC-LC, HE-AAC, Opus, MP3 or FLAC. ok is false for other tracks, and for AAC whose
// channels are listed in a program config element.
func For(init *cmaf.Init) (f Frame, ok bool) {
	var samples, rate int
	switch objectType, config := init.ESDS(); {
	case objectType == 0x40, objectType == 0x67: // AAC of MPEG-4, and of MPEG-2
		f.Payload, samples, rate = aac(config)
	case objectType == 0x69, objectType == 0x6b, init.Format() == ".mp3":
		f.Payload, samples, rate = mp3(init.Audio())
	case init.Format() == "Opus":
		f.Payload, samples, rate = celt(init.EntryBox("dOps"))
	case init.Format() == "fLaC":
		f.Payload, samples, rate = flac(init.EntryBox("dfLa"))
	}
	f.units, f.rate = int64(samples)*int64(init.Timescale), int64(rate)
	if f.Payload == nil || samples > rate || samples*1000 < rate || f.units < f.rate { // from 1 ms and one unit, up to 1 s
		return Frame{}, false
	}
	f.format, f.timescale = init.Format(), int64(init.Timescale)
	f.Duration = uint32((f.units + f.rate/2) / f.rate)
	return f, true
}

// Samples yields consecutive samples that begin at from, and end within half a frame of to. The caller bounds the span. The zero
// Frame yields none.
func (f Frame) Samples(from, to int64) iter.Seq[cmaf.Sample] {
	return func(yield func(cmaf.Sample) bool) {
		for at, rest := from, f.rate/2; f.rate > 0 && at < to && to-at > int64(f.Duration/2); {
			duration := (rest + f.units) / f.rate
			if !yield(cmaf.Sample{DTS: at, PTS: at, Duration: uint32(duration), Key: true, Payload: f.Payload}) || duration >= to-at {
				return
			}
			at, rest = at+duration, (rest+f.units)%f.rate
		}
	}
}

// Length returns how long a packet of the track plays, in units of its timescale; 0 = unknown.
func (f Frame) Length(packet []byte) float64 {
	switch f.format {
	case "", "fLaC":
		return 0
	case "Opus":
		return float64(opus.PacketDuration2(packet)*f.timescale) / float64(f.rate)
	}
	return float64(f.units) / float64(f.rate)
}
