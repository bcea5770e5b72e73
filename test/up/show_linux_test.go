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
}

func (m *upMachine) startShow(t *testing.T) *show {
	s := &show{viewers: make(map[string]*arrivals)}
	ctx, stop := context.WithCancel(context.Background())
	var running sync.WaitGroup
	t.Cleanup(func() {
		stop()
		running.Wait()
	})
	// A new HLS server lists other files for the past of a transcoded rendition, which the strict player would report.
	testproc.Run(t, "no transcoding", m.command(t, "stream", "change", "live", "--transcode=false"))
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
	awaitServed(t, m.HLS)
	s.watch(t, "QUIC", m.watchAt(t, m.Relay))
	s.watch(t, "WebSocket", m.watchAt(t, strings.Replace(m.API, "http", "ws", 1)))
	parts := new(arrivals)
	s.viewers["HLS"] = parts
	running.Go(func() {
		player := hlscheck.Viewer{T: t, Get: strictGet(t, parts), LongFrames: true}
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

// strictGet fails the test for a request that gets no answer, or a 502. It notes the arrivals of media.
func strictGet(t *testing.T, media io.Writer) hlscheck.Get {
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
		case response.StatusCode == http.StatusOK && !strings.HasSuffix(file, ".m3u8"):
			_, _ = media.Write(body)
		}
		return response.StatusCode, body
	}
}

// awaitMedia waits until every viewer has got some more.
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
