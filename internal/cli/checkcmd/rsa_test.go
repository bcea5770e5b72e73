package checkcmd

import (
	"os"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/test/testcert"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestCheckWarnsOfRSA: the file of every server is valid with an RSA certificate, and gets one warning for it.
func TestCheckWarnsOfRSA(t *testing.T) {
	testtool.Slow(t)
	t.Chdir(t.TempDir())
	const (
		lists   = "tls.cert = ['a.crt']\ntls.key = ['a.key']\n"
		single  = "tls.cert = 'a.crt'\ntls.key = 'a.key'\n"
		connect = "connect.urls = ['https://127.0.0.1:1/']\n"
	)
	ca := testcert.NewCA(t, "ca")
	for rsa, want := range map[bool]int{false: 0, true: 1} {
		ca.Issue(t, testcert.Request{Names: []string{"live.example.com"}, RSA: rsa}).Write(t, ".", "a")
		for file, doc := range map[string]string{
			"relay.toml":   "auth.public = '**'\n[listen]\n" + lists,
			"up.toml":      "name = 'live.example.com'\n" + single,
			"ingest.toml":  connect + "rtmps = ':1936'\n" + lists,
			"hls.toml":     connect + "auth.public = '**'\ntls.listen = ':8443'\n" + lists,
			"archive.toml": connect + "folder = 'new'\nlisten = ':8891'\nauth.public = '**'\n" + lists,
			"control.toml": "relays = ['https://127.0.0.1:1/']\nstore = 'control.db'\n" + lists,
		} {
			if err := os.WriteFile(file, []byte(doc), 0o600); err != nil {
				t.Fatal(err)
			}
			var out strings.Builder
			status := checkMain(t.Context(), []string{file}, cli.Streams{Out: &out, Err: &out})
			if status != cli.ExitOK || strings.Count(out.String(), "a.crt has an RSA key") != want {
				t.Errorf("%s: status %d, want %d warnings:\n%s", file, status, want, &out)
			}
		}
	}
}
