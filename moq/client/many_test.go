package client_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// TestManyBroadcasts: a relay can have more broadcasts than one client may publish there. Viewers
// receive all announcements.
func TestManyBroadcasts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := simulate(t, lite.V06, 1, session.Limits{})
		many := session.DefaultLimits.Announcements + 1
		for n := range many {
			r.origin.Publish(fmt.Sprint(n), moq.NewBroadcast(r.origin.Cache(), nil))
		}
		viewer := r.join(t, "moqt", clean, lite.RoleSubscriber)
		time.Sleep(5 * time.Second)
		synctest.Wait()
		if n := viewer.Origin.Len(); n != many {
			t.Errorf("the viewer knows %d broadcasts, want %d", n, many)
		}
	})
}
