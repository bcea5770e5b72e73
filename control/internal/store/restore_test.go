package store

import (
	"bytes"
	"encoding/json"
	"errors"
	"path/filepath"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// runAPIOn writes what an API does that starts on a store while its fleet is running.
func runAPIOn(t *testing.T, s *Store, key string) {
	t.Helper()
	_, err := s.Identity(t.Context())
	must(t, err)
	_, err = s.AddSigningKey(t.Context(), SigningKey{ID: key, JWK: `{"d":"x"}`, Created: noon}, time.Hour, time.Hour)
	must(t, err)
	must(t, s.AddAlert(t.Context(), "1", noon, json.RawMessage(`{"type":"store.down"}`)))
	_, err = s.AddUsage(t.Context(), []Usage{{ID: "a", Node: "n", Scope: "tn_a", Ended: noon, Kind: "viewer", SentBytes: 5}})
	must(t, err)
	run := apitypes.ReportedRun{Started: noon}
	run.ID, run.Broadcast, run.Run = "rc_1", "tn_a/live", "1"
	_, err = s.Inventory().Report(t.Context(), noon, "archive", apitypes.ArchiveReport{Epoch: "e", Now: noon, Runs: []apitypes.ReportedRun{run}})
	must(t, err)
}

// testRestoreAfterAStart gets a function that returns a new store.
func testRestoreAfterAStart(t *testing.T, newStore func() *Store) {
	lost := newStore()
	addStream(t, lost, nil, nil)
	runAPIOn(t, lost, "lost")
	var backup bytes.Buffer
	must(t, lost.Backup(t.Context(), noon, &backup))

	for name, c := range map[string]struct {
		use  func(*Store)
		want error
		key  string
	}{
		"nothing of its users'": {func(*Store) {}, nil, "lost"},
		"an account":            {func(s *Store) { addStream(t, s, nil, nil) }, ErrNotEmpty, "new"},
		"a joined relay":        {func(s *Store) { addMember(t, s, "edge", noon) }, ErrNotEmpty, "new"},
	} {
		s := newStore()
		c.use(s)
		runAPIOn(t, s, "new")
		if err := s.Restore(t.Context(), noon, bytes.NewReader(backup.Bytes()[:backup.Len()-4])); err == nil {
			t.Errorf("a store with %s takes a backup that is cut short", name)
		}
		err := s.Restore(t.Context(), noon, bytes.NewReader(backup.Bytes()))
		if !errors.Is(err, c.want) {
			t.Errorf("a store with %s: %v, want %v", name, err, c.want)
		}
		got, err := s.Shared(t.Context())
		if err != nil || len(got.Keys) != 1 || got.Keys[0].ID != c.key {
			t.Errorf("a store with %s has the keys %v, want %s: %v", name, got.Keys, c.key, err)
		}
	}
}

func TestRestoreAfterAStart(t *testing.T) {
	testRestoreAfterAStart(t, func() *Store { return open(t, filepath.Join(t.TempDir(), "db")) })
}
