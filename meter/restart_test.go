package meter

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/service"
)

func TestHeartbeatsTellOfARestartThatIsNear(t *testing.T) {
	f := newFolder(t)
	t.Setenv(service.WarningVariable, f.path("warning"))
	synctest.Test(t, func(t *testing.T) {
		api := &fakeAPI{}
		defer start(t, &host{relay: &fakeRelay{}, apis: map[string]*fakeAPI{"api": api}}, f.config("api"))()
		for _, warned := range []bool{false, true} {
			if warned {
				f.write("warning", "")
			}
			time.Sleep(time.Minute)
			if beat, n := api.last(); n == 0 || beat.Restarting != warned {
				t.Errorf("heartbeat %d says restarting: %t, want %t", n, beat.Restarting, warned)
			}
		}
	})
}
