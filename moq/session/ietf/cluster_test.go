package ietf_test

import (
	"encoding/hex"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/moqmesh/moqmesh/moq"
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
