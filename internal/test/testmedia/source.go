// Package testmedia makes video and audio with ffmpeg, publishes them, and checks what a player or a recording got.
package testmedia

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// LiveSource is a source with pictures and sound that ffmpeg plays in real time: 30 pictures a second, with B-frames.
func LiveSource(t *testing.T, format ...string) *exec.Cmd {
	t.Helper()
	args := []string{"-loglevel", "error", "-re", "-f", "lavfi", "-i", "testsrc2=size=640x360:rate=30", "-f", "lavfi", "-i", "sine=frequency=440:sample_rate=48000",
		"-c:v", "libx264", "-preset", "veryfast", "-g", "60", "-bf", "2", "-pix_fmt", "yuv420p", "-c:a", "aac", "-ac", "2"}
	return exec.Command(testproc.Tool(t, "ffmpeg"), append(append(args, format...), "-")...)
}

// LoopedSource encodes 8 s of film once, and returns commands that repeat them in real time, which takes hardly any CPU time.
func LoopedSource(t *testing.T) func(output ...string) *exec.Cmd {
	t.Helper()
	path := filepath.Join(t.TempDir(), "film.mp4")
	ffmpeg := func(args string, more ...string) *exec.Cmd {
		return exec.Command(testproc.Tool(t, "ffmpeg"), append(strings.Fields("-loglevel error "+args), more...)...)
	}
	testproc.Run(t, "ffmpeg", ffmpeg("-f lavfi -i testsrc2=size=640x360:rate=30 -f lavfi -i sine=sample_rate=48000 -t 8 "+
		"-c:v libx264 -preset ultrafast -crf 30 -g 60 -bf 2 -pix_fmt yuv420p -c:a aac -ac 2", path))
	return func(output ...string) *exec.Cmd {
		return ffmpeg("-re -stream_loop -1 -i", append([]string{path, "-c", "copy"}, output...)...)
	}
}

// Encoder sends a small picture to an ingest, at its own pace, for seconds.
func Encoder(t *testing.T, seconds string, to ...string) *exec.Cmd {
	t.Helper()
	return exec.Command(testproc.Tool(t, "ffmpeg"), append([]string{"-loglevel", "error", "-re", "-f", "lavfi", "-i", "testsrc2=size=320x180:rate=10", "-t", seconds,
		"-c:v", "libx264", "-preset", "ultrafast", "-g", "10", "-pix_fmt", "yuv420p"}, to...)...)
}

// Publish pipes what a command writes into "moqmesh publish --media".
func Publish(t *testing.T, r *testrelay.Relay, name string, source *exec.Cmd) *testproc.Process {
	t.Helper()
	return PipeInto(t, r.Ours(t, "publish", "--name", name, "--media"), source)
}

// PipeInto starts a publisher that reads what source writes.
func PipeInto(t *testing.T, publish, source *exec.Cmd) *testproc.Process {
	t.Helper()
	out, in := testproc.Pipe(t)
	defer out.Close()
	defer in.Close()
	source.Stdout, publish.Stdin = in, out
	p := testproc.Start(t, "publisher", publish)
	testproc.Start(t, "ffmpeg", source)
	return p
}

// StartIngest takes encoders for a relay with these options, which name its listeners.
func StartIngest(t *testing.T, r *testrelay.Relay, options ...string) *testproc.Process {
	t.Helper()
	args := append([]string{"--connect", r.URL("moqt"), "--tls-fingerprint", r.Fingerprint}, options...)
	in := testproc.Start(t, "ingest", exec.Command(testproc.Program(t, "moqmesh-ingest"), args...))
	testproc.Eventually(t, "the ingest listens", func() error {
		if strings.Count(string(in.Tail()), "msg=listening") < strings.Count(strings.Join(options, " "), "127.0.0.1:") {
			return testproc.ErrNotYet
		}
		return nil
	})
	return in
}

// AwaitGone waits until a broadcast is not announced.
func AwaitGone(t *testing.T, r *testrelay.Relay, name string, limit time.Duration) {
	t.Helper()
	testproc.EventuallyWithin(t, limit, name+" ends", func() error {
		if list, err := r.Get("/announced"); err != nil || strings.Contains(list, name) {
			return testproc.ErrNotYet
		}
		return nil
	})
}
