//go:build e2e

package up

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// readyEvents is a webhook that keeps the timelines that it is told of.
type readyEvents struct {
	mu   sync.Mutex
	byID map[string]apitypes.Timeline // by webhook-id, since a delivery can be repeated
}

func (h *readyEvents) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	var e apitypes.Event
	if json.NewDecoder(r.Body).Decode(&e) == nil && e.Type == apitypes.TimelineReady {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.byID[r.Header.Get("webhook-id")] = *e.Timeline
	}
}

func (h *readyEvents) all() (all []apitypes.Timeline) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, t := range h.byID {
		all = append(all, t)
	}
	return all
}

func writeFile(t *testing.T, text string) (path string) {
	path = filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// customer runs a command of moqmesh with the account's key.
func (m *upMachine) customer(t *testing.T, args ...string) string {
	cmd := exec.Command(testproc.Program(t, "moqmesh"), append(args, "--api", m.API, "--key-file", writeFile(t, m.AccountKey))...)
	return strings.TrimSpace(string(testproc.Run(t, testproc.Unique("moqmesh"), cmd)))
}

// awaitTimeline waits until the account has one timeline, which has a state and a number of runs.
func (m *upMachine) awaitTimeline(t *testing.T, state string, runs int) (found apitypes.Timeline) {
	t.Helper()
	testproc.Eventually(t, fmt.Sprintf("the timeline is %s, with %d runs", state, runs), func() error {
		all, err := m.api(m.AccountKey).Timelines(t.Context(), "", "")
		if len(all) > 1 {
			t.Fatalf("one show has the timelines %+v", all)
		}
		if len(all) == 0 || all[0].State != state || all[0].Runs != runs {
			return fmt.Errorf("%+v: %w", all, err)
		}
		found = all[0]
		return nil
	})
	return found
}

// The primary dies, and a backup encoder takes over and then leaves. The API and the archive are killed while the show can still
// be continued, and again after its end.
func TestShowWithATakeoverIsOneRecording(t *testing.T) {
	testtool.LongOnly(t) // a show ends a minute after its last encoder has left
	t.Parallel()
	const turn, frameRate = 8 * time.Second, 10
	m, events := newUpMachine(t), &readyEvents{byID: make(map[string]apitypes.Timeline)}
	m.start(t, append([]string{"up", "--config", writeFile(t, "[control]\nwebhook_networks = ['127.0.0.1']\n")}, m.ports...)...)
	hook := httptest.NewServer(events)
	defer hook.Close()
	api := m.api(m.AccountKey)
	if _, err := api.Change(t.Context(), "POST", "/v1/webhooks", controlapi.Fields{"url": hook.URL}, new(struct{})); err != nil {
		t.Fatal(err)
	}

	primary := m.stream(t)
	backup := testproc.Start(t, "backup", testmedia.Encoder(t, "600", "-f", "flv", m.Ingest.RTMP+"?cost=10000000"))
	show := m.awaitTimeline(t, apitypes.TimelineLive, 1)
	time.Sleep(turn)
	primary.Signal(syscall.SIGKILL)
	m.awaitTimeline(t, apitypes.TimelineLive, 2)
	time.Sleep(turn)
	backup.Signal(syscall.SIGKILL)
	onAir := time.Since(show.First)
	m.awaitTimeline(t, apitypes.TimelineWaiting, 2)
	m.killPart(t, "control")
	m.killPart(t, "archive")
	if early := events.all(); early != nil {
		t.Errorf("events before the end: %+v", early)
	}

	show = m.awaitTimeline(t, apitypes.TimelineEnded, 2)
	t.Logf("on the air for %v:\n%s\n%s", onAir, m.customer(t, "timeline", "list"), m.customer(t, "timeline", "runs", show.ID))
	const slack = 3 // seconds: a key frame interval at the takeover, and what a killed encoder had not sent
	if math.Abs(show.Duration-onAir.Seconds()) > slack || math.Abs(show.Last.Sub(show.First).Seconds()-onAir.Seconds()) > slack {
		t.Errorf("%+v, want a length of %v", show, onAir)
	}
	clip, err := testmedia.Probe(t, m.customer(t, "timeline", "clip", show.ID))
	if frames := clip.Packets["video"]; err != nil || math.Abs(float64(frames)/frameRate-show.Duration) > 0.5 {
		t.Errorf("the clip has %d frames, want %v s: %v", frames, show.Duration, err)
	}

	testproc.Eventually(t, "the event arrives", func() error {
		if events.all() == nil {
			return testproc.ErrNotYet
		}
		return nil
	})
	m.Stop()
	m.start(t, "up")
	m.customer(t, "timeline", "delete", show.ID)
	testproc.Eventually(t, "the archive has deleted the show, and the webhook has all events", func() error {
		hooks := new(apitypes.WebhookList)
		_, failed := api.Ask(t.Context(), "GET", "/v1/webhooks", "", hooks)
		left, err := api.Recordings(t.Context(), "", "")
		if failed != nil || err != nil || len(left) > 0 || hooks.Webhooks[0].Waiting > 0 {
			return fmt.Errorf("%+v, %+v: %w", left, hooks, errors.Join(failed, err))
		}
		return nil
	})
	if all := events.all(); len(all) != 1 || all[0] != show {
		t.Errorf("events %+v, want %+v", all, show)
	}
}
