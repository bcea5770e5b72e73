package treeplan

import "time"

const (
	shortestHoldDown = 30 * time.Second
	longestHoldDown  = 16 * time.Minute
	quietTime        = 10 * time.Minute
)

// HoldDown is the time after a change during which no optional one follows. The zero value is over.
type HoldDown struct {
	Since time.Time     `json:"since"`
	Span  time.Duration `json:"span_ns"`
}

// over also holds before Since, which another instance may have read from a clock that is far ahead.
func (h HoldDown) over(now time.Time) bool { return now.Sub(h.Since).Abs() >= h.Span }

// next returns the hold-down after a change. It doubles unless the last change was long ago: quietTime, and four times its length.
func (h HoldDown) next(now time.Time) HoldDown {
	if now.Sub(h.Since).Abs() >= max(4*h.Span, quietTime) {
		return HoldDown{now, shortestHoldDown}
	}
	return HoldDown{now, min(2*h.Span, longestHoldDown)}
}
