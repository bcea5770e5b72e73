package inventory

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

func TestWithdrawalsAreGivenBack(t *testing.T) {
	w := new(Withdrawals)
	w.BeginEpoch()
	news := apitypes.WithdrawalNews{Store: "s", Synced: 5000}
	for n := range apitypes.MaxReported + 1 {
		news.Added = append(news.Added, apitypes.Withdrawal{Withdrawn: apitypes.Withdrawn{Kind: "public", Stream: fmt.Sprint(n)}, At: int64(n + 1)})
	}
	news.Added = append(news.Added, apitypes.Withdrawal{Withdrawn: apitypes.Withdrawn{Kind: "token"}, At: 1, Until: 4000})
	if !w.Take(&news) {
		t.Error("news are not saved")
	}
	if w.Take(&apitypes.WithdrawalNews{Store: "empty", Synced: 6000}); w.Store != "s" || w.Synced != 5000 {
		t.Errorf("an empty store has replaced the copy by that of %s", w.Store)
	}

	saved, _ := json.Marshal(w)
	w = new(Withdrawals)
	if err := json.Unmarshal(saved, w); err != nil {
		t.Fatal(err)
	}
	var offered []int
	for w.BeginEpoch(); w.Behind(); w.Take(&apitypes.WithdrawalNews{Store: "s"}) {
		r := w.Report()
		offered = append(offered, len(r.Kept), int(r.Synced))
	}
	if got, want := fmt.Sprint(offered), fmt.Sprint([]int{apitypes.MaxReported, 0, 1, 5000}); got != want {
		t.Errorf("offered and complete up to %s, want %s", got, want)
	}
}

func TestCopyForgetsWhatTheAPIHasForgotten(t *testing.T) {
	of := func(kind, scope string, at int64) apitypes.Withdrawal {
		return apitypes.Withdrawal{Withdrawn: apitypes.Withdrawn{Kind: kind, Scope: scope}, At: at}
	}
	other, old, cut, later := of("public", "b", 1), of("public", "a", 2), of(apitypes.ForgottenWithdrawals, "a", 2), of("rewind", "a", 3)
	w := new(Withdrawals)
	w.Take(&apitypes.WithdrawalNews{Store: "s", Added: []apitypes.Withdrawal{other, old, later}})
	w.Take(&apitypes.WithdrawalNews{Store: "s", Added: []apitypes.Withdrawal{cut}})
	if want := []apitypes.Withdrawal{other, cut, later}; !slices.Equal(w.All, want) {
		t.Errorf("the copy has %v, want %v", w.All, want)
	}
}
