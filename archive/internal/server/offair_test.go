package server

import (
	"net/http"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/replay"
)

// The standby sends for 19 s before it is on the air for 7 s.
func TestWhatAStandbySentIsOnlyTheOwners(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		primary, standby := r.publish("cam", "primary", "a"), r.publish(".idle", "standby", "b")
		var sending sync.WaitGroup
		sending.Go(func() { primary.send(19 * time.Second) })
		sending.Go(func() { standby.send(26 * time.Second) })
		time.Sleep(19_100 * time.Millisecond)
		r.origin.Publish("cam", standby.broadcast)
		sending.Wait()
		standby.end()
		time.Sleep(10 * time.Second)

		if stored := r.Server.store.Run("cam", "b").Track("data").Extent().Groups; stored != 26 {
			t.Fatalf("%d groups of the standby are stored, want all 26", stored)
		}
		if missing := r.missing(replay.Path("cam", "b"), standby, 0, 26); len(missing) != 18 || missing[17] != 17 {
			t.Errorf("the replay lacks the groups %v, want those below 18", missing)
		}
		if status := r.call("GET", "/clip/cam?run=b&off_air=1").Code; status != http.StatusForbidden {
			t.Errorf("anybody who asks for what was not on the air gets %d", status)
		}
	})
}
