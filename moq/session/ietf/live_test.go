package ietf_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/sessiontest"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// A broadcast reaches a viewer whichever of the two protocols each side uses: existing groups, new
// ones, and the end.
func TestLive(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		for _, way := range [][2]string{{v.ALPN(), v.ALPN()}, {liteALPN, v.ALPN()}, {v.ALPN(), liteALPN}} {
			m := newMesh(t, way[0], way[1])
			w := m.create(t)
			write(t, w, 0, "zero")
			sub := m.viewer.subscribe(t, moq.SubscribeOptions{MaxAge: moq.Unlimited})
			write(t, w, 1, "one")
			write(t, w, 2, "")
			if got, want := groups(t, sub), []string{"zero", "one", ""}; !slices.Equal(got, want) {
				t.Errorf("%s: got %q, want %q", way, got, want)
			}
			w.Finish()
			time.Sleep(time.Second)
			if end, known, complete, err := sub.End(); end != 3 || !known || !complete || err != nil {
				t.Errorf("%s: the track ends at %d (known %t, complete %t, %v), want 3", way, end, known, complete, err)
			}
			m.handle.Withdraw()
			synctest.Wait()
			if paths := m.viewer.origin.Paths("", moq.Reader{}); len(paths) > 0 {
				t.Errorf("%s: %q is still announced", way, paths)
			}
		}
	})
}

// A publisher without a hop id counts as another one after it has reconnected, and relays further
// on can see that.
func TestAnonymousPublisherReturns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, down := range []string{liteALPN, moqt.Draft18.ALPN(), moqt.Draft22.ALPN()} {
			relay, next := newSide(t, 3), newSide(t, 4)
			next.access.Peer = true
			join(t, down, next, relay)
			seen := make(map[uint64]bool)
			for range 2 {
				publisher := newSide(t, 0)
				up, _ := join(t, moqt.Draft14.ALPN(), publisher, relay)
				publisher.origin.Publish(camera, moq.NewBroadcast(publisher.origin.Cache(), nil))
				synctest.Wait()
				routes := next.origin.Explain(camera)
				if len(routes) != 1 || routes[0].Hops[0] == 0 || seen[routes[0].Hops[0]] {
					t.Fatalf("%s: routes %+v after %v", down, routes, seen)
				}
				seen[routes[0].Hops[0]] = true
				up.Close(core.CodeNoError, "")
				time.Sleep(time.Second)
			}
		}
	})
}

// TestReturningViewer: a returning viewer does not get groups that were live when the last viewer
// left.
func TestReturningViewer(t *testing.T) {
	eachDraft(t, func(t *testing.T, v moqt.Version) {
		m := newMesh(t, v.ALPN(), liteALPN)
		sessiontest.Return(t, m.viewer.origin, m.create(t))
	})
}
