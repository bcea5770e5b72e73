package ietf_test

import (
	"encoding/hex"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/internal/route"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/internal/sessiontest"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// eachClusterDraft runs f in a bubble for every draft that has the cluster extension.
func eachClusterDraft(t *testing.T, f func(t *testing.T, v moqt.Version)) {
	t.Helper()
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		if v.HasCluster() {
			f(t, v)
		}
	})
}

// A route is passed on from one peer to another, and so is a change of its price: in an update or,
// as in the first draft of the extension, by repeating the advertisement.
func TestRoutesAreReadvertised(t *testing.T) {
	ids := map[string]func(hop uint64) moqt.Setup{
		"update": func(hop uint64) moqt.Setup { return moqt.Setup{HopID: moqt.Some(hop)} },
		"again":  func(hop uint64) moqt.Setup { return moqt.Setup{RelayHops: moqt.Some(hop)} },
	}
	eachClusterDraft(t, func(t *testing.T, v moqt.Version) {
		for style, setup := range ids {
			server := newSide(t, 3)
			from, _ := speak(t, v, server, setup(7))
			to, _ := speak(t, v, server, setup(8))
			from.d.Cluster, to.d.Cluster = true, true
			ns := moqt.SplitPath("a/b")
			offer := moqt.PublishNamespace{Namespace: ns, Route: moqt.Route{HopPath: []uint64{7}, Cost: 5}}
			from.ask(func(id uint64) moqt.Message { offer.RequestID = id; return offer })
			time.Sleep(time.Second)
			const stream = "S bidi#1 >" // the first one requests namespaces
			announced := to.messages(stream)
			first, ok := announced[0].(moqt.PublishNamespace)
			if want := (moqt.Route{HopPath: []uint64{7, 3}, Cost: 6}); !ok || !cmp.Equal(first.Route, want) {
				t.Fatalf("%s: told %+v, want the route %+v", style, announced, want)
			}
			to.say("S bidi#1 <", hex.EncodeToString(moqt.RequestOK{For: moqt.ForPublishNamespace}.Append(nil, to.d)))

			if offer.Route.Cost = 0; style == "again" {
				from.tell(offer)
			} else {
				from.tell(moqt.RequestUpdate{RequestID: 2, Params: moqt.Params{RouteCost: moqt.Some[uint64](0)}})
			}
			time.Sleep(10 * time.Second)
			announced = to.messages(stream)[1:]
			if len(announced) != 1 {
				t.Fatalf("%s: told %+v after the price has changed, want one message", style, announced)
			}
			var cost uint64
			switch m := announced[0].(type) {
			case moqt.PublishNamespace:
				ok, cost = style == "again" && m.RequestID == first.RequestID, m.Route.Cost
			case moqt.RequestUpdate:
				ok, cost = style == "update", m.Params.RouteCost.V
			}
			if !ok || cost != 1 {
				t.Errorf("%s: told %+v, want the price 1", style, announced[0])
			}
		}
	})
}

// The extension's predecessor has an empty option instead of the hop id, paths without prices,
// 64-bit ids, and uses the number of the price differently in SUBSCRIBE_NAMESPACE. Its peers
// understand our messages as theirs.
func TestPredecessorOfTheExtension(t *testing.T) {
	eachClusterDraft(t, func(t *testing.T, v moqt.Version) {
		server := newSide(t, 3)
		server.origin.Publish(camera, moq.NewBroadcast(server.origin.Cache(), nil))
		client, conn := pipe(t)
		r := server.run(t, conn, v.ALPN(), true)
		c := &speaker{puppet: newPuppet(t, client), v: v, d: moqt.Dialect{Version: v, Cluster: true}}
		c.say("C uni#0 >", "af000004"+"c40b5500") // RELAY_HOPS, empty

		c.ask(func(id uint64) moqt.Message {
			return moqt.SubscribeNamespace{RequestID: id, Wants: moqt.WantNamespaces, Params: moqt.Params{RouteCost: moqt.Some[uint64](1 << 63)}}
		})
		want := moqt.Namespace{Suffix: moqt.SplitPath(camera), Route: moqt.Route{HopPath: []uint64{3}}}
		if got := c.answer(); !cmp.Equal(got, moqt.Message(want)) {
			t.Errorf("told %+v, want %+v", got, want)
		}
		c.ask(func(id uint64) moqt.Message {
			return moqt.PublishNamespace{RequestID: id, Namespace: moqt.SplitPath("a/b"), Route: moqt.Route{HopPath: []uint64{1<<63 | 5, 6}}}
		})
		synctest.Wait()
		if _, _, err := server.origin.Find("a/b", moq.Reader{}); err != nil || len(r.ended) > 0 {
			t.Errorf("what it advertises is not found: %v", err)
		}
	})
}

// Names that start with a dot are only for peers that request them, and for those that cannot.
func TestHiddenNamespaces(t *testing.T) {
	eachClusterDraft(t, func(t *testing.T, v moqt.Version) {
		for _, tt := range []struct{ knows, asks, announced bool }{{true, false, false}, {true, true, true}, {false, false, true}} {
			server := newSide(t, 3)
			server.origin.Publish("a/.b", moq.NewBroadcast(server.origin.Cache(), nil))
			c, _ := speak(t, v, server, moqt.Setup{Solicit: moqt.Some(true), Hidden: tt.knows})
			c.ask(func(id uint64) moqt.Message {
				return moqt.SubscribeNamespace{RequestID: id, Wants: moqt.WantNamespaces, Params: moqt.Params{Hidden: tt.asks}}
			})
			if list := c.answers(); len(list) == 2 != tt.announced {
				t.Errorf("%+v: told %+v", tt, list)
			}
		}
	})
}

// A parameter that an update leaves out keeps its current value, not that of the first advertisement.
func TestUpdatesKeepWhatTheyLeaveOut(t *testing.T) {
	eachClusterDraft(t, func(t *testing.T, v moqt.Version) {
		server := newSide(t, 3)
		from, _ := speak(t, v, server, moqt.Setup{HopID: moqt.Some[uint64](7)})
		from.d.Cluster = true
		from.ask(func(id uint64) moqt.Message {
			return moqt.PublishNamespace{RequestID: id, Namespace: moqt.SplitPath("a/b"), Route: moqt.Route{HopPath: []uint64{9, 7}, Cost: 5}}
		})
		for i, step := range []struct {
			update moqt.Params
			hops   []uint64
			cost   uint64 // with the link's price of 1
		}{
			{moqt.Params{HopPath: []uint64{9, 20, 7}}, []uint64{9, 20, 7}, 6},
			{moqt.Params{RouteCost: moqt.Some[uint64](70)}, []uint64{9, 20, 7}, 71},
			{moqt.Params{HopPath: []uint64{9, 21, 7}}, []uint64{9, 21, 7}, 71},
			{moqt.Params{}, []uint64{9, 21, 7}, 71},
			{moqt.Params{RouteCost: moqt.Some[uint64](0)}, []uint64{9, 21, 7}, 1},
		} {
			from.tell(moqt.RequestUpdate{RequestID: uint64(2 + 2*i), Params: step.update})
			time.Sleep(10 * time.Second) // clients are told late
			w := server.origin.Watch("", moq.Reader{})
			if ev, _ := w.Next(); !cmp.Equal(ev.Route.Hops, step.hops) || ev.Route.Warm != step.cost {
				t.Errorf("after update %d the route is %v at %d, want %v at %d", i, ev.Route.Hops, ev.Route.Warm, step.hops, step.cost)
			}
			w.Close()
		}
	})
}

// Hop ids of 64 bits are passed on unchanged, and identify the peer that has declared one.
func TestWideHopIDs(t *testing.T) {
	const publisher, sender, middle = 1<<64 - 1, 1<<63 | 7, 1 << 62
	eachClusterDraft(t, func(t *testing.T, v moqt.Version) {
		server := newSide(t, 3)
		from, _ := speak(t, v, server, moqt.Setup{HopID: moqt.Some[uint64](sender)})
		to, _ := speak(t, v, server, moqt.Setup{HopID: moqt.Some[uint64](7)})
		onPath, _ := speak(t, v, server, moqt.Setup{RelayHops: moqt.Some[uint64](middle)})
		from.d.Cluster, to.d.Cluster, onPath.d.Cluster = true, true, true
		from.ask(func(id uint64) moqt.Message {
			return moqt.PublishNamespace{RequestID: id, Namespace: moqt.SplitPath("a/b"), Route: moqt.Route{HopPath: []uint64{publisher, middle, sender}}}
		})
		time.Sleep(time.Second)
		const stream = "S bidi#1 >" // the first one requests namespaces
		announced := to.messages(stream)
		if got, want := announced[0].(moqt.PublishNamespace).Route.HopPath, []uint64{publisher, middle, sender, 3}; !cmp.Equal(got, want) {
			t.Errorf("passed on %v, want %v", got, want)
		}
		for _, hop := range []uint64{sender, middle} {
			if _, _, err := server.origin.Find("a/b", moq.Reader{ID: hop}); err == nil {
				t.Errorf("hop %d is served from a route through itself", hop)
			}
		}
	})
}

// A route with ids of 64 bits crosses links whose varints have 62, and a subscription finds its publisher from there.
func TestWideHopIDsOverNarrowLinks(t *testing.T) {
	const publisher, middle = 1<<63 | 9, 1<<62 | 5
	for _, alpn := range []string{lite.V04.ALPN(), lite.V05.ALPN(), lite.V06.ALPN(), moqt.Draft16.ALPN()} {
		t.Run(alpn, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				sides := []*side{newSide(t, publisher), newSide(t, middle), newSide(t, 5), newSide(t, 6)}
				for _, s := range sides[2:] {
					s.conf.Setup.Metrics, s.conf.Tracks = true, true
				}
				join(t, moqt.Draft22.ALPN(), sides[0], sides[1])
				join(t, moqt.Draft22.ALPN(), sides[1], sides[2])
				join(t, alpn, sides[3], sides[2])
				b := moq.NewBroadcast(sides[0].origin.Cache(), nil)
				sides[0].origin.Publish(camera, b)
				track := sessiontest.Create(t, b)
				time.Sleep(time.Second)

				w := sides[3].origin.Watch("", moq.Reader{})
				defer w.Close()
				ev, _ := w.Next()
				if want := []uint64{route.NarrowPublisher(publisher), 0, 5}; !cmp.Equal(ev.Route.Hops, want) {
					t.Errorf("the route is %v, want %v", ev.Route.Hops, want)
				}
				sub := sides[3].subscribe(t, moq.SubscribeOptions{})
				time.Sleep(time.Second)
				write(t, track, 0, "frame")
				if got := groups(t, sub); !cmp.Equal(got, []string{"frame"}) {
					t.Errorf("the viewer got %v, want one group", got)
				}
			})
		})
	}
}
