//go:build interop

package interop

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/hlscheck"
	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/relay/sessionlog"
	"github.com/moqmesh/moqmesh/token"
)

// hlsRelay takes all clients for members of its cluster, so that an archive may publish replays.
func hlsRelay(t *testing.T) *testrelay.Relay {
	kind := testrelay.Kinds["ours"]
	kind.Config = func(c testrelay.Config) string {
		return testrelay.NewerConfig(c) + "[cluster]\ninternal_peers = [\"127.0.0.1/32\"]\n"
	}
	return testrelay.StartKind(t, kind, testrelay.Config{})
}

// service is a program beside a relay.
type service struct {
	*testproc.Process
	url, internal string
}

func startService(t *testing.T, program string, r *testrelay.Relay, args ...string) service {
	t.Helper()
	listen, internal := testproc.FreeAddr(t), testproc.FreeAddr(t)
	args = append(args, "--connect", r.URL("moqt"), "--connect-tls-fingerprint", r.Fingerprint, "--listen", listen, "--internal-listen", internal)
	s := service{testproc.Start(t, program, exec.Command(testproc.Program(t, program), args...)), "http://" + listen, "http://" + internal}
	testproc.Eventually(t, program+" is ready", func() error {
		if status, body := getWith(http.DefaultClient)(t.Context(), s.internal+"/ready"); status != http.StatusOK {
			return fmt.Errorf("status %d: %s", status, body)
		}
		return nil
	})
	return s
}

func getWith(c *http.Client) hlscheck.Get {
	return func(ctx context.Context, url string) (int, []byte) {
		req, _ := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
		res, err := c.Do(req)
		if err != nil {
			return 0, []byte(err.Error())
		}
		defer func() { _ = res.Body.Close() }()
		body, err := io.ReadAll(res.Body)
		if err != nil {
			return 0, []byte(err.Error())
		}
		return res.StatusCode, body
	}
}

// hlsKey writes a key, and returns its file and a function that signs tokens.
func hlsKey(t *testing.T) (file string, sign func(id string, life time.Duration, patterns ...string) string) {
	key, err := token.GenerateKey("ES256", "hls", nil)
	if file = filepath.Join(t.TempDir(), "key.jwk"); err != nil || os.WriteFile(file, key.JSON(), 0o600) != nil {
		t.Fatal("no key", err)
	}
	return file, func(id string, life time.Duration, patterns ...string) string {
		subscribe, err := token.ParsePatterns(patterns)
		if err != nil {
			t.Fatal(err)
		}
		jwt, err := key.Sign(token.Claims{Scope: token.Scope{Subscribe: subscribe}, ID: id, Expires: time.Now().Add(life)})
		if err != nil {
			t.Fatal(err)
		}
		return jwt
	}
}

// hlsState is what the pages hlsjs and shakahls say.
type hlsState struct {
	Frames, AudioBytes, Height, Parts int
	Time, Delay                       float64
	Ended                             bool
	Failure                           string
	Errors                            []string
}

// awaitHLS waits until an expression about the state s holds, and fails if the player does.
func awaitHLS(t *testing.T, p testbrowser.Page, expression string) (state hlsState) {
	t.Helper()
	defer func() {
		if t.Failed() {
			p.Evaluate(t, "window.state()", &state)
			t.Logf("%+v", state)
		}
	}()
	p.Wait(t, "window.state && (s => s.failure || "+expression+")(window.state())", nil)
	if p.Evaluate(t, "window.state()", &state); state.Failure != "" {
		t.Fatal(state.Failure)
	}
	return state
}

// decodeHLS has ffmpeg decode a playlist, and demands that it says nothing, and gets so many frames at least.
func decodeHLS(t *testing.T, url string, frames int, options ...string) {
	t.Helper()
	args := append(append([]string{"-nostdin", "-v", "error", "-i", url}, options...), "-f", "framecrc", "-")
	cmd := exec.CommandContext(t.Context(), testproc.Tool(t, "ffmpeg"), args...)
	var complaints strings.Builder
	cmd.Stderr = &complaints
	out, err := cmd.Output()
	video, audio := strings.Count(string(out), "\n0,"), strings.Count(string(out), "\n1,")
	if err != nil || complaints.Len() > 0 || video < frames || audio < frames {
		t.Errorf("ffmpeg: %v, %d frames, %d packets of audio: %s", err, video, audio, complaints.String())
	}
}

// TestHLS: a broadcast with B-frames plays in hls.js and ffmpeg, and keeps the rules over HTTP/2. Its recording plays after the end.
// What a token has read is in the session log.
//
// It is not parallel, because its page plays in real time and the other tests of this package can fill the machine.
func TestHLS(t *testing.T) {
	b, r, dir := testbrowser.Shared(t), hlsRelay(t), t.TempDir()
	key, sign := hlsKey(t)
	secure, log := testproc.FreeAddr(t), filepath.Join(dir, "sessions")
	archive := startService(t, "moqmesh-archive", r, "--folder", filepath.Join(dir, "archive"), "--record", "**", "--retention-min-free", "1MB", "--auth-key", key)
	server := startService(t, "moqmesh-hls", r, "--auth-key", key, "--tls-listen", secure, "--tls-generate", "localhost", "--session-log-file", log, "--archive-url", archive.url)
	publisher := testmedia.Publish(t, r, "tn_x/cam.hang", testmedia.LoopedSource(t)("-f", "mpegts", "-"))
	r.AwaitAnnounced(t, "tn_x/cam.hang")
	at := func(base, id string) string {
		return base + "/t/" + sign(id, time.Hour, "**", "**/.rewind/*") + "/tn_x/cam.hang/"
	}
	testproc.Eventually(t, "the playlist is there", func() error {
		if status, body := getWith(http.DefaultClient)(t.Context(), at(server.url, "")+"index.m3u8"); status != http.StatusOK {
			return fmt.Errorf("status %d: %s", status, body)
		}
		return nil
	})

	var http2 http.Protocols
	http2.SetHTTP2(true)
	transport := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, Protocols: &http2, DisableCompression: true} //nolint:gosec // self-signed
	defer transport.CloseIdleConnections()
	var read atomic.Uint64
	viewer := &hlscheck.Viewer{T: t, Get: func(ctx context.Context, url string) (int, []byte) {
		status, body := getWith(&http.Client{Transport: transport})(ctx, url)
		if status == http.StatusOK {
			read.Add(uint64(len(body)))
		}
		return status, body
	}}
	ctx, stop := context.WithTimeout(t.Context(), 2*time.Minute)
	var checking sync.WaitGroup
	defer checking.Wait()
	defer stop()
	checking.Go(func() { viewer.Follow(ctx, at("https://"+secure, "checker")+"index.m3u8") })

	page := b.Open(t, "hlsjs", map[string]string{"url": at(server.url, "") + "index.m3u8"})
	awaitHLS(t, page, "s.frames >= 120 && s.audioBytes > 0")
	// hls.js loads parts only near the live edge (shouldLoadParts), and does not return there by itself after a slow start.
	var parts int
	page.Evaluate(t, "hls.media.currentTime = hls.liveSyncPosition, window.parts", &parts)
	awaitHLS(t, page, fmt.Sprintf("s.parts > %d", parts+4))
	decodeHLS(t, at(server.url, "")+"index.m3u8", 85, "-t", "3")
	testproc.Terminate(t, publisher)
	awaitHLS(t, page, "s.ended")
	if checking.Wait(); len(viewer.Renditions) != 2 || !viewer.Renditions[1].Playlist.Ended || viewer.Renditions[1].Gaps() > 0 {
		t.Fatalf("the checker has seen %+v", viewer.Renditions)
	}
	recording := &hlscheck.Viewer{T: t, Get: getWith(http.DefaultClient)}
	if recording.Follow(t.Context(), at(server.url, "")+".rewind/index.m3u8"); !t.Failed() {
		decodeHLS(t, at(server.url, "")+".rewind/index.m3u8", max(viewer.Renditions[1].Samples, recording.Renditions[1].Samples))
	}

	testproc.Terminate(t, server.Process)
	lines, err := os.ReadFile(log)
	if err != nil {
		t.Fatal(err)
	}
	var billed uint64
	for line := range strings.Lines(string(lines)) {
		var record sessionlog.Record
		if json.Unmarshal([]byte(line), &record) == nil && record.TokenID == "checker" && record.Scope == "tn_x" {
			billed += record.SentBytes
		}
	}
	if billed != read.Load() {
		t.Errorf("%d bytes are billed, and %d were read", billed, read.Load())
	}
}
