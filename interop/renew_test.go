//go:build interop

package interop

import (
	"encoding/base64"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/synthetic"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// TestAiomoqtRenews: a viewer outlasts its first token by presenting new ones in REQUEST_UPDATE.
func TestAiomoqtRenews(t *testing.T) {
	t.Parallel()
	secret, key := strings.Repeat("secret", 6), filepath.Join(t.TempDir(), "key.jwk")
	jwk := fmt.Sprintf(`{"kty":"oct","alg":"HS256","k":%q}`, base64.RawURLEncoding.EncodeToString([]byte(secret)))
	if err := os.WriteFile(key, []byte(jwk), 0o600); err != nil {
		t.Fatal(err)
	}
	r := testrelay.Start(t, testrelay.Config{Key: key})
	signed := testproc.Run(t, "token", exec.Command(testproc.Program(t, "moqmesh"), "token", "sign", "--key", key, "--publish", "cam", "--subscribe", "cam"))
	jwt := strings.TrimSpace(string(signed))
	testproc.Start(t, "publisher", r.Ours(t, "publish", "--synthetic", "--name", "cam", "--jwt", jwt))
	testproc.Run(t, "first frame", r.Ours(t, "subscribe", "--name", "cam", "--count", "1", "--json", "--jwt", jwt))
	run, wait := testproc.SideBySide(t, 3)
	defer wait()
	for _, draft := range []string{"16", "18", "22"} {
		run(draft, func(t *testing.T) {
			testproc.Run(t, "viewer", python(t, "renew_aiomoqt.py", r.URL("moqt"), "cam", synthetic.Track, draft, secret))
		})
	}
}
