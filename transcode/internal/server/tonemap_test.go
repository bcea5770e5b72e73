package server

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testlog"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// An ffmpeg that cannot tone-map is reported at the start, and still used.
func TestMissingZscaleIsReported(t *testing.T) {
	testtool.Slow(t)
	whole, lacking := testtool.Find(t, "ffmpeg", "apt install ffmpeg"), filepath.Join(t.TempDir(), "ffmpeg")
	script := fmt.Sprintf("#!%s\nexec %q \"${@//zscale/absent}\"\n", testtool.Find(t, "bash", "apt install bash"), whole)
	if err := os.WriteFile(lacking, []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]int{whole: 0, lacking: 1} {
		var cfg Config
		cfg.FFmpeg.Path, cfg.FFmpeg.Encoder, cfg.FFmpeg.Sandbox = path, "libx264", sandboxOff
		program, problems := cfg.tryFFmpeg(t.Context())
		if problems != nil {
			t.Fatal(problems)
		}
		log := new(testlog.Log)
		program.report(log.Logger())
		if strings.Count(log.String(), toneMapCure) != want || strings.Count(fmt.Sprint(program.warnings()), "HDR") != want || program.NoToneMap != (want == 1) {
			t.Errorf("%s: want %d warnings about HDR, got %v and\n%s", path, want, program.warnings(), log)
		}
	}
}
