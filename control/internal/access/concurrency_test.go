package access

import (
	"testing"
	"testing/synctest"
	"time"
)

// TestCallsInProgressAreBounded: an account's further calls wait, for a while, and those of others do not.
func TestCallsInProgressAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c Concurrency
		expect := func(scope string, want bool, wait time.Duration) func() {
			t.Helper()
			began := time.Now()
			leave, ok := c.Enter(t.Context(), scope)
			if ok != want || time.Since(began) != wait {
				t.Fatalf("%s entered: %v after %v, want %v after %v", scope, ok, time.Since(began), want, wait)
			}
			return leave
		}
		var leave func()
		for range maxRunning {
			leave = expect("tn_a", true, 0)
		}
		expect("tn_b", true, 0)
		expect("tn_a", false, maxWait)
		time.AfterFunc(time.Second, leave)
		expect("tn_a", true, time.Second)
	})
}
