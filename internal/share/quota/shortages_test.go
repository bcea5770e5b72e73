package quota

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

func TestShortagesEnd(t *testing.T) {
	var s Shortages
	start := time.Unix(1000, 0)
	s.Note(start, "memory", "tn_b")
	s.Note(start, "cache", "tn_a")
	s.Note(start.Add(10*time.Second), "memory", "tn_b")
	both := []apitypes.Shortage{{Resource: "cache", Scope: "tn_a"}, {Resource: "memory", Scope: "tn_b"}}
	for _, step := range []struct {
		after time.Duration
		want  []apitypes.Shortage
	}{{29 * time.Second, both}, {30 * time.Second, both[1:]}, {40 * time.Second, nil}} {
		if got := s.Recent(start.Add(step.after)); !slices.Equal(got, step.want) {
			t.Errorf("after %v: %v, want %v", step.after, got, step.want)
		}
	}
}

func TestShortagesKeepTheNewest(t *testing.T) {
	var s Shortages
	now := time.Unix(1000, 0)
	for i := range 100 {
		now = now.Add(time.Millisecond)
		s.Note(now, "memory", fmt.Sprintf("tn_%03d", i))
	}
	got := s.Recent(now)
	if len(got) != apitypes.MaxShortages || got[0].Scope != "tn_068" {
		t.Errorf("got %v, want the accounts from tn_068 on", got)
	}
}

func TestQuotaNotesWhoGivesWay(t *testing.T) {
	var s Shortages
	q := New(2)
	q.NoteIn(&s, "slots")
	take := func(account string) { q.Lease(account, func() {}).Take(1) }
	take("tn_many")
	take("tn_many")
	if got := s.Recent(time.Now()); got != nil {
		t.Errorf("shortages within the limit: %v", got)
	}
	take("tn_few") // evicts
	long := strings.Repeat("x", apitypes.MaxShortageScope-1)
	take(long + "é") // is refused
	want := []apitypes.Shortage{{Resource: "slots", Scope: "tn_many"}, {Resource: "slots", Scope: long}}
	if got := s.Recent(time.Now()); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
