package clip

import (
	"bytes"
	"context"
	"slices"
	"time"

	"github.com/bluenviron/mediacommon/v2/pkg/codecs/h264"
	"github.com/bluenviron/mediacommon/v2/pkg/codecs/h265"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
)

// This file decides whether a part can continue the tracks of a clip, and moves its samples to their end.

// maxParts bounds the parts of a clip. More of them continue in the next one.
const maxParts = 100

// trackFor returns the clip's track of the kind of an input; nil = it has none.
func (c *cutter) trackFor(in *input) *track {
	for _, t := range c.tracks {
		if t.init.Video == in.init.Video {
			return t
		}
	}
	return nil
}

// fits reports whether the inputs of the current part can follow what the clip has. Tracks do not begin and end at the same
// instant, so either side may lack one if it is that short.
func (c *cutter) fits(ctx context.Context, inputs []*input) bool {
	continued := 0
	for _, in := range inputs {
		// An edit list can hide the frames after a key frame only at the start of a file: browsers ignore further edits.
		if in.init.Video && in.source.Time(in.groups[0].Timestamp) < c.part.From-time.Millisecond {
			return false
		}
		if t := c.trackFor(in); t != nil {
			if continued++; !t.in.sameDecoder(ctx, in) || in.needsHistory(ctx) {
				return false
			}
		} else if c.end-c.start > handover {
			return false
		}
	}
	return continued == len(c.tracks) || c.to-c.part.From <= handover
}

// sameDecoder reports whether the sample entry of one input is good for another.
func (in *input) sameDecoder(ctx context.Context, next *input) bool {
	a, b := in.init, next.init
	same := func(boxes ...string) bool {
		return !slices.ContainsFunc(boxes, func(name string) bool { return !bytes.Equal(a.EntryBox(name), b.EntryBox(name)) })
	}
	switch {
	case bytes.Equal(a.Entry, b.Entry):
		return true
	case a.Format() != b.Format():
		return false
	case !a.Video:
		return sameAudio(a, b)
	}
	return pair(a.Size()) == pair(b.Size()) && a.Transfer == b.Transfer && pixelAspect(a) == pixelAspect(b) && same("av1C", "vpcC") &&
		(same("avcC", "hvcC") || in.hasParameterSets(ctx) && next.hasParameterSets(ctx))
}

func pair(a, b int) [2]int { return [2]int{a, b} }

// pixelAspect returns the content of the pasp box; "" = pixels are square.
func pixelAspect(init *cmaf.Init) string {
	if pasp := init.EntryBox("pasp"); len(pasp) == 8 && !bytes.Equal(pasp[:4], pasp[4:]) {
		return string(pasp)
	}
	return ""
}

// sameAudio compares two entries of one format, apart from what does not matter in the middle of a file, such as bitrates.
func sameAudio(a, b *cmaf.Init) bool {
	if x, y := a.EntryBox("dOps"), b.EntryBox("dOps"); len(x) > 8 && len(y) > 8 {
		return x[1] == y[1] && bytes.Equal(x[8:], y[8:]) // channels, gain and mapping (Opus in ISOBMFF, section 4.3.2)
	}
	// ffmpeg appends an extension that says "no SBR" (ISO/IEC 14496-3, section 1.6.5.2), which ADTS cannot carry.
	plain := func(config []byte) []byte { return bytes.TrimSuffix(config, []byte{0x56, 0xe5, 0}) }
	typeA, x := a.ESDS()
	typeB, y := b.ESDS()
	return typeA != 0 && typeA == typeB && bytes.Equal(plain(x), plain(y)) && (len(x) > 0 || pair(a.Audio()) == pair(b.Audio()))
}

// hasParameterSets reports whether the first key frame of H.264 or H.265 has an SPS, as all of our publishers' do, and NAL units
// with lengths of four bytes.
func (in *input) hasParameterSets(ctx context.Context) bool {
	isSPS := func(unit []byte) bool {
		if in.init.EntryBox("hvcC") != nil {
			return len(unit) > 0 && hevcType(unit) == h265.NALUType_SPS_NUT
		}
		return len(unit) > 0 && avcType(unit) == h264.NALUTypeSPS
	}
	var units h264.AVCC
	return units.Unmarshal(in.firstSample(ctx)) == nil && slices.ContainsFunc(units, isSPS)
}

// move converts the samples of the track's input to its timescale, and adds to their times.
func (t *track) move(samples []found, by time.Duration) {
	own, shift := &t.in.scale, t.scale.Units(by)
	for i := range samples {
		s := &samples[i]
		if own.Timescale != t.scale.Timescale {
			s.DTS, s.PTS = t.scale.Units(own.Time(s.DTS)), t.scale.Units(own.Time(s.PTS))
			s.Duration = uint32(t.scale.Units(own.Time(int64(s.Duration))))
		}
		s.DTS, s.PTS = s.DTS+shift, s.PTS+shift
	}
}
