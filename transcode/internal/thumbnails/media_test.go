package thumbnails

import (
	"bytes"
	"image"
	"image/jpeg"
	"slices"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/transcode/internal/ffmpeg"
	"github.com/moqmesh/moqmesh/transcode/internal/sandbox"
)

type rgb [3]int

// corners are the colours at the top left, top right, bottom left and bottom right.
type corners [4]rgb

var red, green, blue, grey = rgb{192, 48, 48}, rgb{48, 160, 64}, rgb{48, 64, 192}, rgb{128, 128, 128}

// quarters is a filter graph with those four colours in RGB.
const quarters = "color=0x808080:s=192x128:r=5:d=0.4,format=rgb24,split[a][b];[a]crop=96:128:0:0,geq=r='if(lt(Y,64),192,48)':g='if(lt(Y,64),48,64)':b='if(lt(Y,64),48,192)'[l];" +
	"[b]crop=96:128:0:0,geq=r='if(lt(Y,64),48,128)':g='if(lt(Y,64),160,128)':b='if(lt(Y,64),64,128)'[r];[l][r]hstack"

func cornersOf(m image.Image) (c corners) {
	size := m.Bounds().Size()
	for i := range c {
		r, g, b, _ := m.At(size.X*(1+i%2*2)/4, size.Y*(1+i/2*2)/4).RGBA()
		c[i] = rgb{int(r >> 8), int(g >> 8), int(b >> 8)}
	}
	return c
}

func (c corners) distance(o corners) (most int) {
	for i := range c {
		for j := range c[i] {
			most = max(most, c[i][j]-o[i][j], o[i][j]-c[i][j])
		}
	}
	return most
}

// The real ffmpeg, in its sandbox, makes of each source what a player would show.
func TestSourcesGiveTheRightImage(t *testing.T) {
	const (
		bt709     = ",scale=out_color_matrix=bt709:out_range=tv,format=yuv420p"
		tagged    = " -colorspace bt709 -color_primaries bt709 -color_trc bt709"
		x264      = "-c:v libx264 -preset ultrafast -qp 10"
		x265      = "-c:v libx265 -preset ultrafast -x265-params log-level=none:qp=10:pools=none"
		toHDR     = ",format=gbrp,zscale=pin=bt709:tin=bt709:min=gbr:rin=full:p=bt2020:m=bt2020nc:r=tv:npl=203:t="
		hdrTagged = " -pix_fmt yuv420p10le -colorspace bt2020nc -color_primaries bt2020 -color_trc "
	)
	upright := corners{red, green, blue, grey}
	missing := func(m sandbox.Mechanism) bool { return sandbox.Probe(t.Context(), m) != nil }
	policy := sandbox.Policy{Mechanisms: slices.DeleteFunc(slices.Clone(sandbox.All), missing), Memory: 1 << 30}
	s := newStudio(t, Renderer(ffmpeg.Program{Path: testtool.Find(t, "ffmpeg", "apt install ffmpeg"), Sandbox: policy}), func(c *Config) { c.Size = 96 })
	for _, c := range []struct {
		name, filter, options string
		rotation              int
		flip                  bool
		size                  image.Point
		want                  corners
		tolerance             int
	}{
		{"h264", bt709, x264 + tagged, 0, false, image.Pt(96, 64), upright, 6},
		{"bt601-full-range", ",scale=out_color_matrix=bt601:out_range=pc,format=yuvj420p", x264 + " -colorspace smpte170m", 0, false, image.Pt(96, 64), upright, 6},
		{"small", ",scale=48:32" + bt709, x264 + tagged, 0, false, image.Pt(48, 32), upright, 8},
		{"interlaced", bt709, x264 + tagged + " -flags +ildct", 0, false, image.Pt(96, 64), upright, 6},
		{"anamorphic", bt709 + ",setsar=4/3", x264 + tagged, 0, false, image.Pt(96, 48), upright, 6},
		{"rotated", bt709, x264 + tagged, 90, false, image.Pt(64, 96), corners{blue, red, grey, green}, 6},
		{"rotated-and-mirrored", bt709, x264 + tagged, 270, true, image.Pt(64, 96), corners{grey, green, blue, red}, 6},
		{"h265", bt709, x265 + tagged, 0, false, image.Pt(96, 64), upright, 6},
		{"vp9", bt709, "-c:v libvpx-vp9 -deadline realtime -crf 10 -b:v 0" + tagged, 0, false, image.Pt(96, 64), upright, 6},
		{"av1", bt709, "-c:v libaom-av1 -usage realtime -cpu-used 8 -crf 10" + tagged, 0, false, image.Pt(96, 64), upright, 6},
		{"pq", toHDR + "smpte2084,format=yuv420p10le", x265 + hdrTagged + "smpte2084", 0, false, image.Pt(96, 64), upright, 16},
		{"hlg", toHDR + "arib-std-b67,format=yuv420p10le", x265 + hdrTagged + "arib-std-b67", 0, false, image.Pt(96, 64), upright, 16},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := studio{s.Publisher, t}
			source := encodeClip(t, quarters+c.filter, c.options)
			source.track.Rotation, source.track.Flip = c.rotation, c.flip
			s.publish(c.name, source.track, source.samples...)
			header, file := s.ask(c.name)
			got, err := jpeg.Decode(bytes.NewReader(file))
			if err != nil {
				t.Fatalf("%+v: %v", header, err)
			}
			if got.Bounds().Size() != c.size || cornersOf(got).distance(c.want) > c.tolerance {
				t.Errorf("size %v and colours %v, want %v and %v", got.Bounds().Size(), cornersOf(got), c.size, c.want)
			}
		})
	}
	t.Run("damaged", func(t *testing.T) {
		s := studio{s.Publisher, t}
		source := encodeClip(t, quarters+bt709, x264)
		source.samples[0].Payload = []byte{0, 0, 0, 2, 0x65, 0xff}
		s.publish("damaged", source.track, source.samples[0])
		if header, _ := s.ask("damaged"); header.Refusal != "undecodable" {
			t.Errorf("got %+v", header)
		}
	})
}
