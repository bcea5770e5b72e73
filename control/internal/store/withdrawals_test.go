package store

import (
	"bytes"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// Three accounts withdraw more than the store keeps: tn_a a flood, tn_b two things, and tn_c as many long before the backup.
func testWithdrawalsAreShared(t *testing.T, s *Store) {
	ctx, longAgo := t.Context(), noon.Add(-2*recentWithdrawals)
	for _, x := range []string{"a", "b", "c"} {
		must(t, s.AddAccount(ctx, Account{Scope: "tn_" + x, SecretHash: x, Created: longAgo}))
		must(t, s.AddStream(ctx, Stream{ID: "st_" + x, Scope: "tn_" + x, Namespace: "cam", Public: true, Created: longAgo}))
	}
	withdraw := func(x string, n int, from time.Time) {
		for i := range n {
			id := fmt.Sprint(x, i)
			must(t, s.AddStream(ctx, Stream{ID: id, Scope: "tn_" + x, Namespace: id, Created: from}))
			must(t, s.KickViewers(ctx, from.Add(time.Duration(i)*time.Second), "tn_"+x, id))
		}
	}
	withdraw("c", 2, longAgo)
	_, err := s.Identity(ctx) // as an API asks at its start
	must(t, err)
	var backup bytes.Buffer
	must(t, s.Backup(ctx, noon, &backup))
	withdraw("b", 2, minute(1))
	withdraw("a", 9, minute(2))
	if n, err := s.ForgetWithdrawals(ctx, minute(3), 5); err != nil || n != 8 {
		t.Errorf("%d withdrawals are forgotten, %v; want 8", n, err)
	}

	news, _, err := s.ExchangeWithdrawals(ctx, minute(3), apitypes.WithdrawalReport{}, nil)
	must(t, err)
	var kept []string
	for _, w := range news.Added {
		kept = append(kept, w.Kind+" "+w.Scope+" "+w.Stream)
	}
	slices.Sort(kept)
	want := []string{"forgotten tn_a ", "forgotten tn_c ", "viewers tn_a a6", "viewers tn_a a7", "viewers tn_a a8", "viewers tn_b b0", "viewers tn_b b1"}
	if !slices.Equal(kept, want) {
		t.Fatalf("the store keeps %q, want %q", kept, want)
	}

	report := apitypes.WithdrawalReport{Store: news.Store, Kept: news.Added, Synced: news.Synced}
	stale := report
	stale.Kept = append(slices.Clone(news.Added), apitypes.Withdrawal{Withdrawn: apitypes.Withdrawn{Kind: accountStopped, Scope: "tn_c"}, At: toMs(longAgo)})
	if _, again, err := s.ExchangeWithdrawals(ctx, minute(4), stale, nil); err != nil || len(again) > 0 {
		t.Errorf("a store that has lost nothing applies %v again, %v", again, err)
	}

	restored := openForMove(t, filepath.Join(t.TempDir(), "restored.db"))
	must(t, restored.Restore(ctx, minute(5), &backup))
	var revisions []Revisions
	for range 2 {
		_, _, err = restored.ExchangeWithdrawals(ctx, minute(5), report, nil)
		must(t, err)
		shared, err := restored.Shared(ctx)
		must(t, err)
		revisions = append(revisions, shared.Revisions)
	}
	if revisions[0] != revisions[1] {
		t.Errorf("a report without news changes the revisions: %+v", revisions)
	}
	for x, inDoubt := range map[string]bool{"a": true, "b": false, "c": false} {
		a, err := restored.Account(ctx, "tn_"+x)
		must(t, err)
		v, err := stream(ctx, restored.read, "st_"+x)
		must(t, err)
		if (a.Suspended != nil) != inDoubt || (a.SecretHash == "") != inDoubt || v.Unconfirmed != inDoubt || v.Public == inDoubt {
			t.Errorf("after the restore %s is suspended: %t, and its stream is public: %t", a.Scope, a.Suspended != nil, v.Public)
		}
	}
}

// A removed relay or a revoked signing key may be among those that are forgotten.
func TestForgottenWithdrawalsOfTheFleetLeaveARestoreUnconfirmed(t *testing.T) {
	ctx, s := t.Context(), openForMove(t, filepath.Join(t.TempDir(), "lost.db"))
	must(t, s.Migrate(ctx))
	must(t, s.AddAccount(ctx, Account{Scope: "tn_a", SecretHash: "a", Created: noon}))
	must(t, s.AddStream(ctx, Stream{ID: "st_a", Scope: "tn_a", Namespace: "cam", Public: true, Created: noon}))
	_, err := s.Identity(ctx)
	must(t, err)
	var backup bytes.Buffer
	must(t, s.Backup(ctx, noon, &backup))
	must(t, s.ReplaceSigningKeys(ctx, SigningKey{ID: "k", JWK: "{}", Created: minute(1)}))
	_, err = s.ForgetWithdrawals(ctx, minute(2), 0)
	must(t, err)
	news, _, err := s.ExchangeWithdrawals(ctx, minute(2), apitypes.WithdrawalReport{}, nil)
	must(t, err)

	restored := openForMove(t, filepath.Join(t.TempDir(), "restored.db"))
	must(t, restored.Restore(ctx, minute(3), &backup))
	_, _, err = restored.ExchangeWithdrawals(ctx, minute(3), apitypes.WithdrawalReport{Store: news.Store, Kept: news.Added, Synced: news.Synced}, nil)
	must(t, err)
	if _, err := restored.AccountKeyID(ctx, "tn_a", "a"); !errors.Is(err, ErrUnconfirmed) {
		t.Errorf("after the archive's report, a key gets %v", err)
	}
	if opened, err := restored.Confirm(ctx, minute(4)); err != nil || len(opened) != 1 {
		t.Errorf("the operator opens %v, %v", opened, err)
	}
	_, err = restored.AccountKeyID(ctx, "tn_a", "a")
	must(t, err)
}
