package container

import (
	"math"
	"slices"

	"github.com/bluenviron/mediacommon/v2/pkg/codecs/h264"
	"github.com/bluenviron/mediacommon/v2/pkg/codecs/h265"
	"golang.org/x/crypto/cryptobyte"

	"github.com/moqmesh/moqmesh/media"
)

const (
	// maxReorder is the most that H.264 and H.265 allow. usualReorder, that of a pyramid of B-frames, is assumed if H.264 states none.
	maxReorder, usualReorder = 16, 2
	// leadFrames is by how much all reordered video is decoded earlier. It leaves room for the frames of an open group that are
	// shown before its key frame.
	leadFrames = 3
	// Frame rates outside these bounds are not believed.
	minRate, maxRate = 5, 120
)

// decodeClock derives the decode times of a group from its presentation times, without waiting for later frames. Unlike
// the ingest, it must not learn from earlier groups: HLS servers that start at different times have to make the same bytes.
//
// If at most n frames overtake any other, the earliest of n+1 that wait is shown next, and the newest is decoded at that time. The
// first n of a group are spaced before its key frame.
type decodeClock struct {
	reorder int
	step    int64 // between frames; if that is unknown, so short that groups do not overlap
	least   int64 // between decode times: RTMP counts milliseconds

	begun   bool
	waiting []int64 // presentation times, sorted
	last    int64
}

func newDecodeClock(codec media.VideoCodec, sps []byte, timescale uint32) decodeClock {
	var avc h264.SPS
	var hevc h265.SPS
	reorder, rate := uint32(0), 0.0
	switch {
	case codec == media.H264 && avc.Unmarshal(sps) == nil:
		const baseline, inOrder = 66, 2
		if rate = avc.FPS(); avc.VUI != nil && avc.VUI.BitstreamRestriction != nil {
			reorder = avc.VUI.BitstreamRestriction.MaxNumReorderFrames
		} else if avc.ProfileIdc != baseline && avc.PicOrderCntType != inOrder {
			reorder = usualReorder
		}
	case codec == media.H265 && hevc.Unmarshal(sps) == nil:
		reorder, rate = slices.Max(append(hevc.MaxNumReorderPics, 0)), hevc.FPS()
	case sps != nil:
		reorder = usualReorder
	}
	if math.IsNaN(rate) || rate < minRate || rate > maxRate {
		rate = maxRate
	}
	return decodeClock{reorder: int(min(reorder, maxReorder)), step: int64(math.Round(float64(timescale) / rate)), least: max(int64(timescale)/1000, 1)}
}

// next returns the decode time of the next frame, and a guess of its duration.
func (c *decodeClock) next(pts int64) (dts int64, duration uint32) {
	first := !c.begun
	if first {
		c.begun, c.waiting, c.last = true, c.waiting[:0], -c.least
		for n := c.reorder; n > 0; n-- {
			c.waiting = append(c.waiting, pts-int64(n)*c.step)
		}
	}
	c.waiting = append(c.waiting, pts)
	slices.Sort(c.waiting)
	if dts = c.waiting[0]; c.reorder > 0 {
		dts -= leadFrames * c.step
	}
	dts, length := max(dts, c.last+c.least), c.step
	if !first && dts-c.last <= c.least*1000/minRate { // more is a pause
		length = dts - c.last
	}
	c.waiting, c.last = slices.Delete(c.waiting, 0, 1), dts
	return dts, uint32(length)
}

// lengthSizeAt is the offset of lengthSizeMinusOne in an avcC or hvcC. A count and the lists of parameter sets follow.
var lengthSizeAt = map[media.VideoCodec]int{media.H264: 4, media.H265: 21}

// sequenceParameters returns the first SPS of an avcC or hvcC (ISO/IEC 14496-15, sections 5.3.3.1 and 8.3.3.1), or nil.
func sequenceParameters(codec media.VideoCodec, config []byte) []byte {
	at, ok := lengthSizeAt[codec]
	in := cryptobyte.String(config)
	if !ok || !in.Skip(at+2) || config[0] != 1 {
		return nil
	}
	var unit cryptobyte.String
	if codec == media.H264 {
		if config[at+1]&0x1f == 0 || !in.ReadUint16LengthPrefixed(&unit) {
			return nil
		}
		return unit
	}
	for kind, count := uint8(0), uint16(0); in.ReadUint8(&kind) && in.ReadUint16(&count); {
		for ; count > 0 && in.ReadUint16LengthPrefixed(&unit); count-- {
			if h265.NALUType(kind&0x3f) == h265.NALUType_SPS_NUT {
				return unit
			}
		}
	}
	return nil
}
