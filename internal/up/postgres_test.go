package up

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/up/plan"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

func TestOnlyPostgresReplacesTheStore(t *testing.T) {
	const database = "postgres://moqmesh:hunter2@db.example/moqmesh"
	files := state.Folder(t.TempDir())
	check(t, files.Write("url", "\ufeff"+database+"\r"))
	check(t, files.Write("path", "/srv/hunter2.db"))
	inFile := func(name string) string { return "store_file = '" + filepath.Join(string(files), name) + "'" }
	for setting, want := range map[string]string{
		"store = '" + database + "'":            "",
		"store = 'host=db.example dbname=live'": "",
		inFile("url"):                           "",
		"store = '/srv/hunter2.db'":             "up.toml:2:1: control.store: want a postgres:// URL",
		"store = 'mysql://u:hunter2@db/live'":   "up.toml:2:1: control.store: want a postgres:// URL",
		inFile("path"):                          "up.toml:2:1: control.store_file: want a postgres:// URL",
		inFile("missing"):                       "up.toml:2:1: control.store_file: ",
	} {
		folder := state.Folder(t.TempDir())
		check(t, folder.Write(state.SettingsFile, "[control]\n"+setting))
		_, p, err := load(Options{Folder: folder})
		if want != "" {
			if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
				t.Errorf("%s: %v, want %q without the value", setting, err, want)
			}
			continue
		}
		check(t, err)
		if store := p.layers()[plan.ControlPart].Merged().Get("store"); store == folder.Path(state.Store) {
			t.Errorf("%s: the API gets the store %v", setting, store)
		}
	}
}
