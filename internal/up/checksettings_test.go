package up

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/service"
	"github.com/moqmesh/moqmesh/internal/test/testcert"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

func TestCheckGoesByRememberedFlags(t *testing.T) {
	testtool.Slow(t) // the check starts ffmpeg if there is one
	ca, dir, folder := testcert.NewCA(t, "authority"), t.TempDir(), state.Folder(t.TempDir())
	cert, key := ca.Server(t, "live.example").Write(t, dir, "server")
	wantCheck := func(settings string, wantStatus int, want string) {
		t.Helper()
		check(t, folder.Write(state.SettingsFile, settings))
		var out strings.Builder
		status := service.Check(t.Context(), []string{folder.Path(state.SettingsFile)}, &out, &out, Checker())
		if status != wantStatus || strings.Count(out.String(), want) != 1 {
			t.Errorf("%q: status %d, want %d and %q once in:\n%s", settings, status, wantStatus, want, &out)
		}
	}
	check(t, folder.Save(state.Record{Flags: map[string]string{"name": "live.example", "tls-cert": cert, "tls-key": key, "rtmp-port": "1940"}}))
	wantCheck("", 0, "is valid")
	wantCheck(fmt.Sprintf("tls.key = %q", key), 0, "is valid")
	wantCheck("rtmps_port = 1940", 1, "is the same as")

	check(t, os.WriteFile(cert, ca.Server(t, "live.example").CertPEM, 0o600))
	wantCheck("", 1, "does not match")
	ca.Server(t, "other.example").Write(t, dir, "server")
	wantCheck("", 1, "not live.example")
}
