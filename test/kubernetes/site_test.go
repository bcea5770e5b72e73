//go:build e2e && linux

package kubernetes

import (
	"crypto/rand"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testcert"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// site is a release with the Secrets that docs/tasks/kubernetes.md asks for.
type site struct {
	*runner
	ca     *testcert.CA // stands for the public ones
	caFile string
}

func newSite(t *testing.T, n namespace) *site {
	t.Helper()
	ca, dir := testcert.NewCA(t, "public"), t.TempDir()
	s := &site{runner: newRunner(t, n, ca.PEM()), ca: ca, caFile: ca.Write(t, dir, "public.crt")}
	s.issuePublic(t, "POST")

	testproc.Tool(t, "openssl")
	script := strings.ReplaceAll(examples(t, `(?s)\n(    new\(\).*?)\n\n`)[0], ".media.", "."+n.name+".")
	for _, cmd := range []*exec.Cmd{
		exec.Command("sh", "-ec", script),
		exec.Command(testproc.Program(t, "moqmesh"), "token", "generate", "--algorithm", "ES256", "--out", "private.jwk", "--public", "public.jwk"),
	} {
		cmd.Dir = dir
		testproc.Run(t, "keys", cmd)
	}
	for name, files := range map[string][]string{"internal": {"tls.crt", "tls.key", "ca.crt"}, "tokens": {"public.jwk"}} {
		data := make(map[string][]byte)
		for _, file := range files {
			content, err := os.ReadFile(filepath.Join(dir, file))
			must(t, err)
			data[file] = content
		}
		n.putSecret(t, "POST", name, data)
	}
	n.putSecret(t, "POST", "ingest", map[string][]byte{"MOQMESH_INGEST_LOGGING_FORMAT": []byte("json")})
	return s
}

// issuePublic puts a new public certificate into its Secret.
func (s *site) issuePublic(t *testing.T, method string) *testcert.Cert {
	t.Helper()
	cert := s.ca.Issue(t, testcert.Request{CommonName: rand.Text(), Names: []string{"*.relays.test"}})
	s.putSecret(t, method, "public", map[string][]byte{"tls.crt": cert.CertPEM, "tls.key": cert.KeyPEM})
	return cert
}

// examples returns the first group of each match in docs/tasks/kubernetes.md; there must be one.
func examples(t *testing.T, pattern string) (found []string) {
	t.Helper()
	page, err := os.ReadFile(testtool.Root("docs", "tasks/kubernetes.md"))
	must(t, err)
	for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(string(page), -1) {
		found = append(found, m[1])
	}
	if len(found) == 0 {
		t.Fatalf("docs/tasks/kubernetes.md has nothing like %s", pattern)
	}
	return found
}
