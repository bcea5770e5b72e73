//go:build e2e

package stress

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/archive/archivetest"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// TestClipsUnderAMemoryCap: one account has 256 slow downloads of a 6 Mbit/s clip, each at another place, and 8 cuts of an hour.
// The archive stays below 1 GiB, and another account records without a gap and gets its clip. The short form has a quarter of the
// downloads and of the memory, and a recording of a minute.
func TestClipsUnderAMemoryCap(t *testing.T) {
	testtool.ParallelUnlessLong(t)
	downloads, seconds, limit := 64, 60, 256<<20
	if testtool.Long {
		downloads, seconds, limit = 256, 3600, 1<<30
	}
	f := testfleet.New(t, testfleet.Options{NoAPI: true})
	archivetest.Recording{Seconds: seconds, GroupSeconds: 10, Bitrate: 6e6}.Seed(t, f.Folder.Path("recordings"), "a/cam")
	f.StartRelays(t)
	archive := f.Archive
	archive.Set(testfleet.Settings{"record.broadcasts": "b/**", "cache.capacity": limit / 8})
	archive.StartCommand(t, capMemory(t, limit, archive.Command(t)))
	testproc.Start(t, "publisher", f.Command("moqmesh", "publish", f.Origin.URL("/"), "--name", "b/cam.hang", "--media", "--loop", testmedia.Clip(t)))
	awaitGapless(t, archive, "b", 2)

	var loading, cutting sync.WaitGroup
	defer loading.Wait()
	defer cutting.Wait()
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	load := func(query string, offset int) {
		body, err := openRange(ctx, archive.URL("/clip/a/cam"+query), offset)
		if err != nil {
			t.Error(err)
			return
		}
		loading.Go(func() { readSlowly(ctx, t, body) })
	}
	for i := range downloads {
		load("", i*(seconds*100_000/downloads))
	}
	for i := range 8 {
		cutting.Go(func() { load(fmt.Sprint("?from=", i+1), 0) })
	}
	all := fmt.Sprintf("moqmesh_archive_clip_downloads %d\n", downloads+8)
	testfleet.Await(t, archive.InternalURL("/metrics"), all)
	testproc.Run(t, "clip", f.Command("moqmesh", "clip", archive.URL("/b/cam.hang"), "--to", "2", "-o", "b.mp4"))
	if info, err := testmedia.Probe(t, f.Folder.Path("b.mp4")); err != nil || info.Video != "h264" {
		t.Errorf("the other account's clip: %+v, %v", info, err)
	}
	if cutting.Wait(); t.Failed() {
		return
	}
	recorded := awaitGapless(t, archive, "b", awaitGapless(t, archive, "b", 0)+2)
	testfleet.Await(t, archive.InternalURL("/metrics"), all)
	peak, _ := strconv.Atoi(submatch(fmt.Sprintf("/proc/%d/status", archive.Cmd.Process.Pid), `VmHWM:\s*(\d+) kB`))
	if t.Logf("peak RSS %d MiB of %d; the other account has recorded %.0f s", peak>>10, limit>>20, recorded); peak == 0 || peak<<10 > limit {
		t.Error("the archive has died, or taken too much")
	}
}

func TestClipOfADamagedRecording(t *testing.T) {
	t.Parallel()
	f := testfleet.New(t, testfleet.Options{NoAPI: true})
	archivetest.Recording{Seconds: 4, GroupSeconds: 2, Bitrate: 1e5}.Seed(t, f.Folder.Path("recordings"), "cam")
	archive := f.Archive
	f.Start(t, f.Origin.Part, archive)
	chunks, _ := filepath.Glob(f.Folder.Path("recordings/cam/r/video/*/0*"))
	if err := os.Remove(chunks[0]); err != nil {
		t.Fatal(err)
	}
	for _, partial := range []bool{false, true} {
		out, err := f.Command("moqmesh", "clip", archive.URL("/cam"), "-o", "clip.mp4", fmt.Sprint("--partial=", partial)).CombinedOutput()
		if (err == nil) != partial || !strings.Contains(string(out), "damaged in the archive: video 0-3.961") {
			t.Errorf("--partial=%t: %v\n%s", partial, err, out)
		}
	}
}

// awaitGapless waits until the one recording of an account has so many seconds, and returns its length. It must have no gaps.
func awaitGapless(t *testing.T, archive *testfleet.Part, account string, seconds float64) float64 {
	var page apitypes.Recordings
	testproc.Eventually(t, "the recording has grown", func() error {
		body, err := testfleet.Get(archive.URL("/recordings/" + account))
		if err != nil || json.Unmarshal([]byte(body), &page) != nil || len(page.Recordings) != 1 || page.Recordings[0].To < seconds {
			return errors.Join(err, errors.New(body))
		}
		return nil
	})
	for _, track := range page.Recordings[0].Tracks {
		if len(track.Gaps) > 0 {
			t.Errorf("track %s has the gaps %v", track.Name, track.Gaps)
		}
	}
	return page.Recordings[0].To
}

func openRange(ctx context.Context, url string, offset int) (io.ReadCloser, error) {
	req, _ := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	req.Header.Set("Range", fmt.Sprintf("bytes=%d-", offset))
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, err
	}
	if res.StatusCode != http.StatusPartialContent {
		reason, _ := io.ReadAll(io.LimitReader(res.Body, 300))
		return nil, errors.Join(fmt.Errorf("%s: %s: %s", url, res.Status, reason), res.Body.Close())
	}
	return res.Body, nil
}

// readSlowly reads 1 Mbit/s until ctx ends.
func readSlowly(ctx context.Context, t *testing.T, body io.ReadCloser) {
	defer func() { _ = body.Close() }()
	for range timing.Ticks(ctx, 250*time.Millisecond) {
		if _, err := io.CopyN(io.Discard, body, 1e6/8/4); err != nil && ctx.Err() == nil {
			t.Errorf("a download has broken off: %v", err)
			return
		}
	}
}

// capMemory puts a command into a new control group below ours, in the long form and where that is allowed. Otherwise it tells
// the program of the cap by GOMEMLIMIT.
func capMemory(t *testing.T, limit int, cmd *exec.Cmd) *exec.Cmd {
	if testtool.Long {
		if group, ok := testproc.NewMemoryCap(t, limit); ok {
			t.Log("the cap is a cgroup")
			return group.Confine(cmd)
		}
	}
	t.Log("no control group: the cap is GOMEMLIMIT, and the peak RSS is checked")
	cmd.Env = append(cmd.Environ(), fmt.Sprint("GOMEMLIMIT=", limit))
	return cmd
}

// submatch returns what the group of a pattern matches in a file; "" = nothing.
func submatch(file, pattern string) string {
	content, _ := os.ReadFile(file)
	if m := regexp.MustCompile(pattern).FindSubmatch(content); m != nil {
		return string(m[1])
	}
	return ""
}
