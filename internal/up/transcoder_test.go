package up

import (
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/internal/up/plan"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

func TestTranscoderNeedsAWorkingFFmpeg(t *testing.T) {
	testtool.Find(t, "ffmpeg", "apt install ffmpeg")
	for setting, reason := range map[string]string{
		`ladder = ["360p:600k"]`: "", `ffmpeg.path = "no-ffmpeg"`: "install ffmpeg", `ffmpeg.encoder = "none"`: "transcode.ffmpeg.encoder",
		`ffmpeg.sandbox = "off"`: "",
	} {
		folder := state.Folder(t.TempDir())
		if err := folder.Write(state.SettingsFile, "[transcode]\n"+setting); err != nil {
			t.Fatal(err)
		}
		_, p, err := load(Options{Folder: folder})
		if err != nil {
			t.Fatal(err)
		}
		warnings := strings.Join(p.findFFmpeg(t.Context()), "\n")
		if strings.Contains(setting, "sandbox") && !strings.Contains(warnings, "ffmpeg can read this user's files") {
			t.Errorf("%s: the warnings are %q", setting, warnings)
		}
		if _, runs := p.layers()[plan.TranscodePart]; runs != (reason == "") || !strings.Contains(p.noTranscoder, reason) {
			t.Errorf("%s: runs %v, %q; want the reason %q", setting, runs, p.noTranscoder, reason)
		}
	}
}
