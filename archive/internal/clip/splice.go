package clip

import (
	"context"
	"slices"

	"github.com/bluenviron/mediacommon/v2/pkg/codecs/h264"
	"github.com/bluenviron/mediacommon/v2/pkg/codecs/h265"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/media/container"
)

// This file deals with a part that begins at the key frame of an open GOP. Unlike an IDR picture, such a frame does not reset the
// decoder, which would order it among the pictures of the part before.

// nalUnits returns the NAL units of a sample, which they alias; nil = it is neither H.264 nor H.265.
func nalUnits(init *cmaf.Init, sample []byte) (units [][]byte) {
	const avcLength, hevcLength = 4, 21 // where lengthSizeMinusOne is (ISO/IEC 14496-15, sections 5.3.3.1 and 8.3.3.1)
	var lengthSize int
	if avcC := init.EntryBox("avcC"); len(avcC) > avcLength {
		lengthSize = int(avcC[avcLength]&3) + 1
	} else if hvcC := init.EntryBox("hvcC"); len(hvcC) > hevcLength {
		lengthSize = int(hvcC[hevcLength]&3) + 1
	}
	for f := (cmaf.Fields{Rest: sample}); lengthSize > 0 && len(f.Rest) > 0 && len(units) < maxUnits; {
		if unit := f.Take(int(f.Uint(lengthSize))); len(unit) > 0 {
			units = append(units, unit)
		}
	}
	return units
}

// maxUnits is above the slice segments that any level allows in a picture (H.265, table A.8), with their SEI.
const maxUnits = 2048

func hevcType(unit []byte) h265.NALUType { return h265.NALUType(unit[0] >> 1 & 0x3f) }
func avcType(unit []byte) h264.NALUType  { return h264.NALUType(unit[0] & 0x1f) }

// breakLink turns a CRA picture of H.265 into a BLA picture, in place, and leaves other samples as they are. That is how the
// standard splices streams (section 7.4.2.2): the order count starts anew, and earlier pictures are still shown. An end of
// sequence before the CRA picture would have decoders discard those (section C.5.2.2).
func breakLink(init *cmaf.Init, sample []byte) {
	if init.EntryBox("hvcC") == nil {
		return
	}
	for _, unit := range nalUnits(init, sample) {
		if hevcType(unit) == h265.NALUType_CRA_NUT {
			unit[0] = unit[0]&0x81 | byte(h265.NALUType_BLA_W_LP)<<1
		}
	}
}

// needsHistory reports whether the input is H.264 that begins with another picture than IDR. H.264 has no counterpart of
// [breakLink]: the frame numbers and order counts in all slices up to the next IDR picture continue those of their own stream.
func (in *input) needsHistory(ctx context.Context) bool {
	if in.init.EntryBox("avcC") == nil {
		return false
	}
	isIDR := func(unit []byte) bool { return avcType(unit) == h264.NALUTypeIDR }
	units := nalUnits(in.init, in.firstSample(ctx))
	return units != nil && !slices.ContainsFunc(units, isIDR)
}

// firstSample returns a copy of the input's first sample; nil = it cannot be read, and the cut that begins with it reports why.
func (in *input) firstSample(ctx context.Context) []byte {
	for f, err := range in.source.Stored(ctx, in.groups[0].Number) {
		frame := container.Frame{Timestamp: f.Timestamp, Timescale: in.source.Info.Timescale, Payload: f.Payload}
		if samples, _ := container.NewReader(in.init).Samples(nil, frame); err == nil && len(samples) > 0 {
			return slices.Clone(samples[0].Payload)
		}
		break
	}
	return nil
}
