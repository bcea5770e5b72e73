package worker

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// captionMessage returns a message of ITU-T T.35 with 31 pairs, whose bytes say which it is.
func captionMessage(frame, index int) []byte {
	return fmt.Appendf(nil, "\xb5\x00\x31GA94\x03\x5f\xff<%04d %04d%s>\xff", frame, index, strings.Repeat(".", 82))
}

var captionText = regexp.MustCompile(`<\d{4} \d{4}\.{82}>`)

// sized returns a NAL unit with its length.
func sized(parts ...[]byte) []byte {
	unit := slices.Concat(parts...)
	return append(binary.BigEndian.AppendUint32(nil, uint32(len(unit))), unit...)
}

// Each frame has three full messages, on both sides of its slices.
func TestRenditionHasTheCaptionsOfItsSource(t *testing.T) {
	t.Parallel()
	message := func(m []byte) []byte { return append([]byte{4, byte(len(m))}, m...) }
	nalUnits := func(prefix, suffix string) func(frame []byte, n int) []byte {
		return func(frame []byte, n int) []byte {
			before := sized([]byte(prefix), message(captionMessage(n, 0)), []byte{0x80})
			after := sized([]byte(suffix), message(captionMessage(n, 1)), message(captionMessage(n, 2)), []byte{0x80})
			return slices.Concat(before, frame, after)
		}
	}
	for name, c := range map[string]struct {
		args string
		add  func(frame []byte, n int) []byte
	}{
		"H.264 with B-frames": {x264 + "-bf 3 -f mpegts", nalUnits("\x06", "\x06")},
		"H.265":               {x265 + mp4, nalUnits("\x4e\x01", "\x50\x01")},
		"AV1": {av1 + mp4, func(frame []byte, n int) (all []byte) {
			for i := range 3 {
				m := captionMessage(n, i)
				all = slices.Concat(all, []byte{5<<3 | 2, byte(len(m) + 2), 4}, m, []byte{0x80})
			}
			return append(all, frame...)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			if name != "H.264 with B-frames" {
				testtool.Slow(t)
			}
			source, made, _ := transcodeAll(t, c.args, "54p", func(cam *camera) {
				for n := range cam.samples {
					cam.samples[n].Payload = c.add(cam.samples[n].Payload, n)
				}
			})
			want, captioned := make(map[int64][][]byte), 0
			for _, s := range source.got() {
				want[s.PTS] = captionText.FindAll(s.Payload, -1)
			}
			for _, s := range made.got() {
				got := captionText.FindAll(s.Payload, -1)
				if !slices.EqualFunc(got, want[s.PTS], bytes.Equal) || bytes.Count(s.Payload, []byte("GA94")) != len(got) {
					t.Fatalf("the frame at %d has the captions %.11q, want %.11q", s.PTS, got, want[s.PTS])
				}
				captioned += len(got) / 3
			}
			if captioned < 70 {
				t.Errorf("only %d frames have captions", captioned)
			}
			runFFmpeg(t, made.file, "-i - -f null")
		})
	}
}

func TestWhichSourcesGetAFallback(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		args  string
		steps []string
	}{
		"H.265 at less than any step": {x265 + " -b:v 10k -t 0.5" + mp4, []string{"108p", "54p"}},
		"H.264 of 10 bits":            {x264 + "-pix_fmt yuv420p10le -t 0.5" + mp4, []string{"108p", "54p"}},
		"H.264":                       {x264 + "-t 0.5" + mp4, []string{"54p"}},
	} {
		t.Run(name, func(t *testing.T) {
			s := newStudio(t, nil)
			s.publish("cam", c.args)
			b, _ := s.take("cam")
			full, listed := s.listed(b, c.steps...)["108p"]
			if listed && (full.Width != 192 || full.Height != 108 || !strings.HasPrefix(full.Codec, "avc1.64") || !full.Transcoded.Fallback) {
				t.Errorf("%s of %dx%d, %+v", full.Codec, full.Width, full.Height, full.Transcoded)
			}
		})
	}
}

// A colour of SDR is put into HDR as ITU-R BT.2408 says, and has to come back. A highlight has to stay brighter than white paper.
func TestHDRIsToneMapped(t *testing.T) {
	t.Parallel()
	const colour = "\x90\x60\x40"
	for _, transfer := range []string{"arib-std-b67", "smpte2084"} {
		t.Run(transfer, func(t *testing.T) {
			toHDR := "format=gbrp,zscale=tin=bt709:pin=bt709:t=" + transfer + ":p=bt2020:m=bt2020nc:r=tv:npl=%d,format=yuv420p10le"
			scene := fmt.Sprintf("color=0x%x:s=64x108:d=0.2,"+toHDR+"[a];color=white:s=64x108:d=0.2,"+toHDR+"[b];color=white:s=64x108:d=0.2,"+toHDR+"[c];[a][b][c]hstack=3",
				colour, 203, 203, 1000)
			args := "-f lavfi -i " + scene + " -color_primaries bt2020 -colorspace bt2020nc -color_trc " + transfer +
				" -c:v libx265 -preset ultrafast -x265-params log-level=none:bframes=0" + mp4
			_, made, format := transcodeAll(t, args, "108p", nil)
			if format.Parsed.Transfer != 1 {
				t.Errorf("the transfer characteristics are %d, want BT.709", format.Parsed.Transfer)
			}
			row := runFFmpeg(t, made.file, "-i - -frames 1 -vf format=rgb24,crop=192:1:0:50 -f rawvideo")
			got, paper, highlight := row[3*32:][:3], row[3*96], row[3*160]
			if difference(got, []byte(colour)) > 10 || paper < 200 || highlight < 245 || highlight-paper < 15 {
				t.Errorf("the colour %x became %x, white paper %d, and a highlight %d", colour, got, paper, highlight)
			}
		})
	}
}
