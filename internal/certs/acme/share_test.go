package acme

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testacme"
	"github.com/moqmesh/moqmesh/internal/test/testpostgres"
	"github.com/moqmesh/moqmesh/internal/up/shared"
)

// Two hosts with folders of their own have one certificate and one account, and either answers when the other is checked.
func TestSharedStore(t *testing.T) {
	t.Parallel()
	const name = "live.example"
	a, postgres := testacme.New(t), testpostgres.Start(t)
	store, err := shared.Open(postgres.Database())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = store.Close() })
	sharing := func(id, folder string, names ...string) *host {
		h := newHost(t, a, folder, names...)
		h.Share(shared.ACME{Store: store, Server: id})
		return h
	}
	folders := []string{t.TempDir(), t.TempDir()}
	checked, ordering := sharing("a", folders[0], name), sharing("b", folders[1], name)
	if err := os.WriteFile(filepath.Join(folders[0], name+".challenge"), []byte("left.by-a-crash"), 0o600); err != nil {
		t.Fatal(err)
	}
	checked.start(t, a) // the authority connects to this one
	ordering.run(t)
	first := ordering.shown(t, a, name)
	checked.run(t)
	if checked.shown(t, a, name) != first || strings.Contains(checked.log.String(), "certificate obtained") {
		t.Error("each has a certificate of its own")
	}

	checked.Use([]string{name, "a.example"})
	checked.shown(t, a, "a.example")
	if golden.Read(t, folders[0]+"/account.key") != golden.Read(t, folders[1]+"/account.key") {
		t.Error("each has an account of its own")
	}

	checked.stop()
	postgres.Kill()
	again := sharing("a", folders[0], name, "new.example")
	again.run(t)
	if again.shown(t, a, name) != first {
		t.Error("the certificate has changed while the store was down")
	}
	eventually(t, "the log says why there is no order", func() bool { return strings.Contains(again.log.String(), "PostgreSQL") })
}
