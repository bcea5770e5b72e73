package store

import (
	"errors"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testpostgres"
)

// testPools: a pool that lends connections for a transaction is refused by name, one that lends
// them for as long as we want works.
func testPools(t *testing.T, server *testpostgres.Server) {
	at := server.Database()
	for mode, refused := range map[string]bool{"session": false, "transaction": true, "statement": true} {
		s, err := Open(server.Pool(t, mode, at))
		must(t, err)
		defer s.Close()
		err = s.Migrate(t.Context())
		if errors.Is(err, ErrPooled) != refused || err != nil && (!refused || Unreachable(err)) {
			t.Errorf("pool in mode %s: %v", mode, err)
		}
	}
}

// testEncodings: initdb without a locale creates SQL_ASCII databases.
func testEncodings(t *testing.T, server *testpostgres.Server) {
	for encoding, name := range map[string]string{"SQL_ASCII": "Zoë 東京", "LATIN1": "Zoë"} {
		s := open(t, server.Encoded(encoding))
		must(t, s.AddAccount(t.Context(), Account{Scope: "tn_a", Name: name, Created: time.Now()}))
		if a, err := s.Account(t.Context(), "tn_a"); err != nil || a.Name != name {
			t.Errorf("%s: name %q, %v, want %q", encoding, a.Name, err, name)
		}
	}
}
