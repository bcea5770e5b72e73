package moqlite_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// TestLeavingPeersRoutes: after GOAWAY every route from that peer has the maximum price in our
// announcements, whatever the peer announces from then on.
func TestLeavingPeersRoutes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const v = lite.V06
		relay := newSide(3)
		p := relay.pricer(t, v)
		viewer := relay.listener(t, v)
		p.say(nil, lite.Cost{Warm: 1, Cold: 2})
		viewer.news()
		ask(t, p.conn, request(v, lite.StreamGoaway, lite.Goaway{}))
		time.Sleep(time.Second) // a price increase may be delayed briefly
		synctest.Wait()
		if got := viewer.news(); !strings.HasPrefix(got, "02") || !strings.HasSuffix(got, strings.Repeat("f", 32)) {
			t.Errorf("after GOAWAY the viewer is told %q, want an update to the maximum", got)
		}
		p.say(nil, lite.Cost{Warm: 0, Cold: 0})
		if got := viewer.news(); got != "" {
			t.Errorf("after another price the viewer is told %q, want nothing", got)
		}
	})
}

// TestLeavingPeerIsAvoided: after GOAWAY another publisher of the name serves, in every version
// that has GOAWAY.
func TestLeavingPeerIsAvoided(t *testing.T) {
	eachVersion(t, lite.V04, func(t *testing.T, v lite.Version) {
		relay, viewer := newSide(3), newSide(2)
		other := newSide(5)
		join(t, v, other, relay)
		b := moq.NewBroadcast(other.origin.Cache(), nil)
		other.origin.Publish(camera, b)
		synctest.Wait()
		w, err := b.Create("v", moq.TrackInfo{Timescale: 1000})
		if err != nil {
			t.Fatal(err)
		}
		leaving := newSide(1)
		c, _ := join(t, v, leaving, relay)
		leaving.origin.Publish(camera, moq.NewBroadcast(leaving.origin.Cache(), nil))
		join(t, v, viewer, relay)
		if err := c.Goaway(t.Context(), ""); err != nil {
			t.Fatal(err)
		}
		time.Sleep(5 * time.Second) // a change of route may be delayed
		s := viewer.subscribe(t, moq.SubscribeOptions{})
		write(t, w, 0, "from the one that stays")
		if got := groups(t, s); len(got) != 1 || got[0] != "from the one that stays" {
			t.Errorf("groups %q, want one from the one that stays", got)
		}
	})
}

// TestGoawayIsBounded: a peer that accepts no data does not block the sender of GOAWAY.
func TestGoawayIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		peer, r := serveRaw(t, lite.V06, newSide(3))
		peer.peer.window = 1
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		said := make(chan error, 1)
		go func() { said <- r.Goaway(ctx, "https://else.example/") }()
		time.Sleep(2 * time.Second)
		select {
		case err := <-said:
			if err == nil {
				t.Error("all is said to a peer that takes nothing")
			}
		default:
			t.Error("Goaway waits on")
		}
	})
}
