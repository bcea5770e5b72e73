package silence

import (
	"bytes"
	"math"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

func ffmpeg(t *testing.T, in []byte, args string) []byte {
	t.Helper()
	var complaints bytes.Buffer
	cmd := exec.CommandContext(t.Context(), testtool.Find(t, "ffmpeg", "install it"), strings.Fields("-v error "+args)...)
	cmd.Stdin, cmd.Stderr = bytes.NewReader(in), &complaints
	out, err := cmd.Output()
	if err != nil || complaints.Len() > 0 {
		t.Fatalf("ffmpeg %s: %v\n%s", args, err, &complaints)
	}
	return out
}

func TestFFmpegDecodesSilence(t *testing.T) {
	testtool.Slow(t)
	const highEfficiency = "aac -ac 2 -ar 24000"
	for _, codec := range []string{
		"aac", "aac -ac 6", "aac -ac 8", highEfficiency, "libopus -ac 2", "libopus -ac 6", "libmp3lame -ac 2", "libmp3lame -ar 22050", "flac -ac 2",
	} {
		t.Run(codec, func(t *testing.T) {
			file := ffmpeg(t, nil, "-f lavfi -i sine=d=0.1 -c:a "+codec+" -strict -2 -movflags empty_moov -f mp4 -")
			head := file[:bytes.Index(file, []byte("moof"))-4]
			init, err := cmaf.ParseInit(head)
			if err != nil {
				t.Fatal(err)
			}
			if _, config := init.ESDS(); codec == highEfficiency { // ffmpeg has no encoder for it
				copy(config, []byte{0x2b, 0x11, 0x88, 0, 0})
			}
			f, ok := For(init)
			if !ok {
				t.Fatal("no silent frame")
			}
			file = cmaf.AppendFragment(head, 1, init.ID, slices.Collect(f.Samples(0, 2*int64(init.Timescale))))
			pcm := ffmpeg(t, file, "-err_detect crccheck+explode -i - -ac 1 -ar 8000 -f s16le -")
			if seconds := float64(len(pcm)) / 16000; math.Abs(seconds-2) > 0.06 || slices.Max(pcm) != 0 {
				t.Errorf("got %.3f s, want 2 s of zeros", seconds)
			}
		})
	}
}

func TestSamplesDoNotDriftInACoarseTimescale(t *testing.T) {
	f := Frame{Duration: 21, units: 1024 * 1000, rate: 48000}
	all := slices.Collect(f.Samples(1000, 65_000))
	if last := all[len(all)-1]; len(all) != 3000 || last.DTS+int64(last.Duration) != 65_000 {
		t.Errorf("%d samples up to %+v, want 3000 up to 65000", len(all), last)
	}
}

func FuzzFor(f *testing.F) {
	for _, names := range [][2]string{{"Opus", "dOps"}, {"fLaC", "dfLa"}, {"mp4a", "esds"}} {
		f.Add(cmaf.Box(names[0], make([]byte, 28), cmaf.Box(names[1], []byte{4: 3, 40, 9: 4, 30, 0x40, 24: 5, 2, 0x11, 0x90, 45: 0})), uint32(48000))
	}
	f.Fuzz(func(t *testing.T, entry []byte, timescale uint32) {
		frame, _ := For(&cmaf.Init{Entry: append(entry, make([]byte, 8)...), Timescale: timescale})
		if n := len(slices.Collect(frame.Samples(0, int64(timescale)))); n > 1001 {
			t.Errorf("%d samples in a second", n)
		}
	})
}
