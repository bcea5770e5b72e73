//go:build e2e

package e2e

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/hlscheck"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// TestTranscodedHLSHasCaptions: a worker encodes the one rendition that is requested over HLS. Its captions are declared, and ffmpeg
// reads them, although the source has B-frames and the rendition has none.
func TestTranscodedHLSHasCaptions(t *testing.T) {
	t.Parallel()
	m := testrelay.NewMesh(t, map[string]testrelay.Plan{"relay": {}})
	m["relay"].Insiders = append(m["relay"].Insiders, "127.0.0.1")
	m.Start(t)
	r, addr := m["relay"].Relay, testproc.FreeAddr(t)
	worker := testmedia.StartTranscoder(t, r, "--ladder", "72p:50k", "--ladder", "54p:30k")
	testproc.Start(t, "hls", exec.Command(testproc.Program(t, "moqmesh-hls"),
		"--connect", r.URL("moqt"), "--connect-tls-fingerprint", r.Fingerprint, "--listen", addr, "--auth-public", "**"))
	testproc.Start(t, "publisher", r.Ours(t, "publish", "--name", "cam.hang", "--media", "--loop", testmedia.CaptionedClip(t)))

	var playlist string
	testproc.Eventually(t, "index.m3u8 has the steps and the captions", func() error {
		index := "http://" + addr + "/cam.hang/index.m3u8"
		text := bodyOrError(index)
		uris, _ := hlscheck.Renditions(text)
		if strings.Count(text, `CLOSED-CAPTIONS="cc"`) != 3 || !strings.Contains(text, `INSTREAM-ID="CC3"`) {
			return fmt.Errorf("the server answers %s", text)
		}
		playlist = hlscheck.Resolve(index, uris[len(uris)-1])
		return nil
	})
	if n := worker.Figure("encoders"); n != 0 {
		t.Errorf("index.m3u8 has started %d encoders", n)
	}
	var file string
	testproc.Eventually(t, "a whole segment, from one encoder", func() error {
		p, err := hlscheck.Parse(bodyOrError(playlist))
		if err != nil {
			return err
		}
		for _, s := range slices.DeleteFunc(p.Segments, func(s hlscheck.Segment) bool { return s.Gap || s.URI == "" || s.Encoding() == "" }) {
			file = bodyOrError(hlscheck.Resolve(playlist, s.Map)) + bodyOrError(hlscheck.Resolve(playlist, s.URI))
			if strings.Count(file, "GA94") == 25 && worker.Figure("encoders") == 1 { // on a busy machine the worker cuts groups short
				return nil
			}
		}
		return testproc.ErrNotYet
	})
	ffmpeg := exec.Command(testproc.Tool(t, "ffmpeg"), strings.Fields("-v error -real_time 1 -real_time_latency_msec 0 -f lavfi -i movie=in.mp4[out0+subcc] -map 0:s -f ass -")...)
	ffmpeg.Dir = t.TempDir()
	if err := os.WriteFile(filepath.Join(ffmpeg.Dir, "in.mp4"), []byte(file), 0o600); err != nil {
		t.Fatal(err)
	}
	got := string(testproc.Run(t, "ffmpeg", ffmpeg))
	if !slices.ContainsFunc(testmedia.Captions["CC1"], func(text string) bool { return strings.Contains(got, text) }) {
		t.Errorf("ffmpeg finds none of the captions:\n%s", got)
	}
}

// bodyOrError returns what a server answers, or why it does not.
func bodyOrError(url string) string {
	response, err := http.Get(url)
	if err != nil {
		return err.Error()
	}
	defer func() { _ = response.Body.Close() }()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		return err.Error()
	}
	return string(body)
}
