package ietf_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// TestSurplusIsRefused: announcements above the peer's limit are refused and counted. The session
// and earlier announcements continue; when some of those end, there is room for others.
func TestSurplusIsRefused(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		relay, publisher := newSide(t, 3), newSide(t, 1)
		relay.conf.Limits = core.Limits{Announcements: 3}
		_, served := join(t, v.ALPN(), publisher, relay)
		first := publisher.origin.Publish("0", moq.NewBroadcast(publisher.origin.Cache(), nil))
		for n := range 4 {
			time.Sleep(time.Second)
			publisher.origin.Publish(fmt.Sprint(n+1), moq.NewBroadcast(publisher.origin.Cache(), nil))
		}
		time.Sleep(5 * time.Second)
		synctest.Wait()
		if got := relay.origin.Paths("", moq.Reader{}); fmt.Sprint(got) != "[0 1 2]" {
			t.Errorf("the relay knows %v, want the first three", got)
		}
		if n := relay.counters.Limited.Of(core.LimitAnnouncements); n != 2 {
			t.Errorf("%d refusals counted, want 2", n)
		}
		first.Withdraw()
		time.Sleep(time.Second)
		publisher.origin.Publish("later", moq.NewBroadcast(publisher.origin.Cache(), nil))
		time.Sleep(time.Second)
		synctest.Wait()
		if got := relay.origin.Paths("", moq.Reader{}); fmt.Sprint(got) != "[1 2 later]" {
			t.Errorf("the relay knows %v, want one more", got)
		}
		select {
		case err := <-served.ended:
			t.Errorf("the session ended: %v", err)
		default:
		}
	})
}

// TestPathsBeyondTheWire: a path that is too long for a namespace is not announced to peers that
// use MoQ Transport, and one that is too long including the relay's root is refused.
func TestPathsBeyondTheWire(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		relay, publisher, viewer := newSide(t, 3), newSide(t, 1), newSide(t, 2)
		_, watched := join(t, v.ALPN(), viewer, relay)
		relay.access.Root = strings.Repeat("root/", 30) + "x"
		_, served := join(t, v.ALPN(), publisher, relay)
		for _, path := range []string{"a/b", "fits"} {
			publisher.origin.Publish(path, moq.NewBroadcast(publisher.origin.Cache(), nil))
		}
		relay.origin.Publish(strings.Repeat("x", moqt.MaxFullName+1), moq.NewBroadcast(relay.origin.Cache(), nil))
		time.Sleep(time.Second)
		synctest.Wait()
		if got := viewer.origin.Paths("", moq.Reader{}); len(got) != 1 || !strings.HasSuffix(got[0], "/x/fits") {
			t.Errorf("the viewer knows %d, want the one that fits", len(got))
		}
		if len(watched.ended) > 0 || len(served.ended) > 0 {
			t.Error("a session has ended")
		}
		if n := relay.counters.Limited.Of(core.LimitPaths); n != 1 {
			t.Errorf("%d refusals counted, want 1", n)
		}
	})
}

// TestAnnouncementsAreNoRequests: a peer that advertises each broadcast with its own request can
// have as many as one that lists them.
func TestAnnouncementsAreNoRequests(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		relay, publisher := newSide(t, 3), newSide(t, 1)
		relay.conf.Limits = core.Limits{Announcements: 50, Requests: 2, Subscriptions: 2}
		join(t, v.ALPN(), publisher, relay)
		for n := range 50 {
			publisher.origin.Publish(fmt.Sprint(n), moq.NewBroadcast(publisher.origin.Cache(), nil))
		}
		time.Sleep(20 * time.Second)
		synctest.Wait()
		if n, refused := relay.origin.Len(), relay.counters.Limited.Load(); n != 50 || refused != 0 {
			t.Errorf("the relay knows %d and refused %d, want all 50", n, refused)
		}
	})
}
