package store

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func testAccountKeys(t *testing.T, s *Store) {
	must(t, s.AddAccount(t.Context(), Account{Scope: "tn_a", SecretHash: "h", Created: noon}))
	must(t, s.AddAccount(t.Context(), Account{Scope: "tn_b", SecretHash: "i", Created: noon}))
	next := AccountKey{ID: "key_a", Scope: "tn_a", Name: "next", SecretHash: "j", Created: noon.Add(time.Hour)}
	must(t, s.AddAccountKey(t.Context(), next))
	if err := s.AddAccountKey(t.Context(), AccountKey{ID: "key_c", Scope: "tn_c", SecretHash: "k"}); !errors.Is(err, ErrNotFound) {
		t.Errorf("a key of no account: %v", err)
	}
	want := []AccountKey{{ID: FirstKey, Scope: "tn_a", SecretHash: "h", Created: noon}, next}
	if got, err := s.AccountKeys(t.Context(), "tn_a"); err != nil || !cmp.Equal(got, want) {
		t.Errorf("AccountKeys = %v, %s", err, cmp.Diff(want, got))
	}
	for key, want := range map[[2]string]string{{"tn_a", "j"}: "key_a", {"tn_a", "h"}: FirstKey, {"tn_b", "j"}: ""} {
		if id, err := s.AccountKeyID(t.Context(), key[0], key[1]); id != want || errors.Is(err, ErrNotFound) != (want == "") {
			t.Errorf("the key %v has the id %q, %v; want %q", key, id, err, want)
		}
	}
	for _, id := range []string{FirstKey, "key_a"} {
		if err := s.RemoveAccountKey(t.Context(), noon, "tn_c", id, false); !errors.Is(err, ErrNotFound) {
			t.Errorf("%s of no account is removed: %v", id, err)
		}
		must(t, s.RemoveAccountKey(t.Context(), noon, "tn_a", id, false))
		if err := s.RemoveAccountKey(t.Context(), noon, "tn_a", id, false); !errors.Is(err, ErrNotFound) {
			t.Errorf("%s is removed twice: %v", id, err)
		}
	}
	if got, err := s.AccountKeys(t.Context(), "tn_a"); err != nil || len(got) != 0 {
		t.Errorf("keys left: %+v, %v", got, err)
	}
}

func testAccountLimits(t *testing.T, s *Store) {
	addStream(t, s, nil, nil)
	before, err := s.Revisions(t.Context())
	must(t, err)
	at := noon.Add(time.Hour)
	want := Account{Scope: "tn_a", Name: "A", SecretHash: "h", Created: noon, Suspended: &at, Limits: Limits{Streams: ptr(int64(2)), Viewers: ptr(int64(3)), MonthBytes: nil}}
	_, err = s.UpdateAccount(t.Context(), at, "tn_a", func(a *Account) { a.Name, a.Suspended, a.Limits = want.Name, want.Suspended, want.Limits })
	must(t, err)
	if got, err := s.Account(t.Context(), "tn_a"); err != nil || !cmp.Equal(got, want) {
		t.Errorf("Account = %v, %s", err, cmp.Diff(want, got))
	}
	v, err := s.Shared(t.Context())
	must(t, err)
	if v.Revisions.Scope <= before.Scope || len(v.Scopes) > 0 || !cmp.Equal(v.Suspended, []string{"tn_a"}) || !cmp.Equal(v.Limited, map[string]Limits{"tn_a": want.Limits}) {
		t.Errorf("shared: %+v", v)
	}
	if _, err := s.UpdateAccount(t.Context(), at, "tn_b", func(*Account) {}); !errors.Is(err, ErrNotFound) {
		t.Errorf("an account that is not there is changed: %v", err)
	}

	var full *LimitError
	for n, want := range []bool{false, true} {
		err := s.AddStream(t.Context(), Stream{ID: fmt.Sprint(n), Scope: "tn_a", Namespace: fmt.Sprint(n), Created: noon})
		if errors.As(err, &full) != want || want && *full != (LimitError{StreamsLimit, 2}) {
			t.Errorf("stream %d beside the first: %v", n+1, err)
		}
	}
	for _, who := range []string{"a", "b"} {
		ask(t, s, viewer(who, who, noon), "")
	}
	if n, err := s.Viewers(t.Context(), noon, "tn_a"); n != 2 || err != nil {
		t.Errorf("%d viewers, %v, want 2", n, err)
	}
	if n, err := s.CountStreams(t.Context(), "tn_a"); n != 2 || err != nil {
		t.Errorf("%d streams, %v, want 2", n, err)
	}
	if streams, viewers, err := s.AccountCounts(t.Context(), noon); streams["tn_a"] != 2 || viewers["tn_a"] != 2 || err != nil {
		t.Errorf("all accounts have the streams %v and the viewers %v, %v", streams, viewers, err)
	}
	for who, want := range map[string]bool{"a": true, "c": false} {
		if seated, err := s.Seated(t.Context(), noon, "st_a", who); seated != want || err != nil {
			t.Errorf("%s has a seat: %v, %v", who, seated, err)
		}
	}
	_, err = s.AddUsage(t.Context(), []Usage{
		{ID: "1", Scope: "tn_a", Kind: "viewer", Ended: noon, SentBytes: 5}, {ID: "2", Scope: "tn_a", Kind: "viewer", Ended: noon.Add(-time.Second), SentBytes: 50},
		{ID: "3", Scope: "tn_a", Kind: "publisher", Ended: noon, SentBytes: 500}, {ID: "4", Scope: "tn_b", Kind: "viewer", Ended: noon, SentBytes: 5000},
	})
	must(t, err)
	if n, err := s.Sent(t.Context(), "tn_a", noon); n != 5 || err != nil {
		t.Errorf("%d bytes sent, %v, want 5", n, err)
	}
}
