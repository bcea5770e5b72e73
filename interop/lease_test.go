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
)

// TestAuthServe has `moq auth serve` decide about the sessions of our relay: it verifies their tokens, prolongs their
// leases and counts them. They end with their leases when it is gone.
func TestAuthServe(t *testing.T) {
	t.Parallel()
	moq := peer(t, "moq")
	dir, err := os.MkdirTemp("", "moq") // a socket's path has to be short
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	key, socket := filepath.Join(dir, "key.jwk"), filepath.Join(dir, "auth.sock")
	run(t, "generate", exec.Command(moq, "auth", "generate", "--out", key))
	token := strings.TrimSpace(string(run(t, "sign", exec.Command(moq, "auth", "sign", "--key", key, "--subscribe", "stage/**"))))
	const lease = 3 * time.Second
	server := start(t, "auth server", exec.Command(moq, "auth", "serve", "--listen", "unix:"+socket, "--key", key,
		"--public-publish", "stage/**", "--expires", lease.String(), "--revalidate", "1s", "--limit-token", "1"))
	ours := kinds["ours"]
	ours.config = func(c relayConfig) string {
		return strings.Replace(ourConfig(c), `public = "**"`, fmt.Sprintf("url = %q", "unix://"+socket), 1)
	}
	eventually(t, "the auth server listens", func() error { _, err := os.Stat(socket); return err })
	r := startKind(t, ours, relayConfig{})

	lines, stage := io.Pipe()
	defer stage.Close()
	pub := r.ours(t, "publish", "--name", "stage/clock", "--verbose")
	pub.Stdin = lines
	publisher := start(t, "publisher", pub)
	view := func(query string) *process {
		cmd := exec.Command(ourProgram(t, "moqmesh"), "subscribe", r.url("moqt")+query, "--tls-fingerprint", r.fingerprint, "--name", "stage/clock", "--verbose")
		return start(t, "viewer", cmd)
	}
	refused := func(who string, viewer *process) {
		t.Helper()
		if err := viewer.wait(timeout); err == nil || viewer.running() || !bytes.Contains(viewer.tail(), []byte("unauthorized")) {
			t.Errorf("%s: %v, want a refusal", who, err)
		}
	}
	refused("a viewer without a token", view(""))
	viewer := view("?jwt=" + token)
	seen := func(line string) func() error {
		return func() error {
			fmt.Fprintln(stage, line)
			if !bytes.Contains(viewer.tail(), []byte(line)) {
				return errNotYet
			}
			return nil
		}
	}
	eventually(t, "the viewer has the first line", seen("one"))
	refused("a second viewer with the same token", view("?jwt="+token))
	for began := time.Now(); time.Since(began) < lease; { // the first one has ended by then
		fmt.Fprintln(stage, "between")
		time.Sleep(100 * time.Millisecond)
	}
	eventually(t, "the viewer is still there", seen("two"))
	viewer.stop()
	viewer = view("?jwt=" + token)
	eventually(t, "the next one has its place", seen("three"))
	server.stop()
	eventually(t, "the sessions end with their leases", func() error {
		if !bytes.Contains(viewer.tail(), []byte("upstream")) || !bytes.Contains(publisher.tail(), []byte("upstream")) {
			return errNotYet
		}
		return nil
	})
}
