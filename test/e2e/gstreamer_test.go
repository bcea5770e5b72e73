//go:build e2e

package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// encoderBench is an ingest at a relay that has a key.
type encoderBench struct {
	relay            *testrelay.Relay
	ingest           *testproc.Process
	rtmp, srt, token string
}

func startEncoderBench(t *testing.T) encoderBench {
	t.Helper()
	moqmesh, key := testproc.Program(t, "moqmesh"), filepath.Join(t.TempDir(), "key.jwk")
	testproc.Run(t, "generate", exec.Command(moqmesh, "token", "generate", "--out", key))
	token := testproc.Run(t, "sign", exec.Command(moqmesh, "token", "sign", "--key", key, "--publish", "**", "--expires", "1h"))
	withKey := testrelay.Kinds["ours"]
	withKey.Config = func(c testrelay.Config) string {
		return strings.Replace(testrelay.NewerConfig(c), "[auth]\n", fmt.Sprintf("[auth]\nkey = %q\n", key), 1)
	}
	b := encoderBench{relay: testrelay.StartKind(t, withKey, testrelay.Config{}), rtmp: testproc.FreeAddr(t), srt: testproc.FreeAddr(t), token: strings.TrimSpace(string(token))}
	b.ingest = testmedia.StartIngest(t, b.relay, "--rtmp", b.rtmp, "--srt", b.srt)
	return b
}

// record waits until a subscriber has recorded as many packets of each kind, and returns its file.
func (b encoderBench) record(t *testing.T, name string, packets int, kinds ...string) (recorder *testproc.Process, path string) {
	t.Helper()
	b.relay.AwaitAnnounced(t, name)
	recorder, path = testproc.ToFile(t, "recorder", b.relay.Ours(t, "subscribe", "--name", name, "--media"))
	testproc.Eventually(t, "the frames are recorded", func() error {
		got, err := testmedia.Probe(t, path)
		for _, kind := range kinds {
			if err == nil && got.Packets[kind] < packets {
				err = fmt.Errorf("%w: %+v", testproc.ErrNotYet, got)
			}
		}
		return err
	})
	return recorder, path
}

// gstreamer is the manual's command that has a sink.
func (b encoderBench) gstreamer(t *testing.T, sink, name, token string) *exec.Cmd {
	t.Helper()
	launch := testtool.Find(t, "gst-launch-1.0", "apt-get install gstreamer1.0-tools gstreamer1.0-plugins-base gstreamer1.0-plugins-good gstreamer1.0-plugins-bad")
	page, err := os.ReadFile(testtool.Root("docs", "tasks/encoders.md"))
	if err != nil {
		t.Fatal(err)
	}
	fill := strings.NewReplacer("HOST:8890", b.srt, "HOST", b.rtmp, "cam.hang", name, "TOKEN", token, `"`, "")
	for line := range strings.Lines(string(page)) {
		if args, ok := strings.CutPrefix(line, "    gst-launch-1.0 "); ok && strings.Contains(args, sink) {
			cmd := exec.Command(launch, strings.Fields(fill.Replace(args))...)
			cmd.Env = append(os.Environ(), "LC_ALL=C")
			return cmd
		}
	}
	t.Fatalf("the manual has no pipeline with %s", sink)
	return nil
}

// TestGStreamer runs the pipelines of the manual.
func TestGStreamer(t *testing.T) {
	t.Parallel()
	b := startEncoderBench(t)
	for _, sink := range []string{"rtmp2sink", "srtsink"} {
		t.Run(sink, func(t *testing.T) {
			name := sink + ".hang"
			encoder := testproc.Start(t, "gstreamer", b.gstreamer(t, sink, name, b.token))
			recorder, path := b.record(t, name, 30, "video")
			encoder.Signal(syscall.SIGINT)
			encoder.Succeed(t)
			recorder.Succeed(t)
			decoder := exec.CommandContext(t.Context(), testproc.Tool(t, "ffmpeg"), "-v", "error", "-xerror", "-i", path, "-f", "null", "-")
			if out, err := decoder.CombinedOutput(); err != nil {
				t.Errorf("the recording does not decode: %v\n%s", err, out)
			}
		})
	}
	t.Run("srtsink refused", func(t *testing.T) { // first: the ingest logs a reason once a minute for each host
		testproc.Start(t, "gstreamer", b.gstreamer(t, "srtsink", "refused.hang", "wrong"))
		b.ingest.AwaitLog(t, "token-malformed")
	})
	t.Run("rtmp2sink refused", func(t *testing.T) {
		encoder := testproc.Start(t, "gstreamer", b.gstreamer(t, "rtmp2sink", "refused.hang", "wrong"))
		if status := testproc.ExitCode(encoder.Wait(testproc.Timeout)); status != 1 || !strings.Contains(string(encoder.Tail()), "the relay refuses the token") {
			t.Errorf("status %d, want 1 and the reason in:\n%s", status, encoder.Tail())
		}
	})
}
