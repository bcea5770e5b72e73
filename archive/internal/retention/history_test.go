package retention

import (
	"testing"
	"time"
)

func TestHistoryIsBounded(t *testing.T) {
	var h History
	for minute := range int64(300) { // a limit that falls each minute
		p := Policy{Accounts: map[string]Limits{"a": {Bytes: 1000 - minute}}, Hold: time.Hour}
		lasting := h.Observe(minute*60_000, time.Minute, p).Lasting.of("a").Bytes
		if least, most := 1000-max(minute-60, 0), 1000-max(minute-120, 0); lasting < least || lasting > most || len(h.Accounts["a"].Bytes) > maxValues {
			t.Fatalf("minute %d: %d is lasting, want %d to %d; history %v", minute, lasting, least, most, h.Accounts)
		}
	}
	if h.Observe(0, 0, Policy{Hold: time.Hour}); len(h.Accounts) > 0 {
		t.Errorf("an account without limits is remembered: %v", h.Accounts)
	}
}

func TestSmallJumpsAddUp(t *testing.T) {
	var h History
	for i, want := range []time.Duration{0, 0, 0, 12 * time.Minute} {
		terms := h.Observe(int64(i)*5*60_000, time.Minute, Policy{Hold: time.Hour})
		if held := terms.Now - terms.Earliest; held != want.Milliseconds() {
			t.Errorf("after %d jumps of 4 minutes %d ms are held, want %v", i, held, want)
		}
	}
}
