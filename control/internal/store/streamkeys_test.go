package store

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

func testStreamKeys(t *testing.T, s *Store) {
	addStream(t, s, nil, nil)
	k := StreamKey{ID: "key_a", Stream: "st_a", Name: "camera", SecretHash: "h", Created: noon}
	must(t, s.AddStreamKey(t.Context(), "tn_a", k))
	if err := s.AddStreamKey(t.Context(), "tn_b", StreamKey{ID: "key_b", Stream: "st_a", SecretHash: "i"}); !errors.Is(err, ErrNotFound) {
		t.Errorf("a key for the stream of another account: %v", err)
	}
	if got, err := s.StreamKey(t.Context(), "h"); err != nil || got != k {
		t.Errorf("StreamKey = %+v, %v, want %+v", got, err, k)
	}
	for n := 1; n < MaxStreamKeys; n++ {
		must(t, s.AddStreamKey(t.Context(), "tn_a", StreamKey{ID: fmt.Sprint(n), Stream: "st_a", SecretHash: fmt.Sprint(n), Created: noon.Add(time.Hour)}))
	}
	if err := s.AddStreamKey(t.Context(), "tn_a", StreamKey{ID: "more", Stream: "st_a", SecretHash: "more"}); !errors.Is(err, ErrTooMany) {
		t.Errorf("one key too many: %v", err)
	}
	if all, err := s.StreamKeys(t.Context(), "st_a"); err != nil || len(all) != MaxStreamKeys || all[0] != k {
		t.Errorf("%d keys, the first %+v, %v", len(all), all[0], err)
	}

	token := func(id string, after time.Duration) string {
		t.Helper()
		got, err := s.AddKeyToken(t.Context(), Token{ID: id, Scope: "tn_a", Stream: "st_a", Subject: "key_a", Publisher: true, Issued: noon.Add(after), Expires: noon.Add(after + time.Hour)})
		must(t, err)
		return got.ID
	}
	got := []string{token("p1", 0), token("p2", 59*time.Second), token("p3", time.Minute), token("p4", 30*time.Second)}
	if want := []string{"p1", "p1", "p3", "p1"}; !cmp.Equal(got, want) {
		t.Errorf("tokens %v, want %v", got, want)
	}
	must(t, s.AddToken(t.Context(), Token{ID: "p", Scope: "tn_a", Stream: "st_a", Publisher: true, Issued: noon, Expires: noon.Add(time.Hour)}))
	if err := s.RemoveStreamKey(t.Context(), noon, "tn_b", "st_a", "key_a"); !errors.Is(err, ErrNotFound) {
		t.Errorf("another account removes a key: %v", err)
	}
	must(t, s.RemoveStreamKey(t.Context(), noon, "tn_a", "st_a", "key_a"))
	if got := closedIDs(t, s); !cmp.Equal(got, []string{"p1", "p3"}) {
		t.Errorf("closed with the key: %v", got)
	}
	if _, err := s.AddKeyToken(t.Context(), Token{ID: "late", Stream: "st_a", Subject: "key_a", Publisher: true, Issued: noon, Expires: noon.Add(time.Hour)}); !errors.Is(err, ErrNotFound) {
		t.Errorf("a token for a removed key: %v", err)
	}
	must(t, s.RemoveStream(t.Context(), noon, "tn_a", "st_a"))
	if _, err := s.StreamKey(t.Context(), "1"); !errors.Is(err, ErrNotFound) {
		t.Errorf("the key of a removed stream: %v", err)
	}
}
