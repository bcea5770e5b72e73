package cmaf

import (
	"slices"
	"testing"
)

func TestDecodeLate(t *testing.T) {
	fragment := func(dts, pts []int64) []byte { // dts includes the end
		var samples []Sample
		for i := range pts {
			samples = append(samples, Sample{DTS: dts[i], PTS: pts[i], Duration: uint32(dts[i+1] - dts[i]), Key: i == 0, Payload: []byte{byte(i)}})
		}
		return AppendFragment(nil, 1, 1, samples)
	}
	for name, c := range map[string]struct{ dts, pts, want []int64 }{
		"a pyramid of B-frames":  {[]int64{0, 40, 80, 120, 160, 200}, []int64{80, 240, 160, 120, 200}, []int64{80, 81, 82, 120, 160, 200}},
		"no B-frames":            {[]int64{0, 40, 80}, []int64{0, 40}, []int64{0, 40, 80}},
		"leading pictures":       {[]int64{0, 40, 80, 120}, []int64{120, 40, 80}, []int64{39, 40, 80, 120}},
		"negative offsets":       {[]int64{0, 40, 80, 120}, []int64{0, 80, 40}, []int64{0, 40, 80, 120}},
		"shorter than the delay": {[]int64{0, 40}, []int64{80}, []int64{39, 40}},
	} {
		original := fragment(c.dts, c.pts)
		if got, want := slices.Concat(DecodeLate(original, 1)), fragment(c.want, c.pts); !slices.Equal(got, want) {
			t.Errorf("%s: got %x, want %x", name, got, want)
		}
		if !slices.Equal(original, fragment(c.dts, c.pts)) {
			t.Errorf("%s: the original has changed", name)
		}
	}
}
