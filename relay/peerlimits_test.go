package relay

import (
	"fmt"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/relay/conf"
)

// Limits of one session are for clients. A link between relays carries what all of
// theirs have, whoever dialled it.
func TestPeersAreNotClients(t *testing.T) {
	few := func(c *conf.Relay) {
		c.Limits.AnnouncementsPerSession, c.Limits.SubscriptionsPerSession = 2, 2
	}
	a := hub(t, few)
	b := start(t, few, dialling(a))
	const each = 10
	tracks := make(map[*node][]*moq.TrackWriter)
	for i := range each {
		for name, n := range map[string]*node{"a": a, "b": b} {
			broadcast := moq.NewBroadcast(n.origin.Cache(), nil)
			w, err := broadcast.Create("video", moq.TrackInfo{})
			if err != nil {
				t.Fatal(err)
			}
			n.origin.Publish(fmt.Sprint(name, i), broadcast)
			tracks[n] = append(tracks[n], w)
		}
	}
	for name, n := range map[string]*node{"a": a, "b": b} {
		eventually(t, name+" knows all", func() bool { return n.origin.Len() == 2*each })
	}
	for name, n := range map[string]*node{"a": b, "b": a} { // who reads the other's
		for i := range each {
			b, _, err := n.origin.Find(fmt.Sprint(name, i), moq.Reader{})
			if err != nil {
				t.Fatal(err)
			}
			subscribe(t, b, "video")
		}
	}
	for _, all := range tracks {
		for _, w := range all {
			eventually(t, "all are pulled", func() bool { d, _ := w.Demand(); return d.Subscribers == 1 })
		}
	}
	for name, n := range map[string]*node{"a": a, "b": b} {
		if got := n.sessions.Tiers.Get("").Limited.Load(); got != 0 {
			t.Errorf("%s refused %d times", name, got)
		}
	}
}

// A link whose relay has a token of its own carries as much as any, though the relay that is dialled sees a client.
func TestLinkWithATokenCarriesAll(t *testing.T) {
	k, keyFile := signer(t, "root")
	query := signed(t, k, time.Time{}, "")
	h := start(t, withKey(keyFile))
	edge := start(t, func(c *conf.Relay) {
		c.Connect.TLS.Insecure = true
		c.Cluster.Connect = conf.Peers{{URL: h.url("moqt", "/"+query)}}
	})
	const many = 1400 // more than a client may announce
	for i := range many {
		edge.origin.Publish(fmt.Sprint("cam", i), moq.NewBroadcast(edge.origin.Cache(), nil))
	}
	eventually(t, "the hub knows all", func() bool { return h.origin.Len() == many })
	if got := h.sessions.Tiers.Get("").Limited.Load(); got != 0 {
		t.Errorf("%d refusals counted, want none", got)
	}
}

// Whose token is for a part, or who comes by public rules, has the limit of a client. What exceeds it is refused; the
// session and the rest stay.
func TestClientsKeepTheirLimit(t *testing.T) {
	k, keyFile := signer(t, "root")
	few := func(c *conf.Relay) { c.Limits.AnnouncementsPerSession = 2 }
	h := start(t, few, func(c *conf.Relay) { c.Auth.Key = keyFile })
	refused := func() uint64 { return h.sessions.Tiers.Get("").Limited.Of(session.LimitAnnouncements) }
	for _, query := range []string{"", signed(t, k, time.Time{}, "", "cam*")} {
		p, before := dial(t, h.url("moqt", "/"+query)), refused()
		for i := range 5 {
			p.publish(t, fmt.Sprint("cam", i), "video")
		}
		eventually(t, "the surplus is refused", func() bool { return refused() == before+3 })
		if got := len(h.origin.Paths("", moq.Reader{})); got != 2 {
			t.Errorf("%d broadcasts are known, want 2", got)
		}
		p.leave()
		eventually(t, "all are gone", func() bool { return h.origin.Len() == 0 })
	}
}
