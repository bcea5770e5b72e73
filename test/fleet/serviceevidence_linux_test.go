//go:build e2e

package fleet

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/evidence"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// evidenceTap keeps the series that services send to the API.
type evidenceTap struct {
	api    http.Handler
	mu     sync.Mutex
	series map[string]evidence.Series
}

func (tap *evidenceTap) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body) // the API refuses what is cut off
	r.Body = io.NopCloser(bytes.NewReader(body))
	var sent apitypes.ServiceUpload
	if json.Unmarshal(body, &sent) == nil && sent.Evidence != nil {
		tap.mu.Lock()
		for _, part := range sent.Evidence.Series {
			whole := tap.series[part.ID]
			whole.Extend(part)
			tap.series[part.ID] = whole
		}
		tap.mu.Unlock()
	}
	tap.api.ServeHTTP(w, r)
}

// await waits until the total of a series of an observer is as wanted.
func (tap *evidenceTap) await(t *testing.T, o evidence.Observer, what string, wanted func(evidence.Sample) bool) {
	t.Helper()
	testproc.EventuallyWithin(t, time.Minute, fmt.Sprint(o, " reports ", what), func() error {
		all := tap.all()
		if slices.ContainsFunc(all, func(s evidence.Series) bool { return s.Observer == o && wanted(s.Total()) }) {
			return nil
		}
		return fmt.Errorf("%+v", all)
	})
}

func (tap *evidenceTap) all() (all []evidence.Series) {
	tap.mu.Lock()
	defer tap.mu.Unlock()
	for s := range maps.Values(tap.series) {
		s.Samples = slices.Clone(s.Samples)
		all = append(all, s)
	}
	return all
}

// TestServicesReportEvidence: ingest, transcoder and HLS server each measure a stream that is watched, the transcoder notices an
// ffmpeg that hangs, and all end their series when they stop. The long form also demands a clean start, and starves ffmpeg.
func TestServicesReportEvidence(t *testing.T) {
	testtool.ParallelUnlessLong(t)
	f := testfleet.New(t, testfleet.Options{})
	stream := f.StartWithStream(t, controlapi.Fields{"transcode": true, "public": true}).ID
	api, err := url.Parse(f.Control.URL(""))
	if err != nil {
		t.Fatal(err)
	}
	tap := &evidenceTap{api: httputil.NewSingleHostReverseProxy(api), series: make(map[string]evidence.Series)}
	front := httptest.NewServer(tap)
	t.Cleanup(front.Close)
	services := []*testfleet.Part{f.HLS, f.Transcoder, f.Ingest}
	for _, part := range services {
		part.Set(testfleet.Settings{"api.url": front.URL})
	}
	f.Transcoder.Set(testfleet.Settings{"ladder": []string{"72p:100k"}})
	f.StartServices(t, services...)
	key := f.Call(t, "POST", "/v1/streams/"+stream+"/keys", f.Account, "")["key"].(string)
	testproc.Start(t, "encoder", testmedia.LoopedSource(t)("-f", "flv", "rtmp://"+f.Ingest.Addr+"/live/"+key))
	keepPlaylistsOpen(t, f.HLS.URL("/"+f.Scope+"/cam/"))

	measured := func(s evidence.Sample) bool { return s.Frames > 0 }
	tap.await(t, evidence.Ingest, "frames", measured)
	tap.await(t, evidence.Transcoder, "frames", measured)
	tap.await(t, evidence.HLS, "the source", func(s evidence.Sample) bool { return measured(s) && !s.Transcoded })
	tap.await(t, evidence.HLS, "the rendition", func(s evidence.Sample) bool { return measured(s) && s.Transcoded })
	if testtool.Long {
		tap.await(t, evidence.Transcoder, "10 s", func(s evidence.Sample) bool { return s.LengthMs() > 10_000 })
		for _, s := range tap.all() {
			if total := s.Total(); total.StalledMs+total.PausedMs+total.DroppedGroups > 0 || total.Impaired() {
				t.Errorf("a healthy stream has trouble: %+v", s)
			}
		}
		resume := throttleChildren(t, f.Transcoder.PID())
		tap.await(t, evidence.Transcoder, "dropped groups", func(s evidence.Sample) bool { return s.DroppedGroups > 0 })
		resume()
	}
	signalChildren(f.Transcoder.PID(), syscall.SIGSTOP)
	tap.await(t, evidence.Transcoder, "the pause of ffmpeg", func(s evidence.Sample) bool { return s.PausedMs >= 1500 })
	signalChildren(f.Transcoder.PID(), syscall.SIGCONT)

	for _, part := range services {
		part.Stop()
	}
	tap.await(t, evidence.Ingest, "that it has cut the show short", func(s evidence.Sample) bool { return s.Switch == evidence.Stopped })
	for _, s := range tap.all() {
		if !s.Ended || s.Path != f.Scope+"/cam" {
			t.Errorf("%s: the series of %q has ended: %t", s.Observer, s.Path, s.Ended)
		}
	}
}

// keepPlaylistsOpen asks for all media playlists of a stream, until the test ends.
func keepPlaylistsOpen(t *testing.T, base string) {
	playlists := regexp.MustCompile(`(?m)^[^#\n]+`).FindAllString(testfleet.Await(t, base+"index.m3u8", "x72"), -1)
	var asking sync.WaitGroup
	t.Cleanup(asking.Wait)
	for _, name := range playlists {
		asking.Go(func() {
			for range timing.Ticks(t.Context(), time.Second/2) {
				_, _ = testfleet.Get(base + name) // the evidence shows whether it has worked
			}
		})
	}
}

// throttleChildren lets the children of a process run for only a thousandth of the time, until resume is called.
func throttleChildren(t *testing.T, parent int) (resume func()) {
	done := make(chan struct{})
	var running sync.WaitGroup
	running.Go(func() {
		for {
			signalChildren(parent, syscall.SIGSTOP)
			select {
			case <-done:
				signalChildren(parent, syscall.SIGCONT)
				return
			case <-time.After(400 * time.Millisecond):
			}
			signalChildren(parent, syscall.SIGCONT)
			time.Sleep(400 * time.Microsecond)
		}
	})
	resume = sync.OnceFunc(func() {
		close(done)
		running.Wait()
	})
	t.Cleanup(resume)
	return resume
}

func signalChildren(parent int, signal syscall.Signal) {
	lists, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", parent)) // the pattern is valid
	for _, list := range lists {
		text, _ := os.ReadFile(list) // the thread may have ended
		for field := range strings.FieldsSeq(string(text)) {
			if pid, err := strconv.Atoi(field); err == nil {
				_ = syscall.Kill(pid, signal) // so may the process
			}
		}
	}
}
