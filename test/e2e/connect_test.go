//go:build e2e

package e2e

import (
	"os/exec"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// TestNoNamedProtocol watches in a browser whose WebTransport cannot agree on a protocol, at a relay
// with a certificate that only its hash vouches for.
func TestNoNamedProtocol(t *testing.T) {
	t.Parallel()
	b := testbrowser.Shared(t)
	r := testrelay.Start(t, testrelay.Config{})
	name := testproc.Unique("synthetic")
	testproc.Start(t, "publisher", exec.Command(testproc.Program(t, "moqmesh"), "publish", r.URL("http"), "--name", name, "--synthetic"))
	r.AwaitAnnounced(t, name)
	p := b.Open(t, "connect", map[string]string{"url": r.URL("https"), "hash": r.Fingerprint, "name": name})
	var got struct {
		Kind, Error string
		Bytes       int
	}
	p.Wait(t, "window.result", &got)
	if got.Kind != "WebSocket" || got.Bytes != 1000 {
		t.Errorf("watched %+v, want frames of 1000 bytes over a WebSocket", got)
	}
}
