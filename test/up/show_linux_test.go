//go:build e2e

package up

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/launch"
	"github.com/moqmesh/moqmesh/internal/test/hlscheck"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// encoderRetry is how long the encoder of a show waits before it connects again.
const encoderRetry = 500 * time.Millisecond

// transcodedStep is the folder of the one rendition that the default ladder has for the encoder of a show.
const transcodedStep = "/144p/"

// arrivals notes when a viewer gets media. Each Write is an arrival.
type arrivals struct {
	mu      sync.Mutex // guards the rest
	last    time.Time
	count   int
	longest time.Duration // pause since the last call of takeLongestPause
}

func (a *arrivals) Write(p []byte) (int, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.count > 0 {
		a.longest = max(a.longest, time.Since(a.last))
	}
	a.last = time.Now()
	a.count++
	return len(p), nil
}

func (a *arrivals) counted() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.count
}

func (a *arrivals) takeLongestPause() time.Duration {
	a.mu.Lock()
	defer a.mu.Unlock()
	longest := a.longest
	a.longest = 0
	return longest
}

// show is a broadcast from an encoder that reconnects, with viewers that have to stay until the test ends.
type show struct {
	viewers     map[string]*arrivals
	processes   []*testproc.Process // of viewers
	connections arrivals            // of the encoder
	transcoded  arrivals            // of files that the transcoder has made
}

func (m *upMachine) startShow(t *testing.T) *show {
	s := &show{viewers: make(map[string]*arrivals)}
	ctx, stop := context.WithCancel(context.Background())
	var running sync.WaitGroup
	t.Cleanup(func() {
		stop()
		running.Wait()
	})
	args := testmedia.Encoder(t, "600", "-tune", "zerolatency", "-f", "flv", m.Ingest.RTMP).Args
	running.Go(func() {
		for ctx.Err() == nil {
			_, _ = s.connections.Write(nil)
			if encoder, err := launch.Start("ffmpeg", exec.CommandContext(ctx, args[0], args[1:]...)); err == nil {
				<-encoder.Exited
			}
			_ = timing.Sleep(ctx, encoderRetry)
		}
	})
	awaitListed(t, m.HLS, transcodedStep)
	s.watch(t, "QUIC", m.watchAt(t, m.Relay))
	s.watch(t, "WebSocket", m.watchAt(t, strings.Replace(m.API, "http", "ws", 1)))
	s.viewers["HLS"], s.viewers["transcoded HLS"] = new(arrivals), new(arrivals)
	running.Go(func() {
		player := hlscheck.Viewer{T: t, Get: strictGet(t, s.noteHLS), LongFrames: true}
		if player.Follow(ctx, m.HLS); ctx.Err() == nil && !t.Failed() {
			t.Error("the playlists have ended")
		}
	})
	s.awaitMedia(t)
	return s
}

func (s *show) watch(t *testing.T, name string, subscribe *exec.Cmd) {
	s.viewers[name] = new(arrivals)
	subscribe.Stdout = s.viewers[name]
	viewer := testproc.Start(t, name, subscribe)
	s.processes = append(s.processes, viewer)
}

// awaitListed waits until a multivariant playlist has a rendition.
func awaitListed(t *testing.T, url, rendition string) {
	t.Helper()
	testproc.Eventually(t, rendition+" is listed", func() error {
		if status, body := strictGet(t, func(string) {})(t.Context(), url); !strings.Contains(string(body), rendition) {
			return fmt.Errorf("status %d: %s", status, body)
		}
		return nil
	})
}

// noteHLS notes the arrival of a file. The source's media may stand in for the transcoder's, so the viewer of the transcoded
// rendition also goes on with each new version of its playlist.
func (s *show) noteHLS(url string) {
	isMedia, isTranscoded := !strings.Contains(url, ".m3u8"), strings.Contains(url, transcodedStep)
	if isTranscoded {
		_, _ = s.viewers["transcoded HLS"].Write(nil)
	}
	switch {
	case isMedia && isTranscoded:
		_, _ = s.transcoded.Write(nil)
	case isMedia:
		_, _ = s.viewers["HLS"].Write(nil)
	}
}

// strictGet fails the test for a request that gets no answer, or a 502. It calls arrived with the URL of each file.
func strictGet(t *testing.T, arrived func(url string)) hlscheck.Get {
	return func(ctx context.Context, url string) (int, []byte) {
		file, _, _ := strings.Cut(url[strings.LastIndex(url, "/"):], "?")
		request, _ := http.NewRequestWithContext(ctx, http.MethodGet, url, nil) // a bad URL fails below
		response, err := http.DefaultClient.Do(request)
		var body []byte
		if err == nil {
			body, err = io.ReadAll(response.Body)
			_ = response.Body.Close()
		}
		switch {
		case ctx.Err() != nil:
			return 0, nil
		case err != nil:
			t.Errorf("%s: %v", file, err)
			return 0, nil
		case response.StatusCode == http.StatusBadGateway:
			t.Errorf("%s: 502 %s", file, body)
		case response.StatusCode == http.StatusOK:
			arrived(url)
		}
		return response.StatusCode, body
	}
}

// awaitMedia waits until every viewer has got some more, and the transcoder is at work.
func (s *show) awaitMedia(t *testing.T) {
	t.Helper()
	want := make(map[string]int)
	for name, viewer := range s.viewers {
		want[name] = viewer.counted() + 15
	}
	for name, viewer := range s.viewers {
		testproc.Eventually(t, "media over "+name, func() error {
			for _, p := range s.processes {
				if !p.Running() {
					t.Fatalf("the viewer over %s has given up", p.Name)
				}
			}
			if got := viewer.counted(); got < want[name] && !t.Failed() {
				return fmt.Errorf("%d arrivals, want %d", got, want[name])
			}
			return nil
		})
	}
	transcoded := s.transcoded.counted()
	testproc.Eventually(t, "transcoded media", func() error {
		if s.transcoded.counted() == transcoded && !t.Failed() {
			return testproc.ErrNotYet
		}
		return nil
	})
}

// awaitReconnect waits until the encoder has connected more than a number of times, and its media has reached every viewer.
func (s *show) awaitReconnect(t *testing.T, connections int) {
	t.Helper()
	testproc.Eventually(t, "the encoder reconnects", func() error {
		if s.connections.counted() <= connections {
			return testproc.ErrNotYet
		}
		return nil
	})
	s.awaitMedia(t)
}
