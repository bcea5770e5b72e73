package sessions

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testlog"
	"github.com/moqmesh/moqmesh/relay/auth"
)

// Clients without a credential do not fill the disk with what we say of them.
func TestRefusalsAreLoggedAtAPace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log testlog.Log
		r := newRefusals()
		flood := func() {
			for range 1000 {
				r.Log(log.Logger(), "request refused", &auth.Refusal{Status: 401, Code: "c", Err: errors.New("no")})
			}
		}
		flood()
		if n := log.Count("request refused"); n != refusalBurst {
			t.Errorf("%d lines of 1000 refusals, want %d", n, refusalBurst)
		}
		time.Sleep(time.Second)
		flood()
		if n := log.Count("request refused"); n != refusalBurst+10 || log.Count("repeats=900") != 1 {
			t.Errorf("%d lines a second later, want 10 more, the first with repeats=900:\n%s", n, log.String())
		}
	})
}
