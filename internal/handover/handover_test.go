package handover

import (
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/route"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/token"
)

type silentSource struct{}

func (silentSource) Open(*moq.TrackWriter)                                      {}
func (silentSource) Fetch(moq.TrackKey, *moq.GroupWriter, uint64, uint8) func() { return nil }

// expectFlushed checks which broadcasts an action closes.
func expectFlushed(t *testing.T, origin *moq.Origin, action func(), want ...string) {
	t.Helper()
	paths, before := origin.Paths("", moq.Reader{Hidden: true}), make(map[string]*moq.Broadcast)
	for _, path := range paths {
		before[path], _, _ = origin.Find(path, moq.Reader{})
	}
	action()
	synctest.Wait()
	if got := slices.DeleteFunc(paths, func(path string) bool { return before[path].Err() == nil }); !slices.Equal(got, want) {
		t.Errorf("flushed %q, want %q", got, want)
	}
}

func handedOver(name string, opens time.Time) *token.ScopeFile {
	return &token.ScopeFile{Scopes: map[string]token.Account{
		"tn": {Nested: []string{"show/backstage"}, Handovers: map[string]int64{name: opens.UnixMilli()}},
	}}
}

func TestOnlyTheFormerOwnerIsFlushed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		origin := moq.NewOrigin(1, moq.NewCache(0))
		relay, publisher := origin.Join(time.Now(), route.Link{ID: 2}), origin.Join(time.Now(), route.Link{ID: 3})
		for _, path := range []string{"tn/show", "tn/show/.rewind/r.hang", "tn/show/backstage", "tn/show/cam", "tn/showcase", "tn2/show"} {
			relay.Announce(time.Now(), path, silentSource{}, route.Route{Hops: []uint64{9, 2}})
		}
		publisher.Announce(time.Now(), "tn/show/here", silentSource{}, route.Route{Hops: []uint64{3}})

		file := handedOver("show", time.Now().Add(3*time.Second))
		expectFlushed(t, origin, func() { Flush(origin, nil, file) }, "tn/show", "tn/show/cam")
		expectFlushed(t, origin, func() { time.Sleep(3 * time.Second) }, "tn/show", "tn/show/cam")
		expectFlushed(t, origin, func() { Flush(origin, file, file) })

		// A relay that learns late spares the successor.
		relay.Withdraw(time.Now(), "tn/show")
		relay.Announce(time.Now(), "tn/show", silentSource{}, route.Route{Hops: []uint64{10, 2}})
		expectFlushed(t, origin, func() { Flush(origin, nil, file) }, "tn/show/cam")
		expectFlushed(t, origin, func() { Flush(origin, file, handedOver("", time.Now())) }, "tn/show/backstage", "tn/show/cam", "tn/showcase")
	})
}

func TestLingeringBroadcastIsFlushed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		origin := moq.NewRoutedOrigin(route.Config{Self: 1, Linger: time.Minute}, moq.NewCache(0))
		connect := func() *moq.Neighbour {
			relay := origin.Join(time.Now(), route.Link{ID: 2})
			relay.Announce(time.Now(), "tn/show", silentSource{}, route.Route{Hops: []uint64{9, 2}})
			return relay
		}
		connect().Leave(time.Now())
		time.Sleep(time.Second)
		expectFlushed(t, origin, func() { Flush(origin, nil, handedOver("show", time.Now())) }, "tn/show")
		if _, _, err := origin.Find("tn/show", moq.Reader{}); !errors.Is(err, moq.ErrUnroutable) {
			t.Errorf("while the link is down: %v", err)
		}
		connect()
		if b, _, err := origin.Find("tn/show", moq.Reader{}); err != nil || b.Err() != nil {
			t.Errorf("when it is back: %v", err)
		}
	})
}
