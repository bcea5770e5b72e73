//go:build e2e && unix

package fleet

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/archive/archivetest"
	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/tests3"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// twinSites is a fleet of two sites whose archives are twins, with a stream that is recorded.
type twinSites struct {
	*testfleet.Fleet
	t      *testing.T
	bucket *tests3.Server
	sites  [2]testfleet.Site
	key    string // of the stream
	film   func(output ...string) *exec.Cmd

	mu     sync.Mutex
	events map[string]apitypes.Event // by webhook-id, since a delivery can be repeated
}

const filmRate = 30 // of testmedia.LoopedSource

func startTwinSites(t *testing.T) *twinSites {
	f := testfleet.New(t, testfleet.Options{Regions: []testfleet.Region{{ID: "west"}}})
	w := &twinSites{Fleet: f, t: t, bucket: tests3.Start(t), film: testmedia.LoopedSource(t), events: make(map[string]apitypes.Event)}
	w.sites = f.AddTwinSites(t, w.bucket, [2]*testfleet.Relay{f.Origin, f.Relay("west-origin")})
	f.Control.Set(testfleet.Settings{"webhook_networks": []string{"127.0.0.1"}})
	stream := f.StartWithStream(t, controlapi.Fields{"record": true})
	f.StartServices(t, slices.Concat(w.sites[0].Parts()[1:], w.sites[1].Parts()[1:])...)
	w.key = f.Call(t, "POST", "/v1/streams/"+stream.ID+"/keys", f.Account, "{}")["key"].(string)
	hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var e apitypes.Event
		if json.NewDecoder(r.Body).Decode(&e) == nil {
			w.mu.Lock()
			defer w.mu.Unlock()
			w.events[r.Header.Get("webhook-id")] = e
		}
	}))
	t.Cleanup(hook.Close)
	f.Call(t, "POST", "/v1/webhooks", f.Account, controlapi.Fields{"url": hook.URL})
	if testtool.Long { // which judges the length of the show
		// A broadcast that appears in an archive's first two seconds may be older than the stream, so nothing earlier is fetched of it.
		time.Sleep(4 * time.Second)
	}
	return w
}

func (w *twinSites) count(kind string) (n int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, e := range w.events {
		if e.Type == kind {
			n++
		}
	}
	return n
}

func (w *twinSites) encode(at testfleet.Site) *testproc.Process {
	return testproc.Start(w.t, testproc.Unique("encoder"), w.film("-f", "flv", "rtmp://"+at.Ingest.Addr+"/live/"+w.key))
}

// recorder returns the site whose archive takes a new broadcast: the one with the lower tag.
func (w *twinSites) recorder() testfleet.Site {
	return slices.MinFunc(w.sites[:], func(a, b testfleet.Site) int {
		return strings.Compare(archivetest.S3{URL: w.bucket.URL(a.Prefix)}.Tag(), archivetest.S3{URL: w.bucket.URL(b.Prefix)}.Tag())
	})
}

func signalAll(s testfleet.Site, signal syscall.Signal) {
	for _, p := range s.Parts() {
		p.Signal(signal)
	}
}

// awaitShow waits until the account has one timeline, with a state and a number of runs.
func (w *twinSites) awaitShow(state string, runs int) (show apitypes.Timeline) {
	w.t.Helper()
	testproc.EventuallyWithin(w.t, 4*time.Minute, fmt.Sprintf("the show is %s, with %d runs", state, runs), func() error {
		var page apitypes.TimelinePage
		w.Must(w.t, "GET", "/v1/timelines", w.Account, nil, &page)
		if len(page.Timelines) > 1 {
			w.t.Fatalf("one show has the timelines %+v", page.Timelines)
		}
		if len(page.Timelines) == 0 || page.Timelines[0].State != state || page.Timelines[0].Runs != runs {
			return fmt.Errorf("%+v", page.Timelines)
		}
		show = page.Timelines[0]
		return nil
	})
	return show
}

func (w *twinSites) runs() []apitypes.ListedRecording {
	var page apitypes.RecordingPage
	w.Must(w.t, "GET", "/v1/recordings", w.Account, nil, &page)
	return page.Recordings
}

// awaitRecorder waits until a run is live and its first chunks have reached the other archive. It returns the sites of both.
func (w *twinSites) awaitRecorder() (recorder, other testfleet.Site) {
	w.t.Helper()
	testproc.Eventually(w.t, "an archive records, and its twin has some of that", func() error {
		for i, s := range w.sites {
			own, _ := testfleet.Get(s.Archive.InternalURL("/metrics"))
			twin, _ := testfleet.Get(w.sites[1-i].Archive.InternalURL("/metrics"))
			if strings.Contains(own, "archive_recording 1\n") && strings.Contains(twin, "archive_recording 0\n") && !strings.Contains(twin, "archive_twin_bytes 0\n") {
				recorder, other = s, w.sites[1-i]
				return nil
			}
		}
		return testproc.ErrNotYet
	})
	return recorder, other
}

// at returns an address of the API with the host of a part, as if the common name had led there.
func (w *twinSites) at(p *testfleet.Part, address string) string {
	u, err := url.Parse(address)
	if err != nil {
		w.t.Fatal(err)
	}
	u.Host = p.Addr
	return u.String()
}

func (w *twinSites) get(address string) (status int, body []byte) {
	w.t.Helper()
	res, err := w.Client.Get(address)
	if err == nil {
		body, err = io.ReadAll(res.Body)
		_ = res.Body.Close() // it was only read
	}
	if err != nil {
		w.t.Fatal(err)
	}
	return res.StatusCode, body
}

// expectWhole demands the show as one file and as one playlist at each of some sites. It returns the addresses.
func (w *twinSites) expectWhole(show apitypes.Timeline, sites ...testfleet.Site) (clip apitypes.Clip) {
	w.t.Helper()
	w.Must(w.t, "POST", "/v1/timelines/"+show.ID+"/clip", w.Account, `{"follow":true}`, &clip)
	var first []byte
	for _, s := range sites {
		for form, address := range map[string]string{"clip": w.at(s.Archive, clip.URL), "HLS": w.at(s.HLS, clip.HLS)} {
			found, err := testmedia.Probe(w.t, address)
			video, audio := float64(found.Packets["video"])/filmRate, float64(found.Packets["audio"])*1024/48000
			w.t.Logf("%s at %s: %.1f s of video and %.1f s of audio, of %.1f s", form, s.Origin.ID(), video, audio, show.Duration)
			const segment = 2 // seconds, by which a playlist can differ at each change of runs
			if slack := float64(segment * (show.Runs - 1)); err != nil || math.Abs(video-show.Duration) > slack || math.Abs(audio-video) > slack {
				w.t.Errorf("that is not the whole show: %v", err)
			}
		}
		_, file := w.get(w.at(s.Archive, clip.URL))
		if first != nil && !bytes.Equal(first, file) {
			w.t.Errorf("the clip has %d bytes at one archive, and %d at the other", len(first), len(file))
		}
		first = file
	}
	return clip
}

// expectDeletion deletes the show, and waits until it has left the bucket and some sites.
func (w *twinSites) expectDeletion(show apitypes.Timeline, clip apitypes.Clip, sites ...testfleet.Site) {
	w.t.Helper()
	var deleted apitypes.DeletedRecordings
	if w.Must(w.t, "DELETE", "/v1/timelines/"+show.ID, w.Account, nil, &deleted); deleted.Runs != int64(show.Runs) {
		w.t.Errorf("deleted %+v", deleted)
	}
	testproc.Eventually(w.t, "the show is gone", func() error {
		if left := slices.DeleteFunc(w.bucket.Keys(""), func(key string) bool { return !strings.Contains(key, w.Scope) }); len(left) > 0 {
			return fmt.Errorf("the bucket has %q", left)
		}
		for _, s := range sites {
			for _, address := range []string{w.at(s.Archive, clip.URL), w.at(s.HLS, clip.HLS)} {
				if status, _ := w.get(address); status != http.StatusNotFound {
					return fmt.Errorf("%s: status %d", address, status)
				}
			}
		}
		return nil
	})
}

// expectLength demands that a show lacks at most some seconds of the time since it began.
func expectLength(t *testing.T, show apitypes.Timeline, onAir, lost time.Duration) {
	t.Helper()
	t.Logf("the show has %.1f s of %.1f s", show.Duration, onAir.Seconds())
	if missing := onAir.Seconds() - show.Duration; testtool.Long && (missing < -3 || missing > lost.Seconds()) {
		t.Errorf("it lacks %.1f s", missing)
	}
}

// The site that records is killed for good, with its encoder's connection.
func TestTwinArchiveIsKilled(t *testing.T) {
	t.Parallel()
	w := startTwinSites(t)
	encoder, began := w.encode(w.recorder()), time.Now()
	lost, left := w.awaitRecorder()
	if runs := w.runs(); len(runs) != 1 {
		t.Errorf("listed %+v", runs)
	}
	signalAll(lost, syscall.SIGKILL)
	encoder.Signal(syscall.SIGKILL)
	encoder = w.encode(left)
	w.awaitShow(apitypes.TimelineLive, 2)
	encoder.Signal(syscall.SIGINT)
	onAir := time.Since(began)
	left.Archive.AwaitLog(t, "recording ended")

	w.Call(t, "DELETE", "/v1/archives/"+w.runs()[0].Archive, testfleet.OperatorKey, nil)
	show := w.awaitShow(apitypes.TimelineWaiting, 2)
	expectLength(t, show, onAir, 15*time.Second)
	w.expectDeletion(show, w.expectWhole(show, left), left)
}

// Each site in turn falls silent while it records, and returns: first with the encoder, then without.
func TestTwinArchivesFallSilentInTurn(t *testing.T) {
	testtool.LongOnly(t)
	t.Parallel()
	w := startTwinSites(t)
	encoder, began := w.encode(w.recorder()), time.Now()
	first, second := w.awaitRecorder()

	signalAll(first, syscall.SIGSTOP)
	encoder.Signal(syscall.SIGKILL)
	encoder = w.encode(second)
	w.awaitShow(apitypes.TimelineLive, 2)
	signalAll(first, syscall.SIGCONT)
	// The ingest that wakes up announces its broadcast again while it waits for its encoder. That is a change of publisher, at
	// which either archive can take the show.
	first.Ingest.AwaitLog(t, "broadcast ended")
	time.Sleep(15 * time.Second)
	recorder, _ := w.awaitRecorder()
	runs := 3
	if recorder.Archive == first.Archive {
		runs++
	}

	recorder.Archive.Signal(syscall.SIGSTOP)
	w.awaitShow(apitypes.TimelineLive, runs)
	time.Sleep(5 * time.Second)
	recorder.Archive.Signal(syscall.SIGCONT)
	time.Sleep(15 * time.Second)
	encoder.Signal(syscall.SIGINT)
	onAir := time.Since(began)

	show := w.awaitShow(apitypes.TimelineEnded, runs)
	expectLength(t, show, onAir, 20*time.Second)
	clip := w.expectWhole(show, first, second)
	testproc.Eventually(t, "each run and the show are announced once", func() error {
		if ready, shows := w.count(apitypes.RecordingReady), w.count(apitypes.TimelineReady); ready != runs || shows != 1 || len(w.runs()) != runs {
			return fmt.Errorf("%d and %d events about %+v", ready, shows, w.runs())
		}
		return nil
	})
	w.expectDeletion(show, clip, first, second)
}
