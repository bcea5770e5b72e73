//go:build e2e && long

package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// startOBS streams a film in a loop, with the encoder settings that OBS has by default.
func startOBS(t *testing.T, film, server, key string) {
	t.Helper()
	obs, folder := testtool.Find(t, "obs", "apt-get install obs-studio obs-plugins"), t.TempDir()
	for name, content := range map[string]string{
		"global.ini": "[General]\nFirstRun=true\nLastVersion=486539266\nEnableAutoUpdates=false\n[BasicWindow]\nPreviewEnabled=false\n" +
			"[Basic]\nProfile=test\nProfileDir=test\nSceneCollection=test\nSceneCollectionFile=test\n",
		"basic/profiles/test/basic.ini": "[General]\nName=test\n[Output]\nMode=Simple\n[SimpleOutput]\nVBitrate=400\nStreamEncoder=x264\n" +
			"[Video]\nBaseCX=320\nBaseCY=180\nOutputCX=320\nOutputCY=180\nFPSType=1\nFPSInt=15\n",
		"basic/profiles/test/service.json": fmt.Sprintf(`{"type": "rtmp_custom", "settings": {"server": %q, "key": %q}}`, server, key),
		"basic/scenes/test.json": fmt.Sprintf(`{"name": "test", "current_scene": "scene", "current_program_scene": "scene", "sources": [
			{"id": "ffmpeg_source", "name": "film", "mixers": 255, "volume": 1.0, "settings": {"local_file": %q, "looping": true}},
			{"id": "scene", "name": "scene", "settings": {"items": [{"name": "film", "visible": true, "scale": {"x": 1.0, "y": 1.0}}]}}]}`, film),
	} {
		path := filepath.Join(folder, "obs-studio", name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	cmd := exec.Command(obs, "--startstreaming", "--multi", "--disable-updater", "--disable-missing-files-check")
	cmd.Env = append(testbrowser.Display(t), "XDG_CONFIG_HOME="+folder)
	testproc.Start(t, "obs", cmd)
}

// TestOBS: a subscriber gets the bright picture and the tone of a film that OBS streams.
func TestOBS(t *testing.T) {
	b, ffmpeg, film := startEncoderBench(t), testproc.Tool(t, "ffmpeg"), filepath.Join(t.TempDir(), "film.mp4")
	testproc.Run(t, "film", exec.Command(ffmpeg, "-v", "error", "-f", "lavfi", "-i", "testsrc2=size=320x180:rate=15", "-f", "lavfi", "-i", "sine", "-t", "10", "-pix_fmt", "yuv420p", film))
	bright, loud := regexp.MustCompile(`YAVG=1\d\d\b`), regexp.MustCompile(`mean_volume: -[12]?\d\.`)
	for name, to := range map[string][2]string{
		"rtmp.hang": {"rtmp://" + b.rtmp + "/live", "rtmp.hang?token=" + b.token},
		"srt.hang":  {"srt://" + b.srt + "?streamid=publish:srt.hang:" + b.token, ""},
	} {
		t.Run(strings.TrimSuffix(name, ".hang"), func(t *testing.T) {
			startOBS(t, film, to[0], to[1])
			recorder, path := b.record(t, name, 75, "video", "audio")
			recorder.Stop()
			out, err := exec.CommandContext(t.Context(), ffmpeg, "-xerror", "-i", path, "-vf", "signalstats,metadata=print:key=lavfi.signalstats.YAVG", "-af", "volumedetect", "-f", "null", "-").CombinedOutput()
			if err != nil || len(bright.FindAll(out, -1)) < 30 || !loud.Match(out) {
				t.Errorf("want 30 bright pictures and a tone: %v\n%s", err, out)
			}
		})
	}
}
