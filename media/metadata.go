package media

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"strings"

	"golang.org/x/text/language"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
)

// Colour says how samples become light, in the code points of ITU-T H.273. The zero value means that the source does not say.
type Colour struct {
	Primaries, Transfer, Matrix uint8
	FullRange                   bool
}

// unspecified is the code point for what is unknown.
const unspecified = 2

// Ratio is a width and a height, of which only the proportion counts.
type Ratio struct{ Width, Height int }

// pixelAspects are those of aspect_ratio_idc (H.264 and H.265, table E-1).
var pixelAspects = []Ratio{
	{}, {1, 1}, {12, 11}, {10, 11}, {16, 11}, {40, 33}, {24, 11}, {20, 11}, {32, 11}, {80, 33}, {18, 11}, {15, 11}, {64, 33}, {160, 99},
	{4, 3}, {3, 2}, {2, 1},
}

func vuiAspect(idc uint8, width, height uint16) Ratio {
	if int(idc) < len(pixelAspects) {
		return pixelAspects[idc]
	}
	return Ratio{int(width), int(height)}
}

// setPixelAspect writes a pasp box, and the width to show into tkhd (ISO/IEC 14496-12, sections 12.1.4 and 8.3.2). Square pixels
// are stated only to overrule the parameter sets.
func (t *Track) setPixelAspect(r Ratio) {
	if r.Width <= 0 || r.Height <= 0 || r.Width == r.Height && t.PixelAspect == (Ratio{}) {
		return
	}
	width := float64(t.Width) * float64(r.Width) / float64(r.Height)
	if width < 1 || width > math.MaxUint16 {
		return
	}
	t.PixelAspect = r
	t.header.Placement.Width = uint32(width * (1 << 16))
	t.setBox("pasp", binary.BigEndian.AppendUint64(nil, uint64(r.Width)<<32|uint64(r.Height)))
}

// displaySize is the size of a frame in square pixels; zero = its coded size.
func (t *Track) displaySize() Ratio {
	if t.PixelAspect.Height == 0 {
		return Ratio{}
	}
	return Ratio{int(math.Round(float64(t.Width) * float64(t.PixelAspect.Width) / float64(t.PixelAspect.Height))), t.Height}
}

// setColour writes a colr box (ISO/IEC 14496-12, section 12.1.5). The bindings of VP9 and AV1 to MP4 also have the colour in the
// codec string, whose optional fields come all or not at all.
func (t *Track) setColour(c Colour) {
	if c.Primaries == 0 || c.Transfer == 0 { // reserved, and what is read where there is no description
		c.Primaries, c.Transfer, c.Matrix = unspecified, unspecified, unspecified
	}
	if c.Primaries == unspecified && c.Transfer == unspecified && c.Matrix == unspecified && (!c.FullRange || t.Colour != Colour{}) {
		return
	}
	var full byte
	if t.Colour = c; c.FullRange {
		full = 1
	}
	t.setBox("colr", append([]byte("nclx"), 0, c.Primaries, 0, c.Transfer, 0, c.Matrix, full<<7))
	parts, points := strings.Split(t.Codec, "."), fmt.Sprintf("%02d.%02d.%02d", c.Primaries, c.Transfer, c.Matrix)
	switch parts[0] {
	case "vp09":
		vpcC := bytes.Clone(t.header.VideoBox("vpcC"))
		if len(vpcC) < vpcCSize {
			return
		}
		copy(vpcC[6:], []byte{vpcC[6]&^1 | full, c.Primaries, c.Transfer, c.Matrix})
		t.setBox("vpcC", vpcC)
		t.Codec = fmt.Sprintf("%s.%02d.%s.%02d", strings.Join(parts[:4], "."), vpcC[6]>>1&7, points, full)
	case "av01":
		chroma := t.Description[2]
		t.Codec = fmt.Sprintf("%s.%d.%d%d%d.%s.%d", strings.Join(parts[:4], "."), chroma>>4&1, chroma>>3&1, chroma>>2&1, chroma&3, points, full)
	}
}

// vpcCSize is that of the content of a vpcC box, with version and flags.
const vpcCSize = 12

// vp9Colour reads a vpcC, which RTMP may have without version and flags.
func vp9Colour(vpcC []byte) Colour {
	if len(vpcC) >= vpcCSize {
		vpcC = vpcC[4:]
	}
	if len(vpcC) < vpcCSize-4 {
		return Colour{}
	}
	return Colour{vpcC[3], vpcC[4], vpcC[5], vpcC[2]&1 != 0}
}

// colorSpace is a VideoColorSpaceInit of WebCodecs.
type colorSpace struct {
	Primaries string `json:"primaries,omitempty"`
	Transfer  string `json:"transfer,omitempty"`
	Matrix    string `json:"matrix,omitempty"`
	FullRange bool   `json:"fullRange"`
}

// The code points that WebCodecs has names for. Transfers 14 and 15 are the function of 1.
var (
	primariesNames = map[uint8]string{1: "bt709", 5: "bt470bg", 6: "smpte170m", 9: "bt2020", 12: "smpte432"}
	transferNames  = map[uint8]string{1: "bt709", 6: "smpte170m", 8: "linear", 13: "iec61966-2-1", 14: "bt709", 15: "bt709", 16: "pq", 18: "hlg"}
	matrixNames    = map[uint8]string{0: "rgb", 1: "bt709", 5: "bt470bg", 6: "smpte170m", 9: "bt2020-ncl"}
)

// space returns nil unless all three have names: players pass it to their decoders, where it overrules the whole description.
func (c Colour) space() *colorSpace {
	s := &colorSpace{primariesNames[c.Primaries], transferNames[c.Transfer], matrixNames[c.Matrix], c.FullRange}
	if s.Primaries == "" || s.Transfer == "" || s.Matrix == "" {
		return nil
	}
	return s
}

// SetLanguage sets the language of an audio stream before its format, by a code of ISO 639 or a tag of BCP 47. Of a tag only the
// language is carried, and nothing of an unknown one.
func (s *Stream) SetLanguage(code string) { s.language = code }

// setLanguage sets the language of a code, if ISO 639-2/T has it, as an mdhd requires (ISO/IEC 14496-12, section 8.4.2).
func (t *Track) setLanguage(code string) {
	const longest = 35
	base, confidence := language.Make(code[:min(len(code), longest)]).Base()
	if confidence == language.Exact && len(base.ISO3()) == 3 {
		t.Language = base.String()
		t.header.Language = t.Language
		t.writeInit()
	}
}

// languageOf returns the letters in an mdhd.
func languageOf(mdhd []byte) string {
	f, size, _ := cmaf.FullBox(mdhd)
	f.Take(3*size + 4)
	v := f.Uint(2)
	return string([]byte{0x60 | byte(v>>10&31), 0x60 | byte(v>>5&31), 0x60 | byte(v&31)})
}
