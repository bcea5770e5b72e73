package moqlite_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/lite07"
)

func watchPrefixes(paths ...string) (m lite07.AnnounceRequest) {
	for _, path := range paths {
		m.Add = append(m.Add, lite07.Prefix{Path: path})
	}
	return m
}

func claimOf(path, identity string) lite07.AnnounceStart {
	return lite07.AnnounceStart{Suffix: path, Identity: lite07.Identity{Text: identity}}
}

// expectClaims compares what the relay has announced since the last call, and returns the last claim.
func (p *peer07) expectClaims(want string) (last lite07.AnnounceStart) {
	p.t.Helper()
	time.Sleep(time.Second)
	var got []string
	messages, _ := p.claims.take()
	for _, m := range messages {
		switch m := m.(type) {
		case lite07.AnnounceOK:
			got = append(got, "ok")
		case lite07.PrefixSynced:
			got = append(got, fmt.Sprint("synced ", m.Prefix))
		case lite07.AnnounceStart:
			last = m
			got = append(got, m.Suffix+" as "+map[bool]string{true: "minted", false: m.Identity.Text}[m.Identity.Minted]+strings.Repeat("^", int(m.Above)))
		case lite07.AnnounceUpdate:
			got = append(got, fmt.Sprintf("%d in epoch %d", m.ID, m.Epoch))
		case lite07.AnnounceEnd:
			got = append(got, fmt.Sprint("end ", m.ID))
		}
	}
	if got := strings.Join(got, ", "); got != want {
		p.t.Errorf("got  %s\nwant %s", got, want)
	}
	return last
}

func TestPrefixesAreEdited07(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		relay := newSide(3)
		for _, path := range []string{"a/1", "a/.hidden", "b", `a/\x80`, "c/1"} {
			relay.publish(path)
		}
		p := dial07(t, relay)
		p.announce(watchPrefixes("a"))
		p.expectClaims("ok, a/1 as minted, synced 0")
		p.announce(lite07.AnnounceRequest{More: true, Remove: []uint64{0}}, watchPrefixes("b/x/y"))
		relay.publish("a/2")
		p.expectClaims("ok, b/x/y as minted^^, synced 1")
		if n := relay.counters.Limited.Of(core.LimitPaths); n != 1 {
			t.Errorf("%d paths are counted that 07 cannot carry, want 1", n)
		}
	})
}

// TestIdentities07: viewers at every relay are told the publisher's identity, and get only the broadcast that they name.
func TestIdentities07(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		first, edge := relay07(t, 3), relay07(t, 4)
		join(t, lite.V06, edge, first)
		publisher, viewer := dial07(t, first), dial07(t, edge)
		viewer.announce(watchPrefixes(""))
		publisher.announce(lite07.AnnounceOK{}, claimOf(camera, "one"))
		viewer.expectClaims("ok, synced 0, room/cam as one")
		b := edge.remote(t)

		publisher.announce(lite07.AnnounceUpdate{Epoch: 1})
		viewer.expectClaims("0 in epoch 1")

		replica := dial07(t, first)
		again := claimOf(camera, "one")
		again.Epoch = 1
		replica.announce(lite07.AnnounceOK{}, again)
		publisher.Close(core.CodeNoError, "")
		if viewer.expectClaims(""); edge.remote(t) != b {
			t.Error("a replica does not continue the broadcast")
		}

		next := claimOf("cam", "two")
		next.Base, next.Keep = 1, 1
		replica.announce(next, lite07.AnnounceEnd{})
		time.Sleep(time.Second)
		if claims, _ := viewer.claims.take(); len(claims) != 2 || wireText(edge.remote(t)) != "two" {
			t.Errorf("after a restart the viewer is told %+v", claims)
		}
		stale := cameraTrack
		stale.Identity.Text = "one"
		viewer.subscribe(lite07.Subscribe{Track: stale, Ranges: []lite07.Range{live(0)}}).expect(false, "reset unroutable")

		viewer.subscribe(ranges(live(0)))
		if _, _, m := replica.describe(lite07.TrackInfo{}); m.Identity.Text != "two" {
			t.Errorf("the publisher is asked for %+v", m.Target)
		}
	})
}

func wireText(b *moq.Broadcast) string { return b.Identity().Text }

// TestMintedIdentity07: a publisher on an earlier version has the same identity at every relay, and a new one for its next show.
func TestMintedIdentity07(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		publisher, first, edge := newSide(1), relay07(t, 3), relay07(t, 4)
		join(t, lite.V04, publisher, first)
		join(t, lite.V06, edge, first)
		near, far := dial07(t, first), dial07(t, edge)
		near.announce(watchPrefixes(""))
		far.announce(watchPrefixes(""))
		b := moq.NewBroadcast(publisher.origin.Cache(), nil)
		show := publisher.origin.Publish(camera, b)
		here, there := near.expectClaims("ok, synced 0, room/cam as minted"), far.expectClaims("ok, synced 0, room/cam as minted")
		show.Withdraw()
		far.expectClaims("end 0")
		publisher.origin.Publish(camera, b)
		if next := far.expectClaims("room/cam as minted"); here.Identity != there.Identity || next.Identity == there.Identity {
			t.Errorf("the identities are %v and %v, and then %v", here.Identity, there.Identity, next.Identity)
		}
	})
}

// TestRelayLinksAsAClient07: a relay with a node id gets claims without routes, and nothing circles.
func TestRelayLinksAsAClient07(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const theirs = 1<<63 + 5
		first, edge := relay07(t, 3), relay07(t, 4)
		join(t, lite.V06, edge, first)
		in, out := dial07(t, first), dial07(t, edge)
		own := claimOf(camera, "theirs")
		own.Chain = []uint64{theirs}
		in.announce(watchPrefixes(""), lite07.AnnounceOK{}, own)
		in.expectClaims("ok, synced 0")
		first.publish("ours")
		time.Sleep(time.Second)
		out.announce(watchPrefixes("ours"))
		back := out.expectClaims("ok, ours as minted, synced 0")
		back.Suffix, back.Chain = "loop", append(back.Chain, theirs)
		if in.announce(back); first.known() != "ours room/cam" {
			t.Errorf("after the claim %+v the relay has %q", back, first.known())
		}
	})
}

func TestViolations07(t *testing.T) {
	announces := func(messages ...lite07.Message) func(*peer07) {
		return func(p *peer07) { p.announce(messages...) }
	}
	updates := func(m lite07.SubscribeUpdate) func(*peer07) {
		return func(p *peer07) { p.subscribe(ranges(lite07.Range{})).send(m) }
	}
	for name, act := range map[string]func(*peer07){
		"overlapping prefixes": announces(watchPrefixes("a", "a/b")),
		"unknown prefix":       announces(watchPrefixes("a"), lite07.AnnounceRequest{Remove: []uint64{1}}),
		"unknown claim":        announces(lite07.AnnounceEnd{}),
		"unknown base":         announces(lite07.AnnounceStart{Base: 1, Identity: lite07.Identity{Text: "i"}}),
		"a claim twice":        announces(claimOf("a", "i"), claimOf("a", "i")),
		"a route":              announces(rawMessage{7, 0}),
		"two announce streams": func(p *peer07) { p.announce(); p.announcing = nil; p.announce() },
		"no range":             func(p *peer07) { p.subscribe(ranges()) },
		"no range left":        updates(lite07.SubscribeUpdate{Remove: []uint64{0}}),
		"unknown range":        updates(lite07.SubscribeUpdate{Retune: []lite07.Retune{{Range: 1}}}),
		"an age for history":   updates(lite07.SubscribeUpdate{Retune: []lite07.Retune{{MaxAge: time.Second}}}),
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				relay := newSide(3)
				relay.publishTrack(t, timedInfo)
				p := dial07(t, relay)
				act(p)
				if closed, ok := errors.AsType[*core.CloseError](<-p.session.ended); !ok || closed.Code != core.CodeProtocolViolation {
					t.Errorf("the session ends with %v", closed)
				}
			})
		})
	}
}

type rawMessage []byte

func (m rawMessage) Append(b []byte) []byte { return append(b, m...) }

// TestAnnounceStreamBeforeSetup07: stopping that stream would end the session.
func TestAnnounceStreamBeforeSetup07(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		relay := newSide(3)
		conn, other := newFakeConns()
		relay.run(t, other, lite.V07, true)
		(&peer07{fakeConn: conn, t: t}).announce(lite07.AnnounceOK{}, claimOf(camera, "i"))
		say(t, conn, lite.Setup{}.Append(lite.StreamSetup.Append(nil, lite.V07), lite.V07))
		if synctest.Wait(); relay.known() != camera {
			t.Errorf("the relay has %q", relay.known())
		}
	})
}
