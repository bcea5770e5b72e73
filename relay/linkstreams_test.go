package relay

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/relay/conf"
)

// fewStreams is a limit on streams of each kind that tests can reach quickly. WebSocket has 100 by itself.
const fewStreams = 30

func withFewStreams(c *conf.Relay) { c.QUIC.MaxStreams = fewStreams }

// linkedBy dials a hub with a scheme, and offers one version unless that is empty.
func linkedBy(h *node, scheme, version string) edit {
	return func(c *conf.Relay) {
		c.Connect.TLS.Insecure, c.Connect.WebSocket.Enabled = true, scheme == "ws"
		c.Cluster.Connect = append(c.Cluster.Connect, conf.Peers{{URL: h.url(scheme, "/")}}...)
		if version != "" {
			c.Connect.Version = append(c.Connect.Version, conf.Version(version))
		}
	}
}

// publishOpen publishes numbered broadcasts with a track whose group stays open, so that each takes a stream of both kinds.
func publishOpen(t *testing.T, o *moq.Origin, prefix string, count int) {
	t.Helper()
	for i := range count {
		b := moq.NewBroadcast(o.Cache(), nil)
		w, err := b.Create("video", moq.DefaultTrackInfo)
		if err != nil {
			t.Fatal(err)
		}
		g, err := w.Group(0)
		if err != nil || g.WriteFrame(moq.Frame{Payload: []byte("frame")}) != nil {
			t.Fatal("no frame: ", err)
		}
		o.Publish(fmt.Sprint(prefix, i), b)
	}
}

// watchAll subscribes to those broadcasts at once. It returns the subscriptions that get their frame, and how many are
// refused as overloaded. Any other end, such as a timeout, fails the test.
func watchAll(t *testing.T, o *moq.Origin, prefix string, count int) (served []*moq.Subscription, refused int) {
	t.Helper()
	eventually(t, "all are announced", func() bool { return len(o.Paths(strings.TrimSuffix(prefix, "/"), moq.Reader{})) >= count })
	var all []*moq.Subscription
	for i := range count {
		b, _, err := o.Find(fmt.Sprint(prefix, i), moq.Reader{})
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, subscribe(t, b, "video"))
	}
	ctx := bounded(t)
	for i, s := range all {
		g, ok, err := s.NextGroup(ctx)
		if ok {
			_, ok, err = g.ReadFrame(ctx)
		}
		if reset, is := errors.AsType[*session.StreamError](err); is && reset.Code == session.StreamOverloaded {
			refused++
			s.Close()
		} else if ok {
			served = append(served, s)
		} else {
			t.Fatalf("%s%d: %v", prefix, i, err)
		}
	}
	return served, refused
}

// limited returns how many requests the relay has refused at a limit.
func (n *node) limited(t *testing.T, limit string) int {
	t.Helper()
	count, err := strconv.Atoi(n.metric(t, fmt.Sprintf(`moqmesh_relay_limited_total{limit=%q,tier=""}`, limit)))
	if err != nil {
		t.Fatal(err)
	}
	return count
}

func needGrants(t *testing.T) {
	if !transport.DelayBased() {
		testtool.NotApplicable(t, "built with plain quic-go; make builds with our copy")
	}
}

// A link carries more tracks than the limit on streams allows a client, in both directions.
func TestLinksNeedNoStreamLimit(t *testing.T) {
	testtool.Slow(t)
	for _, c := range []struct{ scheme, version string }{
		{"moqt", ""}, {"https", ""}, {"ws", ""}, {"tcp", ""}, {"moqt", "moq-transport-18"},
	} {
		t.Run(c.scheme+c.version, func(t *testing.T) {
			if c.scheme == "moqt" || c.scheme == "https" {
				needGrants(t)
			}
			carryBothWays(t, c.scheme, c.version, 250, withFewStreams)
		})
	}
}

// At the defaults it carries more than the 10,000 streams of quic.max_streams, and the 16,384 of qmux.
func TestLinksCarryManyTracks(t *testing.T) {
	testtool.LongOnly(t)
	needGrants(t)
	for _, scheme := range []string{"moqt", "ws"} {
		t.Run(scheme, func(t *testing.T) { carryBothWays(t, scheme, "", 12_000) })
	}
}

func carryBothWays(t *testing.T, scheme, version string, tracks int, edits ...edit) {
	a := hub(t, edits...)
	b := start(t, append(edits, linkedBy(a, scheme, version))...)
	publishOpen(t, a.origin, "a/", tracks)
	publishOpen(t, b.origin, "b/", tracks)
	for prefix, reader := range map[string]*node{"a/": b, "b/": a} {
		if _, refused := watchAll(t, reader.origin, prefix, tracks); refused > 0 {
			t.Errorf("%d of the tracks in %s were refused", refused, prefix)
		}
	}
}

// A viewer keeps the relay's limit on streams.
func TestViewersKeepTheirStreamLimit(t *testing.T) {
	for scheme, limit := range map[string]int{"moqt": fewStreams, "ws": 100} {
		t.Run(scheme, func(t *testing.T) {
			n := start(t, withFewStreams)
			publishOpen(t, n.origin, "a/", 150)
			viewer := dial(t, n.url(scheme, "/"))
			if served, _ := watchAll(t, viewer.Origin, "a/", 150); len(served) > limit || len(served) < limit-3 {
				t.Errorf("%d tracks are served with %d streams", len(served), limit)
			}
		})
	}
}

// granting makes a client allow the relay so many streams.
func granting(bidi, uni int64) func(*client.Config) {
	return func(c *client.Config) {
		c.Dial.QUIC = transport.DefaultQUIC()
		c.Dial.QUIC.MaxIncomingStreams, c.Dial.QUIC.MaxIncomingUniStreams = bidi, uni
	}
}

// Tracks beyond the streams that a source allows are refused, counted and logged, whatever the viewer speaks. Those that fit
// are served although all come at once, and so are later ones when there is room again.
func TestTracksBeyondThePeersStreamsAreRefused(t *testing.T) {
	for _, version := range []string{"moq-lite-05", "moq-transport-18"} {
		t.Run(version, func(t *testing.T) {
			n := start(t, func(c *conf.Relay) { c.Listen.Version = []conf.Version{conf.Version(version)} })
			source, viewer := dial(t, n.url("moqt", "/"), granting(fewStreams, 1000)), dial(t, n.url("moqt", "/"))
			publishOpen(t, source.Origin, "a/", 2*fewStreams)
			publishOpen(t, source.Origin, "b/", 5)
			served, refused := watchAll(t, viewer.Origin, "a/", 2*fewStreams)
			if len(served) < fewStreams-3 || refused < fewStreams {
				t.Errorf("%d tracks are served and %d refused with %d streams", len(served), refused, fewStreams)
			}
			if counted := n.limited(t, "peer_streams"); counted < refused || strings.Count(n.log.String(), "so further tracks are refused") != 1 {
				t.Errorf("%d of %d refusals are counted, with this log:\n%s", counted, refused, n.log)
			}
			for _, s := range served {
				s.Close()
			}
			eventually(t, "the relay has left", func() bool {
				begun, ended := n.upstreams()
				return begun >= uint64(len(served)) && ended == begun
			})
			if _, refused := watchAll(t, viewer.Origin, "b/", 5); refused > 0 {
				t.Errorf("%d tracks were refused after the others had ended", refused)
			}
		})
	}
}

// A relay that allows few streams for groups, as other implementations do, gets no more tracks than that.
func TestPeerWithFewGroupStreamsIsRefused(t *testing.T) {
	needGrants(t)
	h := hub(t)
	publishOpen(t, h.origin, "a/", 2*fewStreams)
	peer := dial(t, h.url("moqt", "/"), granting(1000, fewStreams))
	served, refused := watchAll(t, peer.Origin, "a/", 2*fewStreams)
	if counted := h.limited(t, "peer_streams"); len(served) < fewStreams-1 || counted != refused {
		t.Errorf("%d tracks are served, %d refused and %d counted", len(served), refused, counted)
	}
}

// Links get as many subscriptions as the memory holds, whoever has dialled.
func TestLinksAreHeldToTheMemory(t *testing.T) {
	const fit = 10
	middle := hub(t)
	source := start(t, linkedBy(middle, "moqt", ""))
	edge := hub(t, linkedBy(middle, "moqt", ""))
	for _, c := range []struct {
		prefix string
		short  *node
		fit    int
	}{{"a/", source, fit}, {"b/", middle, 2 * fit}} {
		source.linkSubscriptions.SetMost(1000)
		c.short.linkSubscriptions.SetMost(int64(c.fit))
		publishOpen(t, source.origin, c.prefix, 2*fit)
		served, refused := watchAll(t, edge.origin, c.prefix, 2*fit)
		if counted := c.short.limited(t, "link_memory"); len(served) != fit || counted < refused {
			t.Errorf("%s: %d tracks are served, %d refused and %d counted", c.prefix, len(served), refused, counted)
		}
		eventually(t, "refused tracks hold no memory", func() bool { return middle.linkSubscriptions.Taken() == int64(c.fit) })
	}
}

// A broadcast for which the cheapest route has no room takes another.
func TestRefusedBroadcastTakesAnotherRoute(t *testing.T) {
	const fit, tracks = 5, 20
	cheap, dear := hub(t), hub(t)
	cheap.linkSubscriptions.SetMost(fit)
	source := start(t, linkedBy(cheap, "moqt", ""), linkedBy(dear, "moqt", ""))
	edge := start(t, linkedBy(cheap, "moqt", ""), dialling(dear))
	publishOpen(t, source.origin, "a/", tracks)
	for i := range tracks {
		eventually(t, "the edge has both routes", func() bool { return len(edge.origin.Explain(fmt.Sprint("a/", i))) == 2 })
	}
	if _, refused := watchAll(t, edge.origin, "a/", tracks); refused > 0 || cheap.limited(t, "link_memory") == 0 {
		t.Errorf("%d tracks were refused to viewers, and %d to the edge", refused, cheap.limited(t, "link_memory"))
	}
}
