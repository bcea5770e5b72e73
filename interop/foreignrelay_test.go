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
)

// TestForeignRelay publishes and watches with our client at the relay of another maker, which
// speaks nothing but draft 18, over QUIC and WebTransport.
func TestForeignRelay(t *testing.T) {
	t.Parallel()
	r := startForeign(t, "moq-relay-ietf", 18, func(addr, cert, key string) []string {
		return []string{"--bind", addr, "--tls-cert", cert, "--tls-key", key}
	})
	for _, scheme := range []string{"moqt", "https"} {
		r.scheme = scheme
		name := unique("abroad")
		publish(t, r, name)
		eventually(t, name+" announced over "+scheme, func() error {
			out, err := r.ours(t, "announced", "--once").Output()
			if err == nil && !strings.Contains(string(out), name) {
				err = fmt.Errorf("%w: %q", errNotYet, out)
			}
			return err
		})
		v := watch(t, r, name)
		v.await(t, 3*streamRate)
	}
}

// startForeign starts a server of another maker to speak one draft with. It has no page that
// says when it serves.
func startForeign(t *testing.T, program string, draft int, args func(addr, cert, key string) []string) *relay {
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
	r := &relay{addr: freeAddr(t), fingerprint: certs.Fingerprint(block.Bytes), only: drafts(draft, draft)}
	r.process = start(t, "server", exec.Command(peer(t, program), args(r.addr, certFile, keyFile)...))
	return r
}
