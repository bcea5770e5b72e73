//go:build e2e

package compat

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// TestReleasedArchives serves the folder that each release has recorded: with its routes, its list and the same media.
func TestReleasedArchives(t *testing.T) {
	t.Parallel()
	folders, err := filepath.Glob(filepath.Join(promised, "archive-*", "folder"))
	if err != nil || len(folders) == 0 {
		t.Fatalf("archives of releases: %q, %v", folders, err)
	}
	for _, folder := range folders {
		dir := filepath.Dir(folder)
		t.Run(filepath.Base(dir), func(t *testing.T) {
			at := serveArchive(t, folder)
			checkRoutes(t, "archive-routes.txt", at)
			var list any
			body, err := download("http://" + at["archive"] + "/recordings")
			if err == nil {
				err = json.Unmarshal(body, &list)
			}
			if diff := cmp.Diff(golden.JSON[any](t, filepath.Join(dir, "recordings.json")), list, golden.AddedFields); diff != "" {
				t.Errorf("the list (-then +now): %v\n%s", err, diff)
			}
			for line := range strings.Lines(golden.Read(t, filepath.Join(dir, "hls.sha256"))) {
				want, path, _ := strings.Cut(strings.TrimSpace(line), " ")
				if body, err := download("http://" + at["hls"] + path); fmt.Sprintf("%x", sha256.Sum256(body)) != want {
					t.Errorf("%s has other bytes: %v", path, err)
				}
			}
			if release := filepath.Base(dir); release != "archive-ca913fe" && release != "archive-a85475f" { // which recorded no events
				expectTimeline(t, "http://"+at["hls"]+"/tn_a/show.hang/.rewind/", golden.Read(t, filepath.Join(dir, "timeline.m3u8")))
			}
		})
	}
}

// expectTimeline compares the video playlist of a recording with an earlier one: its runs, segments and timed events.
func expectTimeline(t *testing.T, recording, then string) {
	t.Helper()
	index, err := download(recording + "index.m3u8")
	if err != nil {
		t.Fatal(err)
	}
	now, err := download(recording + string(regexp.MustCompile(`(?m)^[^#\n].*video.*`).Find(index)))
	if diff := cmp.Diff(then, string(now)); diff != "" {
		t.Errorf("the timeline's playlist (-then +now): %v\n%s", err, diff)
	}
}

// serveArchive starts a relay, an HLS server and an archive on a copy of a folder, and returns their listeners.
func serveArchive(t *testing.T, folder string) map[string]string {
	t.Helper()
	copied, at := filepath.Join(t.TempDir(), "folder"), make(map[string]string)
	if err := os.CopyFS(copied, os.DirFS(folder)); err != nil {
		t.Fatal(err)
	}
	start := func(name string, args ...string) {
		at[name+"-internal"] = testproc.FreeAddr(t)
		args = append(args, "--listen", at[name], "--internal-listen", at[name+"-internal"], "--auth-public", "**/.rewind/*")
		testproc.Start(t, name, exec.Command(testproc.Program(t, "moqmesh-"+name), args...))
		testproc.Eventually(t, name, func() error { _, err := download("http://" + at[name+"-internal"] + "/ready"); return err })
	}
	at["relay"], at["archive"], at["hls"] = testproc.FreeAddr(t), testproc.FreeAddr(t), testproc.FreeAddr(t)
	start("relay", "--listen-tls-generate", "localhost", "--web-http-listen", at["relay"], "--internal-peer", "127.0.0.1")
	start("archive", "--connect", "http://"+at["relay"], "--folder", copied)
	start("hls", "--connect", "http://"+at["relay"], "--archive-url", "http://"+at["archive"])
	return at
}

func download(url string) ([]byte, error) {
	response, err := http.Get(url)
	if err != nil {
		return nil, err
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s: %s", url, response.Status)
	}
	return io.ReadAll(response.Body)
}
