//go:build interop

package interop

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// TestAuthServe has `moq auth serve` decide about the sessions of our relay: it verifies their tokens, prolongs their
// leases and counts them. They end with their leases when it is gone.
func TestAuthServe(t *testing.T) {
	t.Parallel()
	moq := testproc.Peer(t, "moq")
	dir, err := os.MkdirTemp("", "moq") // a socket's path has to be short
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	key, socket := filepath.Join(dir, "key.jwk"), filepath.Join(dir, "auth.sock")
	testproc.Run(t, "generate", exec.Command(moq, "auth", "generate", "--out", key))
	token := strings.TrimSpace(string(testproc.Run(t, "sign", exec.Command(moq, "auth", "sign", "--key", key, "--subscribe", "stage/**"))))
	const lease = 3 * time.Second
	server := testproc.Start(t, "auth server", exec.Command(moq, "auth", "serve", "--listen", "unix:"+socket, "--key", key,
		"--public-publish", "stage/**", "--expires", lease.String(), "--revalidate", "1s", "--limit-token", "1"))
	ours := testrelay.Kinds["ours"]
	ours.Config = func(c testrelay.Config) string {
		return strings.Replace(testrelay.NewerConfig(c), `public = "**"`, fmt.Sprintf("url = %q", "unix://"+socket), 1)
	}
	testproc.Eventually(t, "the auth server listens", func() error { _, err := os.Stat(socket); return err })
	r := testrelay.StartKind(t, ours, testrelay.Config{})

	lines, stage := io.Pipe()
	defer stage.Close()
	pub := r.Ours(t, "publish", "--name", "stage/clock", "--verbose")
	pub.Stdin = lines
	publisher := testproc.Start(t, "publisher", pub)
	view := func(query string) *testproc.Process {
		cmd := exec.Command(testproc.Program(t, "moqmesh"), "subscribe", r.URL("moqt")+query, "--tls-fingerprint", r.Fingerprint, "--name", "stage/clock", "--verbose")
		return testproc.Start(t, "viewer", cmd)
	}
	refused := func(who string, viewer *testproc.Process) {
		t.Helper()
		if err := viewer.Wait(testproc.Timeout); err == nil || viewer.Running() || !bytes.Contains(viewer.Tail(), []byte("unauthorized")) {
			t.Errorf("%s: %v, want a refusal", who, err)
		}
	}
	refused("a viewer without a token", view(""))
	viewer := view("?jwt=" + token)
	seen := func(line string) func() error {
		return func() error {
			fmt.Fprintln(stage, line)
			if !bytes.Contains(viewer.Tail(), []byte(line)) {
				return testproc.ErrNotYet
			}
			return nil
		}
	}
	testproc.Eventually(t, "the viewer has the first line", seen("one"))
	refused("a second viewer with the same token", view("?jwt="+token))
	for began := time.Now(); time.Since(began) < lease; { // the first one has ended by then
		fmt.Fprintln(stage, "between")
		time.Sleep(100 * time.Millisecond)
	}
	testproc.Eventually(t, "the viewer is still there", seen("two"))
	viewer.Stop()
	viewer = view("?jwt=" + token)
	testproc.Eventually(t, "the next one has its place", seen("three"))
	server.Stop()
	testproc.Eventually(t, "the sessions end with their leases", func() error {
		if !bytes.Contains(viewer.Tail(), []byte("upstream")) || !bytes.Contains(publisher.Tail(), []byte("upstream")) {
			return testproc.ErrNotYet
		}
		return nil
	})
}
