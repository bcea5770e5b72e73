package server

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
)

// The client reports the groups that a replay lacks, each at its place between the frames.
func TestClientReportsTheGapsOfAReplay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		p := r.publish("cam", "a", "r1")
		for _, lost := range []int{1, 3, 0} {
			p.send(2 * time.Second)
			p.next += lost * framesInGroup
		}
		p.end()
		time.Sleep(time.Minute)
		var got []string
		how := client.ReadOptions{OnGap: func(g client.Gap) {
			got = append(got, fmt.Sprintf("%s %d-%d", g.Reason, g.First, g.Last))
		}}
		wanted := moq.SubscribeOptions{Start: moq.Start{Kind: moq.StartAt}}
		for f, err := range how.Frames(t.Context(), r.replay(r.only().Path), moq.TrackKey{Name: "data"}, wanted) {
			check(t, err)
			if f.Index == 0 {
				got = append(got, fmt.Sprint(f.Group))
			}
		}
		expectList(t, "groups", got, "0", "1", "missing 2-2", "3", "4", "missing 5-7", "8", "9")
	})
}
