package retention

import (
	"iter"
	"slices"
	"time"
)

// cutRecent applies each held limit to the tracks that have begun since it was set. The hold is for media that was recorded under
// more lenient terms.
func (t Terms) cutRecent(all []*cursor) {
	h := t.history
	if h == nil {
		return
	}
	for account, own := range byAccount(all) {
		w, ok := h.Accounts[account]
		if !ok {
			w = h.Account
		}
		t.cutByWindows(own, w, AccountAge, AccountBytes)
	}
	t.cutByWindows(all, h.All, Age, Bytes)
}

func (t Terms) cutByWindows(tracks []*cursor, w windows, byAge, bySize Rule) {
	for age, recent := range t.heldLimits(w.Age, tracks) {
		for _, c := range recent {
			t.expire(c, byAge, t.Earliest, time.Duration(age))
		}
	}
	for bytes, recent := range t.heldLimits(w.Bytes, tracks) {
		shrinkTo(recent, bySize, bytes)
	}
}

// heldLimits yields each limit of a window that is not lasting yet, with the tracks that have known no more lenient one.
func (t Terms) heldLimits(w window, tracks []*cursor) iter.Seq2[int64, []*cursor] {
	return func(yield func(int64, []*cursor) bool) {
		for i := 1; i < len(w); i++ {
			since := t.history.Uptime - w[i-1].Until
			recent := slices.DeleteFunc(slices.Clone(tracks), func(c *cursor) bool { return c.done() || !t.beganWithin(c.page(), since) })
			if !yield(w[i].Value, recent) {
				return
			}
		}
	}
}

// beganWithin reports whether a page is no older than d, by every setting of the clock.
func (t Terms) beganWithin(p Page, d time.Duration) bool {
	if p.Steady {
		return t.Now-p.Skew-p.First <= d.Milliseconds()
	}
	return p.Last <= t.Earliest && t.Latest-min(p.Skew, 0)-p.First <= d.Milliseconds()
}
