package testmedia

import (
	"context"
	"crypto/tls"
	"io"
	"net/http"
	"os/exec"
	"regexp"
	"strconv"
	"sync"
	"testing"

	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/transport"
)

// Transcoder is a running moqmesh-transcode.
type Transcoder struct {
	*testproc.Process
	internal string
}

// StartTranscoder starts a worker for all broadcasts, at a relay that has 127.0.0.1 among its insiders, and waits until it is connected.
func StartTranscoder(t *testing.T, r *testrelay.Relay, options ...string) Transcoder {
	t.Helper()
	w := Transcoder{internal: testproc.FreeAddr(t)}
	w.Process = testproc.Start(t, "transcoder", exec.Command(testproc.Program(t, "moqmesh-transcode"), append([]string{
		"--connect", r.URL("moqt"), "--connect-tls-fingerprint", r.Fingerprint, "--internal-listen", w.internal,
		"--ffmpeg", testproc.Tool(t, "ffmpeg"), "--transcode", "**",
	}, options...)...))
	testproc.Eventually(t, "the transcoder's relay", func() error {
		if w.Figure("relays") != 1 {
			return testproc.ErrNotYet
		}
		return nil
	})
	return w
}

// Figure returns the series moqmesh_transcode_NAME, or -1.
func (w Transcoder) Figure(name string) int {
	response, err := http.Get("http://" + w.internal + "/metrics")
	if err != nil {
		return -1
	}
	defer func() { _ = response.Body.Close() }()
	text, _ := io.ReadAll(response.Body)
	found := regexp.MustCompile(`\nmoqmesh_transcode_` + name + ` (\d+)\n`).FindSubmatch(text)
	if found == nil {
		return -1
	}
	n, _ := strconv.Atoi(string(found[1]))
	return n
}

// FollowVideo reads the first video track of a broadcast, through the changes of its catalog, until stop is called.
func FollowVideo(t *testing.T, r *testrelay.Relay, name string, take func(track string, f client.Frame)) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var reading sync.WaitGroup
	read := func(ctx context.Context, track string, take func(client.Frame)) {
		for f, err := range client.Subscribe(ctx, r.URL("moqt"), name, track, &client.Options{TLS: transport.Pinned(new(tls.Config), r.Fingerprint)}) {
			if err == nil {
				take(f)
			}
		}
	}
	reading.Go(func() {
		current, leave := "", func() {}
		for ctx.Err() == nil {
			read(ctx, catalog.HangTrack, func(f client.Frame) {
				all := catalog.Documents{Hang: f.Payload}.Renditions()
				if len(all) == 0 || all[0].Name == current {
					return
				}
				leave()
				ctx, cancel := context.WithCancel(ctx)
				current, leave = all[0].Name, cancel
				reading.Go(func() { read(ctx, all[0].Name, func(f client.Frame) { take(all[0].Name, f) }) })
			})
		}
	})
	stop = func() { cancel(); reading.Wait() }
	t.Cleanup(stop)
	return stop
}
