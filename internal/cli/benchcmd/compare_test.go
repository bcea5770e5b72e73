package benchcmd

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/bench"
	"github.com/moqmesh/moqmesh/internal/cli"
)

// TestFormerBuild: another build of our relay is one of those that are compared.
func TestFormerBuild(t *testing.T) {
	former := filepath.Join(t.TempDir(), "relay")
	if err := os.WriteFile(former, nil, 0o700); err != nil {
		t.Fatal(err)
	}
	var cfg bench.CompareConfig
	err := findPrograms(t.Context(), cli.NewFlags("", "", ""), &cfg, programs{peers: t.TempDir(), former: former}, []string{"moqmesh-relay-former"}, true, cli.Streams{Err: io.Discard})
	if err != nil || len(cfg.Relays) != 1 || cfg.Relays[0].Program != former {
		t.Errorf("relays %+v, %v; want %s alone", cfg.Relays, err, former)
	}
}

// TestRelaysThatAreNotThere: the messages say which names there are, and where the programs are looked for.
func TestRelaysThatAreNotThere(t *testing.T) {
	var said strings.Builder
	find := func(name string) error {
		_, err := findRelays(cli.NewFlags("", "", ""), t.TempDir(), "", []string{name}, cli.Streams{Err: &said})
		return err
	}
	if err := find("nope"); err == nil || !strings.Contains(err.Error(), "moq-relay, moq-relay-0.14.12") {
		t.Errorf("an unknown name: %v, want the known ones", err)
	}
	if err := find("moqmesh-relay"); err == nil || strings.Contains(said.String(), "--peers") {
		t.Errorf("our own is missing: %v and %q, want an error and no word of other relays", err, &said)
	}
	if err := find("moq-relay"); err == nil || !strings.Contains(said.String(), "--peers") {
		t.Errorf("a missing program: %v and %q, want an error and the flag", err, &said)
	}
}
