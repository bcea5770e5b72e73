package moqlite_test

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// TestPricesFallWithoutEnd: a price that falls a thousand times a second is sent to a viewer only a
// few times a second, and the last value is sent.
func TestPricesFallWithoutEnd(t *testing.T) {
	eachVersionTo06(t, lite.V06WIP, func(t *testing.T, v lite.Version) {
		relay := newSide(3)
		p := relay.pricer(t, v)
		p.say([]uint64{7}, lite.Cost{Warm: 60_000, Cold: 60_000})
		heard := relay.listener(t, v)
		heard.news()
		const seconds = 30
		for n := range uint64(seconds * 1000) {
			cost := 60_000 - n - 1
			p.stream.Write(lite.AnnounceUpdate{Hops: []uint64{7}, Cost: lite.Cost{Warm: cost, Cold: cost}}.Append(nil, v))
			time.Sleep(time.Millisecond)
		}
		time.Sleep(time.Second)
		synctest.Wait()
		said := heard.news() // in hexadecimal
		if most := 2 * 14 * (100 + 10*(seconds+1)); len(said) > most || len(said) < most/3 {
			t.Errorf("%d digits of news, want some below %d", len(said), most)
		}
		if last := fmt.Sprintf("%x", 30_000+1); !strings.HasSuffix(said, last) {
			t.Errorf("the news ends with %q, want the price with the link, %s", said[len(said)-20:], last)
		}
		if relay.counters.Egress.AnnouncesLate.Load() == 0 {
			t.Error("nothing is counted")
		}
	})
}

// TestHastyPeerWaits: announcements above the peer's limit are read at a limited rate, and none is
// lost.
func TestHastyPeerWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		relay := newSide(3)
		relay.conf.Limits = core.Limits{Announcements: 100}
		p := relay.pricer(t, lite.V06)
		p.say([]uint64{7}, lite.Cost{})
		var b []byte
		for n := range uint64(1100) {
			b = lite.AnnounceUpdate{Hops: []uint64{7}, Cost: lite.Cost{Warm: n, Cold: n}}.Append(b, p.v)
		}
		p.stream.Write(b)
		cost := func() uint64 { synctest.Wait(); return relay.origin.Explain(camera)[0].ReceivedCold }
		time.Sleep(5 * time.Second)
		if at := cost(); at < 590 || at > 610 {
			t.Errorf("after 5 s %d updates are read, want 600", at)
		}
		time.Sleep(6 * time.Second)
		if at := cost(); at != 1099 {
			t.Errorf("the price is %d in the end, want 1099", at)
		}
	})
}
