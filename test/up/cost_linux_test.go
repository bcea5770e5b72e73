//go:build e2e

package up

import (
	"context"
	"crypto/tls"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/cli/mediabench"
	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testcert"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

const (
	costViewers = 100
	costRounds  = 5
	costRamp    = 2500 * time.Millisecond // viewers arrive in the first two seconds
	costPeriod  = 2 * time.Second         // one group
	streamRate  = 2e6 / 8                 // bytes a second
)

// twoWays is "moqmesh up" with TLS, whose relay and HLS server have TLS ports of their own as well. It has no
// transcoder, whose renditions the viewers would follow too.
type twoWays struct {
	*upMachine
	public, relay, hls string // addresses
	playlist, session  string // paths with a token, below the root of the part
}

func startTwoWays(t *testing.T) *twoWays {
	const name = "127.0.0.2" // with 127.0.0.1 there is no TLS
	m := &twoWays{upMachine: newUpMachine(t), relay: name + ":" + testproc.FreePort(t), hls: name + ":" + testproc.FreePort(t)}
	dir := t.TempDir()
	cert, key := testcert.NewCA(t, "test").Server(t, name).Write(t, dir, "server")
	settings := fmt.Sprintf("bind = %q\ntls = {cert = %q, key = %q}\nrelay.web.https = {listen = %q, cert = [%[2]q], key = [%[3]q]}\n"+
		"hls.tls = {listen = %[5]q, generate = [%[1]q]}\ntranscode.ffmpeg.path = 'none'\n", name, cert, key, m.relay, m.hls)
	if err := os.WriteFile(dir+"/up.toml", []byte(settings), 0o600); err != nil {
		t.Fatal(err)
	}
	m.start(t, append([]string{"up", name, "--config", dir + "/up.toml"}, m.ports...)...)
	m.public, m.playlist, _ = strings.Cut(strings.TrimPrefix(m.HLS, "https://"), "/hls")
	_, jwt, _ := strings.Cut(m.Watch, "#token=")
	m.session = "/tn_" + strings.Split(m.AccountKey, "_")[1] + "?jwt=" + jwt

	film := filepath.Join(dir, "film.mp4")
	ffmpeg := func(args ...string) *exec.Cmd { return exec.Command(testproc.Tool(t, "ffmpeg"), args...) }
	testproc.Run(t, "ffmpeg", ffmpeg(append(strings.Fields("-loglevel error -f lavfi -i testsrc2=size=640x360:rate=30 -f lavfi -i sine=sample_rate=48000 "+
		"-t 8 -c:v libx264 -preset ultrafast -b:v 1872k -maxrate 1872k -bufsize 1872k -g 60 -pix_fmt yuv420p -c:a aac -ac 2 -b:a 128k"), film)...))
	testproc.Start(t, "encoder", ffmpeg("-loglevel", "error", "-re", "-stream_loop", "-1", "-i", film, "-c", "copy", "-f", "flv", m.Ingest.RTMP))
	awaitMedia(t, hlsAudience(t, m.HLS, true))()
	return m
}

// awaitMedia starts one viewer, and returns once that gets media.
func awaitMedia(t *testing.T, a audience) (stop func()) {
	take, stop := a(1)
	testproc.Eventually(t, "a viewer gets media", func() error {
		if bytes, err := take(); bytes == 0 {
			return fmt.Errorf("it gets none: %w", err)
		}
		return nil
	})
	return stop
}

// audience starts viewers. take returns the bytes of media and the last error since the call before.
type audience func(viewers int) (take func() (int64, error), stop func())

func hlsAudience(t *testing.T, address string, http2 bool) audience {
	return func(viewers int) (func() (int64, error), func()) {
		return mediabench.WatchHLS(t.Context(), address, viewers, http2)
	}
}

func socketAudience(t *testing.T, address string) audience {
	return func(viewers int) (func() (int64, error), func()) {
		ctx, cancel := context.WithCancel(t.Context())
		var watching sync.WaitGroup
		var bytes atomic.Int64
		for i := range viewers {
			cfg := client.Config{Origin: moq.NewOrigin(session.RandomID(), moq.NewCache(1<<20)), Role: lite.RoleSubscriber}
			cfg.Dial.TLS, cfg.OnPayload = &tls.Config{InsecureSkipVerify: true}, func(_ string, n int) { bytes.Add(int64(n)) }
			watching.Go(func() {
				if timing.Sleep(ctx, 2*time.Second*time.Duration(i)/time.Duration(viewers)) == nil {
					_ = client.Run(ctx, address, cfg, nil) // a failure shows in the bytes
				}
			})
			watching.Go(func() { subscribeToBoth(ctx, cfg.Origin) })
		}
		return func() (int64, error) { return bytes.Swap(0), nil }, func() { cancel(); watching.Wait() }
	}
}

// subscribeToBoth has audio and video sent into the cache of an origin until ctx ends.
func subscribeToBoth(ctx context.Context, origin *moq.Origin) {
	b, _, err := client.Find(ctx, origin, "live")
	if err != nil {
		return
	}
	for _, track := range []string{"audio", "video"} {
		if s, err := b.Subscribe(moq.TrackKey{Name: track}, moq.SubscribeOptions{MaxAge: 2 * time.Second}, nil); err == nil {
			defer s.Close()
		}
	}
	for now := range timing.Ticks(ctx, time.Second) {
		origin.Cache().Advance(now)
	}
}

// cpu returns the time that "moqmesh up" and all its parts have taken.
func (m *upMachine) cpu(t *testing.T) (sum time.Duration) {
	files, _ := filepath.Glob(m.dir + "/run/*.pid")
	pids := []int{m.PID()}
	for _, file := range files {
		pid, _ := strconv.Atoi(strings.TrimSpace(golden.Read(t, file))) // reading the process 0 fails
		pids = append(pids, pid)
	}
	for _, pid := range pids {
		p, err := proc.ReadProcess(pid)
		if err != nil {
			t.Fatal(err)
		}
		sum += p.CPU
	}
	return sum
}

// load returns the cores that all processes take with some viewers, and how many whole streams those get.
func (m *upMachine) load(t *testing.T, a audience, viewers int) (cores, streams float64) {
	take, stop := a(viewers)
	defer stop()
	time.Sleep(costRamp)
	_, _ = take() // what has happened while they arrived
	began, before := time.Now(), m.cpu(t)
	time.Sleep(costPeriod)
	used, seconds := m.cpu(t)-before, time.Since(began).Seconds()
	bytes, err := take()
	if streams = float64(bytes) / seconds / streamRate; err != nil || streams < 0.8*float64(viewers) {
		t.Errorf("%d viewers get %.0f streams: %v", viewers, streams, err)
	}
	return used.Seconds() / seconds, streams
}

func median(all []float64) float64 { return slices.Sorted(slices.Values(all))[len(all)/2] }

// TestCostOfThePublicPort compares the CPU time for a viewer at the public port with that at the TLS port of the relay or the HLS
// server. What the processes take for the stream and its first viewer is subtracted. The test fails if the ratio nears that of a
// proxy without trunks.
func TestCostOfThePublicPort(t *testing.T) {
	testtool.LongOnly(t)
	m := startTwoWays(t)
	for _, c := range []struct {
		name        string
		public, own audience
		most        float64
	}{
		{"WebSocket", socketAudience(t, "wss://"+m.public+m.session), socketAudience(t, "wss://"+m.relay+m.session), 2.2},
		{"HTTP2", hlsAudience(t, m.HLS, true), hlsAudience(t, "https://"+m.hls+m.playlist, true), 2},
		{"HTTP1", hlsAudience(t, m.HLS, false), hlsAudience(t, "https://"+m.hls+m.playlist, false), 3},
	} {
		t.Run(c.name, func(t *testing.T) {
			defer awaitMedia(t, c.own)()
			idle, _ := m.load(t, c.own, 0)
			cost := func(a audience) float64 {
				cores, streams := m.load(t, a, costViewers)
				return 1000 * (cores - idle) / streams
			}
			var public, own, ratios []float64
			for round := range costRounds {
				public, own = append(public, cost(c.public)), append(own, cost(c.own))
				ratios = append(ratios, public[round]/own[round])
			}
			t.Logf("ms of CPU a second for a viewer: %.2f at the public port, %.2f at the part's own; ratio %.2f, of %.2f",
				median(public), median(own), median(ratios), ratios)
			if median(ratios) > c.most {
				t.Errorf("want a ratio of at most %v", c.most)
			}
		})
	}
}
