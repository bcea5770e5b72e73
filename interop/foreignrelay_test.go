//go:build interop

package interop

import (
	"encoding/pem"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// TestForeignRelay publishes and watches with our client at the relay of another maker, which
// speaks nothing but draft 18, over QUIC and WebTransport.
func TestForeignRelay(t *testing.T) {
	t.Parallel()
	r := startForeign(t, "moq-relay-ietf", 18, func(addr, cert, key string) []string {
		return []string{"--bind", addr, "--tls-cert", cert, "--tls-key", key}
	})
	for _, scheme := range []string{"moqt", "https"} {
		r.Scheme = scheme
		name := testproc.Unique("abroad")
		testrelay.Publish(t, r, name)
		testproc.Eventually(t, name+" announced over "+scheme, func() error {
			out, err := r.Ours(t, "announced", "--once").Output()
			if err == nil && !strings.Contains(string(out), name) {
				err = fmt.Errorf("%w: %q", testproc.ErrNotYet, out)
			}
			return err
		})
		v := testrelay.Watch(t, r, name)
		v.Await(t, 3*testrelay.StreamRate)
	}
}

// startForeign starts a server of another maker to speak one draft with. It has no page that
// says when it serves.
func startForeign(t *testing.T, program string, draft int, args func(addr, cert, key string) []string) *testrelay.Relay {
	t.Helper()
	cert, key, err := certs.SelfSigned([]string{"localhost"}, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	certFile, keyFile := filepath.Join(dir, "cert.pem"), filepath.Join(dir, "key.pem")
	for file, data := range map[string][]byte{certFile: cert, keyFile: key} {
		if err := os.WriteFile(file, data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	block, _ := pem.Decode(cert)
	r := &testrelay.Relay{Addr: testproc.FreeAddr(t), Fingerprint: certs.Fingerprint(block.Bytes), Only: testrelay.Drafts(draft, draft)}
	r.Process = testproc.Start(t, "server", exec.Command(testproc.Peer(t, program), args(r.Addr, certFile, keyFile)...))
	return r
}
