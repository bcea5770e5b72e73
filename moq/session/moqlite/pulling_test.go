package moqlite_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/route"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// TestPullingPeerIsLeft: if a relay requests a broadcast that we have through it, it has lost its
// own route. We switch to our other route immediately, and back when it has stopped asking. Clients
// can request what they publish without this effect. A relay without credentials is recognised by
// announcing others' broadcasts.
func TestPullingPeerIsLeft(t *testing.T) {
	const v = lite.V06
	for name, tt := range map[string]struct {
		peer    bool
		relays  bool // announces a broadcast of somebody else
		request []byte
		left    bool
	}{
		"subscribes":     {true, false, request(v, lite.StreamSubscribe, lite.Subscribe{Broadcast: camera, Track: "v"}), true},
		"asks for info":  {true, false, request(v, lite.StreamTrack, lite.Track{Broadcast: camera, Name: "v"}), true},
		"a client":       {false, false, request(v, lite.StreamSubscribe, lite.Subscribe{Broadcast: camera, Track: "v"}), false},
		"no credentials": {false, true, request(v, lite.StreamSubscribe, lite.Subscribe{Broadcast: camera, Track: "v"}), true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				relay := newSide(3)
				relay.access.Peer = tt.peer
				relay.keep(t)
				sides := map[uint64]*running{}
				for _, id := range []uint64{1, 5} {
					s := newSide(id)
					sides[id], _ = join(t, v, s, relay)
					if tt.relays {
						now := time.Now()
						s.origin.Join(now, route.Link{ID: 70 + id, Trusted: true, Stamp: 1}).
							Announce(now, "other", new(archive), route.Route{Hops: []uint64{80, 70 + id}})
					}
					s.origin.Publish(camera, moq.NewBroadcast(s.origin.Cache(), nil))
					synctest.Wait()
				}
				from := func() uint64 { return relay.origin.Explain(camera)[0].Hops[0] }
				first := from()
				asked := ask(t, sides[first].conn, tt.request)
				synctest.Wait()
				if got := from() != first; got != tt.left {
					t.Errorf("left the peer that asks: %v, want %v", got, tt.left)
				}
				asked.Close()
				asked.Stop(0)
				time.Sleep(10 * time.Second)
				synctest.Wait()
				if from() != first {
					t.Errorf("pulls from %d after the request, want %d again", from(), first)
				}
			})
		})
	}
}
