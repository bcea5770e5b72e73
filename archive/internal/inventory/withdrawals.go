package inventory

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// saveEvery is how often a copy without news is saved, for the time up to which it is complete.
const saveEvery = time.Minute

// Withdrawals is the archive's copy of the changes that have taken access away at the control API. It is saved beside the
// recordings, so that a store which is restored from an earlier backup can apply them again. One goroutine owns it.
type Withdrawals struct {
	Store  string                `json:"store"`  // that they are of
	Synced int64                 `json:"synced"` // up to when they are complete, by the API's clock in Unix milliseconds
	All    []apitypes.Withdrawal `json:"all"`    // the oldest first

	unoffered []apitypes.Withdrawal // in this epoch
	after     uint64
	behind    bool  // the API has more
	saved     int64 // Synced when they were last saved
}

// BeginEpoch has all offered to the API again, and asks for all of its own.
func (w *Withdrawals) BeginEpoch() { w.unoffered, w.after, w.behind = slices.Clone(w.All), 0, true }

// Behind reports whether another exchange is due at once.
func (w *Withdrawals) Behind() bool { return w.behind }

// Report returns the archive's side of the next exchange.
func (w *Withdrawals) Report() *apitypes.WithdrawalReport {
	r := &apitypes.WithdrawalReport{Store: w.Store, After: w.after, Kept: w.unoffered[:min(len(w.unoffered), apitypes.MaxReported)]}
	if len(r.Kept) == len(w.unoffered) {
		r.Synced = w.Synced
	}
	return r
}

// Take notes the API's answer to the last report; nil = it keeps no withdrawals. It reports whether the copy is to be saved.
func (w *Withdrawals) Take(news *apitypes.WithdrawalNews) (save bool) {
	// An empty store, which an API may run on until its own is restored, must not replace the copy.
	if news == nil || news.Store != w.Store && w.Store != "" && len(news.Added) == 0 {
		w.behind = false
		return false
	}
	w.unoffered = w.unoffered[min(len(w.unoffered), apitypes.MaxReported):]
	if news.Store != w.Store {
		*w = Withdrawals{Store: news.Store}
	}
	w.after, w.behind = news.After, len(w.unoffered) > 0 || len(news.Added) == apitypes.MaxReported
	if len(w.unoffered) == 0 {
		w.Synced = max(w.Synced, news.Synced)
	}
	if len(news.Added) > 0 {
		w.All = merge(w.All, news.Added, w.Synced)
	} else if w.Synced-w.saved < saveEvery.Milliseconds() {
		return false
	}
	w.saved = w.Synced
	return true
}

// merge returns the latest withdrawal of each thing, the oldest first, without those that the API has forgotten, and those of tokens
// that had expired by a time.
func merge(kept, added []apitypes.Withdrawal, now int64) []apitypes.Withdrawal {
	latest := make(map[apitypes.Withdrawn]apitypes.Withdrawal)
	for _, w := range slices.Concat(kept, added) {
		if w.At >= latest[w.Withdrawn].At && (w.Until == 0 || w.Until > now) {
			latest[w.Withdrawn] = w
		}
	}
	all := slices.SortedFunc(maps.Values(latest), func(a, b apitypes.Withdrawal) int { return cmp.Compare(a.At, b.At) })
	return slices.DeleteFunc(all, func(w apitypes.Withdrawal) bool {
		forgotten := apitypes.Withdrawn{Kind: apitypes.ForgottenWithdrawals, Scope: w.Scope}
		return w.Withdrawn != forgotten && w.At <= latest[forgotten].At
	})
}
