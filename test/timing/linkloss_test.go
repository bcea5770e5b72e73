//go:build timing

package timing

import (
	"context"
	"fmt"
	"runtime/debug"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/route"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session"
)

// silentSource never answers.
type silentSource struct{ moq.Source }

// TestSubscribeWhileLinkChanges prints the longest time that a subscription takes while a link with 100,000 broadcasts
// comes, and is lost.
func TestSubscribeWhileLinkChanges(t *testing.T) {
	const target = 50 * time.Millisecond
	check := func(t *testing.T, change string, rounds []time.Duration) {
		t.Helper()
		if median := rounds[len(rounds)/2]; median > target {
			t.Errorf("a subscription took %v while the link %s, want at most %v", median, change, target)
		}
	}
	t.Run("without garbage collection", func(t *testing.T) {
		defer debug.SetGCPercent(debug.SetGCPercent(-1))
		comes, lost := changeLink(t, 3)
		check(t, "comes", comes)
		check(t, "is lost", lost)
	})
	// A link that comes doubles the heap. On two cores, the collection that follows delays every goroutine, whatever lock it needs.
	if testtool.Long {
		t.Run("with garbage collection", func(t *testing.T) {
			_, lost := changeLink(t, 5)
			check(t, "is lost", lost)
		})
	}
}

// changeLink lets a link with 100,000 broadcasts come and go, and returns the longest subscription of each round, sorted.
// A second link has half of the broadcasts too, and a peer is told of all changes.
func changeLink(t *testing.T, rounds int) (comes, lost []time.Duration) {
	t.Helper()
	const broadcasts = 100_000
	origin := moq.NewOrigin(99, moq.NewCache(0))
	ctx, stop := context.WithCancel(t.Context())
	var background sync.WaitGroup
	defer background.Wait()
	defer stop()
	background.Go(func() { session.Keep(ctx, origin) })
	background.Go(func() {
		w := origin.Watch("", moq.Reader{ID: 3})
		defer w.Close()
		for _, err := w.Wait(ctx); err == nil; _, err = w.Wait(ctx) {
		}
	})
	own := moq.NewBroadcast(origin.Cache(), nil)
	if _, err := own.Create("video", moq.TrackInfo{}); err != nil {
		t.Fatal(err)
	}
	origin.Publish("own", own)

	connect := func(id uint64, paths int, publisher uint64) *moq.Neighbour {
		n := origin.Join(time.Now(), route.Link{ID: id, Trusted: true, Own: route.PriceOf(id)})
		for i := range paths {
			n.Announce(time.Now(), fmt.Sprintf("live/%d", i), silentSource{}, route.Route{Hops: []uint64{publisher, id}})
		}
		return n
	}
	connect(2, broadcasts/2, 7)
	for range rounds {
		var link *moq.Neighbour
		comes = append(comes, longestSubscription(t, origin, func() {
			link = connect(1, broadcasts, 7)
			origin.Watch("", moq.Reader{ID: 1}).Close()
		}))
		lost = append(lost, longestSubscription(t, origin, func() {
			link.Leave(time.Now())
			origin.Advance(time.Now().Add(time.Duration(len(comes)) * time.Minute)) // what the loss has left to do
		}))
		if n := origin.Len(); n != 1+broadcasts/2 {
			t.Fatalf("%d broadcasts are left, want %d", n, 1+broadcasts/2)
		}
	}
	slices.Sort(comes)
	slices.Sort(lost)
	t.Logf("while the link comes: %v; while it is lost: %v", comes, lost)
	return comes, lost
}

// longestSubscription subscribes every millisecond while change runs, and returns the longest time from when one was due.
func longestSubscription(t *testing.T, origin *moq.Origin, change func()) (longest time.Duration) {
	t.Helper()
	done := make(chan struct{})
	go func() { change(); close(done) }()
	for {
		due := time.Now().Add(time.Millisecond)
		select {
		case <-done:
			return longest
		case <-time.After(time.Until(due)):
		}
		b, _, err := origin.Find("own", moq.Reader{})
		if err != nil {
			t.Fatal(err)
		}
		sub, err := b.Subscribe(moq.TrackKey{Name: "video"}, moq.SubscribeOptions{}, nil)
		if err != nil {
			t.Fatal(err)
		}
		longest = max(longest, time.Since(due))
		sub.Close()
	}
}
