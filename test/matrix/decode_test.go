//go:build e2e

package matrix

import (
	"encoding/binary"
	"fmt"
	"math/cmplx"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// playback is what a reader has made of one file or stream. Its times are the reader's.
type playback struct {
	frames []frame
	beeps  []beep
	marks  []mark
	errors string
}

type frame struct {
	label
	at time.Duration
}

type beep struct {
	pitch int
	at    time.Duration
}

func (p *playback) addFrame(row []byte, at time.Duration) {
	if l, ok := readLabel(row); ok {
		p.frames = append(p.frames, frame{l, at})
	} else {
		p.errors += fmt.Sprintf("the frame at %v is damaged; ", at)
	}
}

// audioTiming is how a reader places audio.
type audioTiming bool

// Many players of files and of RTMP ignore all timestamps of the audio but the first.
const byTimestamps, endToEnd audioTiming = false, true

// decode has ffmpeg play a file or URL to its end. If the options name another input, that has the video.
func decode(t *testing.T, timing audioTiming, input string, options ...string) playback {
	t.Helper()
	const output = "-vf crop=iw:ih/8:0:0,scale=16:1:flags=area -pix_fmt gray -vsync passthrough -enc_time_base:v 1:1000 " +
		"-c:v rawvideo -threads 1 -c:a pcm_s16le -ac 1 -ar 8000 -max_muxing_queue_size 9999 -f tee [f=framecrc]index|[f=rawvideo]data"
	audioMap := "0:a:0?"
	if slices.Contains(options, "-i") {
		audioMap = "1:a:0?"
	}
	cmd := exec.Command(testproc.Tool(t, "ffmpeg"), slices.Concat(
		strings.Fields("-nostdin -v error -copyts -threads 1 -filter_threads 1"), options, []string{"-i", input, "-map", "0:v:0", "-map", audioMap}, strings.Fields(output))...)
	cmd.Dir = t.TempDir()
	ffmpeg := testproc.Start(t, "ffmpeg", cmd)
	ffmpeg.Succeed(t)
	read := func(name string) []byte {
		b, err := os.ReadFile(filepath.Join(cmd.Dir, name))
		must(t, err)
		return b
	}
	p, data := playback{errors: string(ffmpeg.Tail())}, read("data")
	var audio []sample
	for line := range strings.Lines(string(read("index"))) {
		if line[0] == '#' {
			continue
		}
		var stream, dts, pts, duration, size int
		_, err := fmt.Sscanf(line, "%d, %d, %d, %d, %d", &stream, &dts, &pts, &duration, &size)
		must(t, err)
		payload := data[:size]
		if data = data[size:]; stream == 0 {
			p.addFrame(payload, time.Duration(pts)*time.Millisecond)
			continue
		}
		if timing == endToEnd && len(audio) > 0 {
			pts = audio[0].at + len(audio)
		}
		for i := range size / 2 {
			audio = append(audio, sample{pts + i, int16(binary.LittleEndian.Uint16(payload[2*i:]))})
		}
	}
	p.beeps = findBeeps(audio)
	return p
}

// decodePackets plays what the test has received itself.
func decodePackets(t *testing.T, timing audioTiming, all []packet, opus bool) playback {
	t.Helper()
	return decode(t, timing, saveTS(t, all, opus), "-analyzeduration", "60M")
}

type sample struct {
	at    int // in samples
	value int16
}

// findBeeps ignores clicks, and takes a beep with a short gap for one.
func findBeeps(audio []sample) (all []beep) {
	const loud = 4000
	for i := 0; i < len(audio); i++ {
		if audio[i].value < loud {
			continue
		}
		window := audio[i:min(i+samplesIn(2*beepTime), len(audio))]
		var levels [pitches]float64
		for part := range slices.Chunk(window, samplesIn(10*time.Millisecond)) { // which holds whole periods of every pitch
			for pitch := range levels {
				sum, turn := 0i, cmplx.Rect(1, phase(pitch, 1))
				for _, s := range part {
					sum = sum*turn + complex(float64(s.value), 0)
				}
				levels[pitch] += cmplx.Abs(sum)
			}
		}
		if best := slices.Max(levels[:]); best > loud*float64(samplesIn(beepTime))/2 {
			all = append(all, beep{slices.Index(levels[:], best), time.Duration(audio[i].at) * time.Second / sampleRate})
		}
		i += len(window)
	}
	return all
}
