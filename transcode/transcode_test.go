package transcode

import (
	"fmt"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/service"
	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/transcode/internal/server"
)

// TestDocument checks the manual's tables of settings and metrics against the code.
func TestDocument(t *testing.T) {
	const page = "../docs/reference/transcode.md"
	golden.Settings(t, server.Schema("").Keys(), page, "../deploy/helm/moqmesh/settings/transcode.txt")
	metrics := "| series | meaning |\n|---|---|\n"
	for _, m := range server.Metrics {
		metrics += fmt.Sprintf("| `%s` | %s |\n", server.MetricPrefix+m.Name, m.Help)
	}
	golden.Table(t, page, "metrics", metrics)
}

// A worker that could not encode does not start, and says which setting is wrong.
func TestFaults(t *testing.T) {
	testtool.Find(t, "ffmpeg", "apt install ffmpeg")
	for option, want := range map[string]string{
		"--ladder=480":                     `want a size, and a bitrate in k or M, such as "480p:1000k"`,
		"--cost=0":                         "want 1 to",
		"--member-id=a":                    "a member needs the URL of the control API",
		"--ffmpeg=/no/ffmpeg":              "install ffmpeg",
		"--ffmpeg-encoder=x265":            "Unknown encoder 'x265'",
		"--ffmpeg-encoder=flv":             "does not make H.264",
		"--ffmpeg-options=-bf 2":           "makes B-frames",
		"--ffmpeg-filter=no_such_filter":   "no_such_filter",
		"--ffmpeg-options=-preset fats":    "--ffmpeg-options: ",
		"--ffmpeg-allow=fonts":             "want an absolute path",
		"--ffmpeg-sandbox=maybe":           "auto, require, off",
		"--limits-ffmpeg-total-memory=1MB": "want at least 32MiB",
		"--thumbnails-size=8":              "want 16 to 1920",
		"--connect-token-file=/no/member":  "connect.token_file",
	} {
		var said strings.Builder
		args := []string{"--connect=unix://" + t.TempDir() + "/relay", "--transcode=**", option}
		if status := run(t.Context(), &service.Process{Args: args, Stdout: &said, Stderr: &said}); status == 0 || !strings.Contains(said.String(), want) {
			t.Errorf("%s: status %d, said %q; want %q", option, status, said.String(), want)
		}
	}
}
