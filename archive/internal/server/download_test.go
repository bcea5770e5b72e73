package server

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/archive/archivetest"
	"github.com/moqmesh/moqmesh/archive/internal/clip"
	"github.com/moqmesh/moqmesh/archive/internal/conf"
	"github.com/moqmesh/moqmesh/internal/share/quota"
)

var tenSeconds = archivetest.Recording{Seconds: 10, GroupSeconds: 2, Bitrate: 1e6}

func littleMemory(c *conf.Config) { c.Clips.Memory = 16 << 20 }

// slowClient takes a second for each write.
type slowClient struct{ *httptest.ResponseRecorder }

func (c slowClient) Write(p []byte) (int, error) {
	time.Sleep(time.Second)
	return c.ResponseRecorder.Write(p)
}

// loadSlowly begins downloads. The function that it returns waits for them, and counts how they went.
func (r *rig) loadSlowly(target string, n int) func() (whole, broken, refused int) {
	var loading sync.WaitGroup
	var clients []slowClient
	for range n {
		c := slowClient{httptest.NewRecorder()}
		clients = append(clients, c)
		loading.Go(func() { r.publicHandler().ServeHTTP(c, httptest.NewRequest("GET", target, nil)) })
		synctest.Wait()
	}
	return func() (whole, broken, refused int) {
		loading.Wait()
		for _, c := range clients {
			switch {
			case c.Code == http.StatusServiceUnavailable && c.Header().Get("Retry-After") != "":
				refused++
			case c.Result().ContentLength == int64(c.Body.Len()):
				whole++
			default:
				broken++
			}
		}
		return whole, broken, refused
	}
}

func (r *rig) clipFailures(reason string) int {
	for i, f := range clipFailures {
		if f.reason == reason {
			return int(r.counts.clipFailures[i].Load())
		}
	}
	return -1
}

func TestAccountsShareDownloads(t *testing.T) {
	for reason, slots := range map[string]int64{"memory": maxDownloads, "downloads": 20} {
		synctest.Test(t, func(t *testing.T) {
			r := newRig(t, littleMemory)
			r.clips.downloads = quota.New(slots)
			tenSeconds.Write(t, r.store, "a/cam")
			tenSeconds.Write(t, r.store, "b/cam")
			wait := r.loadSlowly("/clip/a/cam", 30)
			r.save("/clip/b/cam")
			whole, broken, refused := wait()
			if whole < 19 || broken == 0 || broken != r.clipFailures("evicted") || refused == 0 || refused != r.clipFailures(reason) {
				t.Errorf("at the limit of %s: %d whole, %d broken, %d refused", reason, whole, broken, refused)
			}
			time.Sleep(clipLife + time.Second)
			if held := r.clips.memory.Used() + r.clips.buffers.Used() + r.clips.downloads.Used(); held != 0 {
				t.Errorf("%d are still held", held)
			}
		})
	}
}

func TestCutsOfOneAccount(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		run := tenSeconds.Write(t, r.store, "a/cam")
		tenSeconds.Write(t, r.store, "b/cam")
		for i := range maxCutting {
			_, _, err := r.clips.claim(clip.OfRun(run).Parts(clip.Request{To: time.Duration(i + 1)}))
			check(t, err)
		}
		if got := r.call("GET", "/clip/a/cam"); got.Code != http.StatusServiceUnavailable || r.clipFailures("cuts") != 1 {
			t.Errorf("one more cut: %d", got.Code)
		}
		r.save("/clip/b/cam")
	})
}

// Idle clips make room, those of the largest account first. A cut that can never fit is told so before it reads any media.
func TestClipCacheIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		r.clips.init(2 << 20)
		run := tenSeconds.Write(t, r.store, "a/cam")
		tenSeconds.Write(t, r.store, "b/cam")
		r.save("/clip/b/cam")
		get := func(to time.Duration) error {
			e, err := r.clips.get(context.Background(), clip.OfRun(run).Parts(clip.Request{To: to}))
			if err == nil {
				r.clips.put(e)
			}
			return err
		}
		for i := range 50 {
			check(t, get(time.Second+time.Duration(i)))
		}
		if len(r.clips.clips) > 24 || r.clips.idle.UsedBy("b") == 0 {
			t.Errorf("%d clips are kept, and %d bytes of the other account", len(r.clips.clips), r.clips.idle.UsedBy("b"))
		}
		r.clips.init(32 << 10)
		reads := r.store.Counters.Reads.Load()
		if err := get(time.Hour); !errors.Is(err, clip.ErrTooLong) || r.store.Counters.Reads.Load() != reads {
			t.Errorf("a cut beyond all memory: %v", err)
		}
	})
}

func TestDeletingEndsDownloads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t) // which keeps this clip in memory
		run := tenSeconds.Write(t, r.store, "cam")
		wait := r.loadSlowly("/clip/cam", 1)
		check(t, r.store.Delete(t.Context(), run, "test"))
		status := r.call("GET", "/clip/cam?run=r").Code
		if _, broken, _ := wait(); broken != 1 || status != http.StatusNotFound || r.clips.buffers.Used() != 0 {
			t.Errorf("%d downloads broke off, the next got %d, and %d bytes are kept", broken, status, r.clips.buffers.Used())
		}
	})
}

func TestClipTellsWhatIsMissing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, littleMemory)
		tenSeconds.Write(t, r.store, "cam")
		r.save("/clip/cam")
		expect := func(target, text string) {
			t.Helper()
			if got := r.call("GET", target); got.Code != http.StatusInternalServerError || !strings.Contains(got.Body.String(), text) {
				t.Errorf("%s: %d %.200q, want 500 and %q", target, got.Code, got.Body, text)
			}
		}
		chunks, _ := filepath.Glob(filepath.Join(r.cfg.Folder, "cam/r/video/*/0*"))
		check(t, os.Truncate(chunks[0], 700_000))
		if _, broken, _ := r.loadSlowly("/clip/cam", 1)(); broken != 1 {
			t.Error("the clip that was cut before has not broken off")
		}
		expect("/clip/cam", "video 5.4-9.961")
		if got := r.save("/clip/cam?partial=1").Header().Get("Moqmesh-Missing"); got != "video 5.4-9.961" {
			t.Errorf("a partial clip lacks %q", got)
		}
		r.save("/clip/cam?to=5")
		check(t, os.Remove(chunks[0]))
		expect("/clip/cam?audio=none&partial=1", "video 0-9.961")
	})
}
