package shared

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testpostgres"
)

func TestChangesResumeAfterAStandby(t *testing.T) {
	primary := testpostgres.Start(t)
	database, address := primary.Database(), primary.Balancer()
	open := func() *Store {
		s, err := Open(address.URL(database))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = s.Close() })
		return s
	}
	if err := open().Put(t.Context(), "table", []byte("exists")); err != nil {
		t.Fatal(err)
	}
	address.LeadTo(primary.Standby())
	s := open()
	if err := s.Put(t.Context(), "name", []byte("x")); err == nil {
		t.Fatal("a standby has taken a change")
	}
	address.LeadTo(primary)
	if err := s.Put(t.Context(), "name", []byte("x")); err != nil {
		t.Error(err)
	}
}
