package media

import (
	"bytes"

	"github.com/bluenviron/mediacommon/v2/pkg/codecs/h264"
)

var startCode = []byte{0, 0, 1}

// appendUnits adds the NAL units that start codes separate in b (H.264, annex B), and stops after more than maxUnits.
func appendUnits(units [][]byte, b []byte) [][]byte {
	for u := range bytes.SplitSeq(b, startCode) {
		if u = bytes.TrimRight(u, "\x00"); len(u) > 0 {
			units = append(units, u)
		}
		if len(units) > maxUnits {
			break
		}
	}
	return units
}

// randomAccess says whether decoding can begin at a picture: at an IRAP picture of H.265, and at an IDR picture or a recovery point
// of H.264 (section D.2.8).
func randomAccess(units [][]byte, hevc bool) bool {
	for _, u := range units {
		if hevc {
			if kind := u[0] >> 1 & 0x3F; kind >= 16 && kind <= 21 {
				return true
			}
		} else if kind := h264.NALUType(u[0] & 0x1F); kind == h264.NALUTypeIDR || kind == h264.NALUTypeSEI && hasRecoveryPoint(u) {
			return true
		}
	}
	return false
}

func isIDR(unit []byte) bool { return h264.NALUType(unit[0]&0x1F) == h264.NALUTypeIDR }

// sliceHeader starts to read a slice of H.264 (section 7.3.3), up to its type.
func sliceHeader(unit []byte) (f bitFields, intra bool) {
	const longest = 32 // of the fields that are read here and by callers
	f.b = h264.EmulationPreventionRemove(unit[1:min(len(unit), longest)])
	f.golomb() // first_mb_in_slice
	kind := f.golomb() % 5
	return f, !f.short && (kind == 2 || kind == 4)
}

// intraPicture says whether a picture of H.264 has I slices only.
func intraPicture(units [][]byte) (intra bool) {
	for _, u := range units {
		if h264.NALUType(u[0]&0x1F) == h264.NALUTypeNonIDR {
			if _, intra = sliceHeader(u); !intra {
				return false
			}
		}
	}
	return intra
}

// pictureOrder is where a picture of H.264 is shown.
type pictureOrder struct {
	field, idr bool
	count      int // pic_order_cnt_lsb, which counts fields
	period     int // of count; 0 = unknown
}

func parsePictureOrder(slice []byte, sps *h264.SPS) pictureOrder {
	o := pictureOrder{idr: h264.NALUType(slice[0]&0x1F) == h264.NALUTypeIDR}
	if sps == nil || sps.Log2MaxFrameNumMinus4 > 12 || sps.Log2MaxPicOrderCntLsbMinus4 > 12 {
		return o
	}
	f, _ := sliceHeader(slice)
	f.golomb() // pic_parameter_set_id
	if sps.SeparateColourPlaneFlag {
		f.skip(2)
	}
	f.skip(int(sps.Log2MaxFrameNumMinus4) + 4)
	if o.field = !sps.FrameMbsOnlyFlag && f.flag(); o.field {
		f.skip(1)
	}
	if o.idr {
		f.golomb()
	}
	if n := int(sps.Log2MaxPicOrderCntLsbMinus4) + 4; sps.PicOrderCntType == 0 {
		if o.count = f.uint(n); !f.short {
			o.period = 1 << n
		}
	}
	return o
}

// baseLayer says whether a unit of H.265 has a nuh_layer_id of 0.
func baseLayer(unit []byte) bool { return len(unit) > 1 && unit[0]&1 == 0 && unit[1]>>3 == 0 }
