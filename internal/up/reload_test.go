package up

import (
	"fmt"
	"io"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testcert"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// serverWith returns the machine of a server that has been started with some settings, but without any process.
func serverWith(t *testing.T, settings string) *machine {
	t.Helper()
	o := Options{Folder: state.Folder(t.TempDir()), Notices: io.Discard}
	check(t, o.Folder.Write(state.SettingsFile, settings))
	p, err := openServer(t, o)
	check(t, err)
	m := newMachine(o).with(p)
	check(t, m.openCertificate(t.Context(), p, nil))
	m.latest.Store(p)
	return m
}

func TestReloadRefusesNamesThatTheCertificateLacks(t *testing.T) {
	cert, key := testcert.NewCA(t, "authority").Server(t, "live.example", "a.example").Write(t, t.TempDir(), "server")
	m := serverWith(t, fmt.Sprintf("name = 'live.example'\ntls = { cert = %q, key = %q }", cert, key))
	check(t, m.folder.Write(state.Store, ""))
	for _, flag := range []string{"name", "own-name"} {
		_, _, err := m.nextLayout(t.Context(), map[string]string{flag: "a.example"})
		check(t, err)
		_, _, err = m.nextLayout(t.Context(), map[string]string{flag: "b.example"})
		wantError(t, err, "not b.example")
	}
}

func TestReloadDoesNotBeginAnEmptyStore(t *testing.T) {
	m := serverWith(t, "[control]\nstore = 'postgres://127.0.0.1:1/moqmesh'")
	check(t, m.folder.Write(state.SettingsFile, ""))
	_, _, err := m.nextLayout(t.Context(), nil)
	wantError(t, err, "control.store_file")
}
