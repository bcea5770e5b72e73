package store

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

// testClosedSince compares what a reader has built up with a full read, after random changes.
func testClosedSince(t *testing.T, s *Store) {
	ctx, random := t.Context(), rand.New(rand.NewPCG(23, 1))
	must(t, fillStream(ctx, s, 1, 0, 0))
	var got Shared
	for step := range 120 {
		id, now := fmt.Sprint(step), minute(step-random.IntN(5)) // the instances' clocks differ
		expires := now.Add(time.Duration(1+random.IntN(20)) * time.Minute)
		switch kind := random.IntN(10); kind {
		case 0, 1: // by an older program, or by a transaction that began long ago
			_, err := s.write.ExecContext(ctx, `INSERT INTO closed (id, scope, expires_ms, after_rev) VALUES ($1, 'tn_a', $2, $3)`, id, toMs(expires), []any{nil, 1}[kind])
			must(t, err)
			must(t, bump(ctx, s.write, scopeRevision, now))
		case 2, 3:
			must(t, s.Prune(ctx, now, noon))
		default:
			must(t, s.AddToken(ctx, Token{ID: id, Scope: "tn_a", Stream: "st_a", Publisher: true, Issued: now, Expires: expires}))
			must(t, s.Kick(ctx, now, "", id))
		}
		if random.IntN(2) == 0 {
			continue
		}
		want, err := s.SharedSince(ctx, Shared{})
		must(t, err)
		got, err = s.SharedSince(ctx, got)
		must(t, err)
		if !slices.Equal(got.Closed, want.Closed) || !slices.IsSortedFunc(got.Closed, func(a, b Closed) int { return b.Expires.Compare(a.Expires) }) {
			t.Fatalf("step %d: closed = %v, want %v, those that expire last first", step, got.Closed, want.Closed)
		}
	}
}

// A restored store can have as many closed tokens as the reader knows, and the same oldest one, but others besides.
func TestClosedTokensAreReadAgainAfterARestore(t *testing.T) {
	ctx := t.Context()
	closing := func(id string) *Store {
		s := open(t, filepath.Join(t.TempDir(), "db"))
		must(t, fillStream(ctx, s, 1, 0, 0))
		_, err := s.write.ExecContext(ctx, `INSERT INTO closed (id, scope, expires_ms, after_rev) VALUES ('oldest', 'tn_a', $1, 1), ($2, 'tn_a', $1 + 1, 1)`, toMs(minute(60)), id)
		must(t, err)
		return s
	}
	known, err := closing("lost").SharedSince(ctx, Shared{})
	must(t, err)
	var backup bytes.Buffer
	must(t, closing("restored").Backup(ctx, noon, &backup))
	s := open(t, filepath.Join(t.TempDir(), "db"))
	must(t, s.Restore(ctx, minute(1), &backup))
	if got, err := s.SharedSince(ctx, known); err != nil || len(got.Closed) != 2 || got.Closed[0].ID != "restored" {
		t.Errorf("closed = %v, want restored and oldest: %v", got.Closed, err)
	}
}

func TestKnownClosedTokensAreNotReadAgain(t *testing.T) {
	const closed = 2000
	ctx, s := t.Context(), open(t, filepath.Join(t.TempDir(), "db"))
	must(t, fillStream(ctx, s, 1, 1, 0))
	_, err := s.write.ExecContext(ctx, `WITH RECURSIVE c(n) AS (SELECT 1 UNION ALL SELECT n+1 FROM c WHERE n < $1)
		INSERT INTO closed (id, scope, expires_ms) SELECT 'old' || n, 'tn_a', $2 + n FROM c`, closed, toMs(noon))
	must(t, err)
	before, err := s.SharedSince(ctx, Shared{})
	must(t, err)
	must(t, s.Kick(ctx, noon, "", "1"))
	must(t, s.Prune(ctx, noon.Add(10*time.Millisecond), noon))
	allocations := testing.AllocsPerRun(1, func() {
		if v, err := s.SharedSince(ctx, before); err != nil || len(v.Closed) != closed+1-10 {
			t.Errorf("%d closed tokens, want %d: %v", len(v.Closed), closed+1-10, err)
		}
	})
	if allocations >= closed { // each row that is read takes several
		t.Errorf("%.0f allocations, want fewer than there are closed tokens", allocations)
	}
}
