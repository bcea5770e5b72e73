//go:build interop

package interop

import (
	"bytes"
	"encoding/json"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/internal/test/testbrowser"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestTokens signs with @moq/token and verifies with our tool, and the other way round, with keys
// that @moq/token makes.
func TestTokens(t *testing.T) {
	t.Parallel()
	testbrowser.NeedModules(t, testbrowser.PeersDir)
	for _, algorithm := range []string{"HS256", "ES256", "EdDSA"} {
		t.Run(algorithm, func(t *testing.T) {
			t.Parallel()
			key := filepath.Join(t.TempDir(), "key.jwk")
			theirs := func(in []byte, args ...string) []byte {
				program := testtool.Root(testbrowser.PeersDir, "node_modules", "@moq", "token", "cli.js")
				return tokenTool(t, in, "node", append([]string{program}, args...)...)
			}
			ours := func(in []byte, args ...string) []byte {
				return tokenTool(t, in, testproc.Program(t, "moqmesh"), append([]string{"token"}, args...)...)
			}
			theirs(nil, "generate", "--key", key, "--algorithm", algorithm)
			token := theirs(nil, "sign", "--key", key, "--root", "demo", "--publish", "cam", "--subscribe", "")
			expectClaims(t, ours(token, "verify", "--key", key), `{"root":"demo","publish":["cam/**"],"subscribe":["**"]}`)
			token = ours(nil, "sign", "--key", key, "--root", "demo", "--publish", "cam/**", "--subscribe", "**", "--expires", "4102444800")
			expectClaims(t, theirs(token, "verify", "--key", key, "--root", "demo"), `{"root":"demo","put":["cam"],"get":[""],"exp":4102444800}`)
		})
	}
}

func tokenTool(t *testing.T, in []byte, program string, args ...string) []byte {
	t.Helper()
	cmd := exec.Command(program, args...)
	cmd.Stdin = bytes.NewReader(in)
	return testproc.Run(t, "token", cmd)
}

func expectClaims(t *testing.T, got []byte, want string) {
	t.Helper()
	var is, should map[string]any
	if err := json.Unmarshal(got, &is); err != nil {
		t.Fatalf("claims %q: %v", got, err)
	}
	if err := json.Unmarshal([]byte(want), &should); err != nil {
		t.Fatal(err)
	}
	delete(is, "iat") // when it was signed
	if diff := cmp.Diff(should, is); diff != "" {
		t.Errorf("claims (-want +got):\n%s", diff)
	}
}
