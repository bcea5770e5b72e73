package store

import (
	"errors"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

func testRegionPrices(t *testing.T, s *Store) {
	ctx, members := t.Context(), s.Members()
	expect := func(when string, want map[string]apitypes.Prices) {
		t.Helper()
		got, err := members.Prices(ctx)
		must(t, err)
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", when, diff)
		}
	}
	free := apitypes.Prices{BetweenRegions: new(0.0)}
	must(t, members.Invite(ctx, noon, "old", "late", noon))
	for _, region := range []string{"late", "typo"} {
		if err := members.SetPrices(ctx, noon, region, free); !errors.Is(err, ErrNotFound) {
			t.Errorf("prices for %s, to which nobody is invited: %v", region, err)
		}
	}
	invitation := apitypes.InviteRequest{Region: "hub", Transit: true, Prices: apitypes.Prices{BetweenRegions: new(0.5), Viewers: new(1e-7)}}
	must(t, members.InviteWith(ctx, noon, "ticket", invitation, noon.Add(time.Hour)))
	must(t, joinAs(t, s, "ticket", "hub", noon))
	before, err := s.Shared(ctx)
	must(t, err)

	must(t, members.SetPrices(ctx, noon, "hub", free))
	want := apitypes.Prices{BetweenRegions: new(0.0), Viewers: new(1e-7)}
	after, err := s.SharedSince(ctx, before)
	must(t, err)
	if m := after.Members[0]; !m.Transit || !cmp.Equal(m.Prices, want) {
		t.Errorf("another instance reads transit %v, and prices (-want +got):\n%s", m.Transit, cmp.Diff(want, m.Prices))
	}

	must(t, members.Remove(ctx, noon, "hub"))
	expect("without a member", map[string]apitypes.Prices{"hub": want})
	must(t, members.ClearPrices(ctx, noon, "hub"))
	expect("cleared", map[string]apitypes.Prices{})
	if err := members.ClearPrices(ctx, noon, "hub"); !errors.Is(err, ErrNotFound) {
		t.Errorf("cleared twice: %v", err)
	}
}
