package store

import (
	"errors"
	"testing"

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
