package ffmpeg

import (
	"fmt"
	"strings"
)

// HDR is the transfer function of a source with a high dynamic range, as ffmpeg names it; "" = the source is SDR.
type HDR string

// The transfer functions of ITU-R BT.2100.
const (
	PQ  HDR = "smpte2084"
	HLG HDR = "arib-std-b67"
)

// The levels of HDR in cd/m² (ITU-R BT.2408): that of white paper, and the peak of HLG and of most graded PQ.
const referenceWhite, nominalPeak = 203, 1000

// filters returns the chain from the decoder to the encoder.
func (p Program) filters(out Output) string {
	chain := []string{"sidedata=mode=delete:type=A53_CC"} // the caller copies captions itself
	chain = append(chain, scaling(out)...)
	chain = append(chain, "setsar=1", "format=yuv420p")
	if p.Filter != "" {
		chain = append(chain, p.Filter)
	}
	return strings.Join(chain, ",")
}

// scaling returns filters that give progressive SDR of the output's size.
func scaling(out Output) (chain []string) {
	if out.Deinterlace {
		chain = append(chain, "field=top") // unlike yadif, it does not wait for the next picture
	}
	if out.ToneMap != "" {
		return append(chain, toneMap(out)...)
	}
	return append(chain, fmt.Sprintf("scale=%d:%d:out_range=tv", out.Width, out.Height))
}

// toneMap returns filters that scale HDR and turn it into SDR of BT.709. They scale first, since the rest works on floats.
// The Möbius curve leaves shadows and midtones as they are, and compresses only what is brighter.
func toneMap(out Output) []string {
	return []string{
		fmt.Sprintf("scale=%d:%d", out.Width, out.Height),
		fmt.Sprintf("setparams=color_primaries=bt2020:color_trc=%s:colorspace=bt2020nc", out.ToneMap), // only the container may have said so
		fmt.Sprintf("zscale=transfer=linear:primaries=bt709:npl=%d", referenceWhite),
		"format=gbrpf32le",
		fmt.Sprintf("tonemap=mobius:desat=0:peak=%.2f", float64(nominalPeak)/referenceWhite),
		"zscale=transfer=bt709:matrix=bt709:range=tv",
		"sidedata=mode=delete", // such as the mastering display, which describes the source
	}
}
