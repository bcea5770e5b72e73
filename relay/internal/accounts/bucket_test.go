package accounts

import (
	"testing"
	"time"
)

func TestBucket(t *testing.T) {
	const rate, bytesPerSecond = 8_000_000, 1_000_000
	now := time.Unix(1000, 0)
	var b bucket
	// send adds bytes once a second, and returns for how many seconds they have fitted.
	send := func(bytes uint64, seconds int) int {
		for i := range seconds {
			now = now.Add(time.Second)
			if b.add(now, bytes, rate) > 0 {
				return i
			}
		}
		return seconds
	}
	if got := send(bytesPerSecond*1.05, 3600); got != 3600 {
		t.Errorf("media at the limit, with packet headers, overflows after %d s", got)
	}
	if send(30*bytesPerSecond, 1) != 1 || send(bytesPerSecond/2, 60) != 60 {
		t.Error("a publisher's whole cache does not fit")
	}
	if got := send(4*bytesPerSecond, 60); got < 9 || got > 11 {
		t.Errorf("four times the limit fits for %d s, want about 10", got)
	}
	if got := send(4*bytesPerSecond, 60); got > 1 {
		t.Errorf("after reconnecting, four times the limit fits for another %d s", got)
	}
	if got := send(bytesPerSecond, 60); got != 60 {
		t.Errorf("the publishers that stay overflow after %d s", got)
	}
	if b.emptyAt(now) || !b.emptyAt(now.Add(burstTime)) {
		t.Errorf("the bucket drains in %v", b.drainedAt.Sub(now))
	}
	if got := new(bucket).add(now, 1000, 0); got != maxPause {
		t.Errorf("at a limit of 0, bytes take %v", got)
	}
	if got := new(bucket).add(now, 110*bytesPerSecond, rate); got.Round(time.Second) != 73*time.Second {
		t.Errorf("of 100 seconds' worth, %v do not fit; want 73s", got)
	}
}
