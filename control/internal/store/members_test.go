package store

import (
	"errors"
	"testing"
	"time"
)

func joinAs(t *testing.T, s *Store, ticket, id string, at time.Time) error {
	_, err := s.Members().Join(t.Context(), ticket, Member{SecretHash: ticket + id, URL: id, PublicKey: "{}", Joined: at},
		func(string, []Member) (string, error) { return id, nil })
	return err
}

func addMember(t *testing.T, s *Store, id string, at time.Time) {
	t.Helper()
	must(t, s.Members().Invite(t.Context(), noon, at.String(), "west", noon.Add(time.Hour)))
	must(t, joinAs(t, s, at.String(), id, at))
}

func testMembers(t *testing.T, s *Store) {
	addMember(t, s, "b", noon)
	addMember(t, s, "a", noon.Add(-time.Minute)) // at an instance whose clock is behind
	must(t, s.Members().Invite(t.Context(), noon, "expired", "west", noon))
	for _, ticket := range []string{noon.String(), "expired", "unknown"} {
		if err := joinAs(t, s, ticket, "c", noon); !errors.Is(err, ErrTicket) {
			t.Errorf("the ticket %q: %v", ticket, err)
		}
	}
	must(t, s.Members().SetCertificate(t.Context(), noon, noon.String()+"b", "CN=b"))
	must(t, s.Cordon(t.Context(), noon, "b", true))
	must(t, s.Members().Remove(t.Context(), noon, "b"))
	addMember(t, s, "b", noon.Add(time.Minute))
	v, err := s.Shared(t.Context())
	must(t, err)
	if m := v.Members; len(m) != 3 || !m[0].Removed || m[0].Certificate != "CN=b" || m[1].ID != "a" || m[2].Removed || len(v.Cordons) > 0 {
		t.Errorf("members %+v, cordons %v", m, v.Cordons)
	}
}
