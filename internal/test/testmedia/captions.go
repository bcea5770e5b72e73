package testmedia

import (
	"bytes"
	"math/bits"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// Captions are those of [CaptionedClip], by channel. Each is sent within one second, and shown until the next one is complete.
var Captions = map[string][]string{
	"CC1": {"The quick brown fox", "jumps over", "<b>the lazy</b> & dog", "and runs away."},
	"CC3": {"El veloz zorro", "salta sobre", "el perro", "y se va."},
}

// PopOn returns the CEA-608 bytes, without parity, that show ASCII text in the bottom row of the first channel of field 0 or 1.
func PopOn(field int, text string) []byte {
	command := func(code byte) []byte { return bytes.Repeat([]byte{0x14 + byte(field), code}, 2) }
	const resumeLoading, eraseLoaded, show = 0x20, 0x2e, 0x2f
	return slices.Concat(command(resumeLoading), command(eraseLoaded), []byte{0x14, 0x72}, []byte(text), make([]byte, len(text)%2), command(show))
}

// CaptionSEI returns an H.264 SEI unit with the nth pair of each field, or padding where a field is shorter (ATSC A/72 part 1).
func CaptionSEI(n int, fields ...[]byte) []byte {
	message := append([]byte("\xb5\x00\x31GA94\x03"), 0x40|byte(len(fields)), 0xff)
	for field, data := range fields {
		var pair [2]byte
		copy(pair[:], data[min(2*n, len(data)):])
		message = append(message, 0xfc|byte(field))
		for _, b := range pair {
			message = append(message, b|byte(1-bits.OnesCount8(b)%2)<<7)
		}
	}
	return slices.Concat([]byte{6, 4, byte(len(message) + 1)}, message, []byte{0xff, 0x80})
}

// CaptionedClip makes an MP4 of four seconds with [Captions]: 640x360 H.264 with B-frames, a key frame each second, and AAC.
// The captions pass through ffmpeg's decoder and x264, so their framing and order are not ours.
func CaptionedClip(t *testing.T) string {
	t.Helper()
	const rate = 25
	dir := t.TempDir()
	ffmpeg := func(args string) []byte {
		cmd := exec.Command(testproc.Tool(t, "ffmpeg"), strings.Fields("-v error "+args)...)
		cmd.Dir = dir
		return testproc.Run(t, "ffmpeg", cmd)
	}
	plain := ffmpeg("-f lavfi -i testsrc2=s=640x360:r=25:d=4 -c:v libx264 -preset ultrafast -f h264 -")
	startCode := []byte{0, 0, 1}
	var units [][]byte
	frame := 0
	for unit := range bytes.SplitSeq(plain, startCode) {
		if kind := unit[0] & 0x1f; kind == 1 || kind == 5 {
			units = append(units, CaptionSEI(frame%rate, PopOn(0, Captions["CC1"][frame/rate]), PopOn(1, Captions["CC3"][frame/rate])))
			frame++
		}
		units = append(units, unit)
	}
	if err := os.WriteFile(filepath.Join(dir, "in.h264"), bytes.Join(units, startCode), 0o600); err != nil {
		t.Fatal(err)
	}
	ffmpeg("-i in.h264 -f lavfi -i sine=r=48000:d=4 -c:v libx264 -preset ultrafast -g 25 -bf 2 -a53cc 1 -c:a aac -ac 2 captions.mp4")
	return filepath.Join(dir, "captions.mp4")
}
