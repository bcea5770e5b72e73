package store

import (
	"errors"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func testAccounts(t *testing.T, s *Store) {
	a := Account{Scope: "tn_a", Name: "A", SecretHash: "h", Created: noon}
	must(t, s.AddAccount(t.Context(), a))
	must(t, s.AddAccount(t.Context(), Account{Scope: "tn_b", SecretHash: "i", Created: noon}))
	if err := s.AddAccount(t.Context(), a); !errors.Is(err, ErrExists) {
		t.Errorf("a scope is taken twice: %v", err)
	}
	if got, err := s.Account(t.Context(), "tn_a"); err != nil || got != a {
		t.Errorf("Account = %+v, %v, want %+v", got, err, a)
	}
	if got, err := s.Accounts(t.Context(), "tn_a", 10); err != nil || len(got) != 1 || got[0].Scope != "tn_b" {
		t.Errorf("Accounts after tn_a = %+v, %v", got, err)
	}
	must(t, s.RemoveAccount(t.Context(), noon, "tn_a"))
	if err := s.RemoveAccount(t.Context(), noon, "tn_a"); !errors.Is(err, ErrNotFound) {
		t.Errorf("an account is removed twice: %v", err)
	}
	if _, err := s.Account(t.Context(), "tn_a"); !errors.Is(err, ErrNotFound) {
		t.Errorf("a removed account is there: %v", err)
	}
}

func testStreams(t *testing.T, s *Store) {
	v := addStream(t, s, ptr(int64(3)), ptr(90*time.Second))
	if got, err := s.Stream(t.Context(), v.ID); err != nil || !cmp.Equal(got, v) {
		t.Errorf("Stream = %v, %s", err, cmp.Diff(v, got))
	}
	again := v
	again.ID = "st_b"
	if err := s.AddStream(t.Context(), again); !errors.Is(err, ErrExists) {
		t.Errorf("a namespace is taken twice: %v", err)
	}
	if _, err := s.UpdateStream(t.Context(), "tn_b", v.ID, func(*Stream) {}); !errors.Is(err, ErrNotFound) {
		t.Errorf("a stream of another account is changed: %v", err)
	}
	want := v
	want.Seats, want.Turn, want.Public = nil, nil, false
	got, err := s.UpdateStream(t.Context(), "tn_a", v.ID, func(v *Stream) { v.Seats, v.Turn, v.Public = nil, nil, false })
	if err != nil || !cmp.Equal(got, want) {
		t.Errorf("UpdateStream = %v, %s", err, cmp.Diff(want, got))
	}
	if all, err := s.Streams(t.Context(), "tn_a", "", 10); err != nil || !cmp.Equal(all, []Stream{want}) {
		t.Errorf("Streams = %v, %s", err, cmp.Diff([]Stream{want}, all))
	}
	if err := s.RemoveStream(t.Context(), noon, "tn_b", v.ID); !errors.Is(err, ErrNotFound) {
		t.Errorf("a stream of another account is removed: %v", err)
	}
	must(t, s.RemoveStream(t.Context(), noon, "tn_a", v.ID))
}

func testRemovalCloses(t *testing.T, s *Store) {
	addStream(t, s, nil, nil)
	_, err := s.Seat(t.Context(), viewer("j1", "u1", noon), "")
	must(t, err)
	must(t, s.AddToken(t.Context(), Token{ID: "p1", Scope: "tn_a", Stream: "st_a", Publisher: true, Issued: noon, Expires: noon.Add(time.Hour)}))
	must(t, s.RemoveAccount(t.Context(), noon, "tn_a"))
	if got := closedIDs(t, s); !cmp.Equal(got, []string{"j1", "p1"}) {
		t.Errorf("closed with the account: %v", got)
	}
}

func testSigningKeys(t *testing.T, s *Store) {
	add := func(id string, at time.Time) bool {
		t.Helper()
		added, err := s.AddSigningKey(t.Context(), SigningKey{ID: id, JWK: "{}", Created: at}, 24*time.Hour, 48*time.Hour)
		must(t, err)
		return added
	}
	if !add("a", noon) {
		t.Error("the first key is not added")
	}
	before, err := s.Revisions(t.Context())
	must(t, err)
	if add("b", noon.Add(time.Hour)) {
		t.Error("a key is added beside one that is an hour old")
	}
	if after, err := s.Revisions(t.Context()); err != nil || after != before {
		t.Errorf("agents are told of a key that was not added: %+v, %v", after, err)
	}
	if !add("c", noon.Add(25*time.Hour)) || !add("d", noon.Add(73*time.Hour)) {
		t.Error("a key is added when none is younger than a day, and only then")
	}
	v, err := s.Shared(t.Context())
	must(t, err)
	if len(v.Keys) != 2 || v.Keys[0].ID != "c" || v.Keys[1].ID != "d" || v.Keys[1].Created != noon.Add(73*time.Hour) {
		t.Errorf("keys = %+v, want c and d: c followed a two days ago", v.Keys)
	}
}

// testRevisions: each change raises the revision of what it touches, and no other.
func testRevisions(t *testing.T, s *Store) {
	last, err := s.Revisions(t.Context())
	must(t, err)
	step := func(what string, scope, routes, cordons bool, err error) {
		t.Helper()
		must(t, err)
		now, err := s.Revisions(t.Context())
		must(t, err)
		if (now.Scope > last.Scope) != scope || (now.Routes > last.Routes) != routes || (now.Cordons > last.Cordons) != cordons {
			t.Errorf("%s: revisions %+v became %+v", what, last, now)
		}
		last = now
	}
	step("account", true, false, false, s.AddAccount(t.Context(), Account{Scope: "tn_a", Created: noon}))
	step("stream", false, true, false, s.AddStream(t.Context(), Stream{ID: "st_a", Scope: "tn_a", Namespace: "x", Created: noon}))
	_, err = s.Seat(t.Context(), viewer("j", "u", noon), "")
	step("seat", false, false, false, err)
	step("kick", true, false, false, s.Kick(t.Context(), noon, "", "j"))
	step("cordon", false, false, true, s.Cordon(t.Context(), noon, "n", true))
	step("the clock went back", false, false, true, s.Cordon(t.Context(), noon.Add(-time.Hour), "n", false))
}

func testCordons(t *testing.T, s *Store) {
	for _, on := range []bool{true, true, false} {
		must(t, s.Cordon(t.Context(), noon, "east-edge1", on))
		v, err := s.Shared(t.Context())
		must(t, err)
		if (len(v.Cordons) == 1) != on {
			t.Errorf("after cordon %v: %v", on, v.Cordons)
		}
	}
}

// testGoneMeanwhile: what belongs to something that was removed is not kept.
func testGoneMeanwhile(t *testing.T, s *Store) {
	if err := s.AddStream(t.Context(), Stream{ID: "st_a", Scope: "tn_a", Namespace: "x", Created: noon}); !errors.Is(err, ErrNotFound) {
		t.Errorf("a stream of no account: %v", err)
	}
	if err := s.AddToken(t.Context(), Token{ID: "p", Stream: "st_a", Publisher: true, Issued: noon, Expires: noon.Add(time.Hour)}); !errors.Is(err, ErrNotFound) {
		t.Errorf("a token for no stream: %v", err)
	}
}
