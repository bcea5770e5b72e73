package store

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"
)

// testTranscodingLimit: streams that are switched on at once stay within the limit, and a lower one keeps the oldest.
func testTranscodingLimit(t *testing.T, s *Store) {
	must(t, s.AddAccount(t.Context(), Account{Scope: "tn_t", Created: noon, Limits: Limits{Transcoded: new(int64(3))}}))
	var switching sync.WaitGroup
	for n := range 10 {
		id := fmt.Sprint("st_", n)
		must(t, s.AddStream(t.Context(), Stream{ID: id, Scope: "tn_t", Namespace: id, Created: noon.Add(time.Duration(n) * time.Second)}))
	}
	for n := range 10 {
		switching.Go(func() {
			_, err := s.UpdateStream(t.Context(), "tn_t", fmt.Sprint("st_", n), func(v *Stream) { v.Transcode = true })
			if _, full := errors.AsType[*LimitError](err); err != nil && !full {
				t.Error(err)
			}
		})
	}
	switching.Wait()
	transcoded := func() []Stream {
		all, err := s.Streams(t.Context(), "tn_t", "", 10)
		must(t, err)
		return slices.DeleteFunc(all, func(v Stream) bool { return !v.Transcode })
	}
	before := transcoded()
	_, err := s.UpdateAccount(t.Context(), noon, "tn_t", func(a *Account) { a.Transcoded = new(int64(1)) })
	must(t, err)
	if after := transcoded(); len(before) != 3 || len(after) != 1 || after[0].ID != before[0].ID {
		t.Errorf("with a limit of 3: %v; of 1: %v", before, after)
	}
}
