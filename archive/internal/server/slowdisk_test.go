package server

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// A standby is recorded only after the primary's run is closed, so that must not take a sync after the other for each
// track.
func TestTakeoverOnASlowDisk(t *testing.T) {
	const syncTime = 100 * time.Millisecond
	takeover := func(dataTracks int) (took time.Duration) {
		synctest.Test(t, func(t *testing.T) {
			r := newRig(t, onlyListedTracks)
			primary, standby := r.publish("cam", "primary", "r1"), r.publish(".idle", "standby", "r2")
			var entries []string
			for i := range dataTracks {
				_, send := primary.dataTrack(fmt.Sprint("notes", i))
				send("one")
				entries = append(entries, fmt.Sprintf(`"notes%d":{}`, i))
			}
			primary.listData(1, true, "{"+strings.Join(entries, ",")+"}")
			primary.send(3500 * time.Millisecond)
			r.syncTime.Store(int64(syncTime))
			began := time.Now()
			r.origin.Publish("cam", standby.broadcast)
			for !strings.Contains(r.log.String(), "recording ended") && took < time.Minute {
				time.Sleep(syncTime / 10)
				took = time.Since(began)
			}
			r.syncTime.Store(0)
		})
		return took
	}
	few, many := takeover(1), takeover(8)
	t.Logf("a takeover takes %d syncs with one data track, and %d with eight", few/syncTime, many/syncTime)
	if many > few+syncTime {
		t.Error("each track makes it slower")
	}
}
