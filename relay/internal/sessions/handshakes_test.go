package sessions

import (
	"net/netip"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/admission"
	"github.com/moqmesh/moqmesh/relay/conf"
	"github.com/moqmesh/moqmesh/relay/internal/joins"
)

// stormed returns an admitter that a crowd has left no time for handshakes.
func stormed(t *testing.T, now time.Time) *admitter {
	t.Helper()
	g, c := new(admitter), conf.Default().Admission
	g.paceBy(joins.Reading{Usage: admission.Usage{At: now, CPUs: 1}, Cause: admission.CPU, Rule: ruleOf(&c)})
	for range 1000 {
		if g.postpone(now, netip.Addr{}, 0) > 0 {
			return g
		}
	}
	t.Fatal("1,000 handshakes at once were accepted")
	return nil
}

// postpone returns when a QUIC client is told to return; 0 = it is not refused.
func (g *admitter) postpone(now time.Time, from netip.Addr, least time.Duration) time.Duration {
	_, retry := g.queue(now, from, least)
	return retry
}

func TestPublisherGetsThroughAStorm(t *testing.T) {
	now, encoder := time.Now(), netip.MustParseAddr("192.0.2.1")
	g := stormed(t, now)
	if !g.flooded(now, encoder) {
		t.Error("an unknown address got a handshake")
	}
	g.addFeeder(encoder)
	got := 0
	for got < 1000 && !g.flooded(now, encoder) {
		got++
	}
	if got != feederHandshakes {
		t.Errorf("a publisher's address got %d handshakes, want %d", got, feederHandshakes)
	}
}

func TestFeedersAreBounded(t *testing.T) {
	var f feeders
	addr := netip.MustParseAddr("10.0.0.0")
	for range maxFeeders + 100 {
		addr = addr.Next()
		f.add(addr)
	}
	if len(f.addrs) != maxFeeders || !f.allow(time.Now(), addr) {
		t.Errorf("%d addresses are kept, want %d with the newest", len(f.addrs), maxFeeders)
	}
}

func TestWaitOfARefusedClient(t *testing.T) {
	const retry = 2 * time.Second
	now := time.Now()
	g := stormed(t, now)
	from := netip.MustParseAddr("192.0.2.1")
	first := g.postpone(now, from, retry)
	if next := g.postpone(now, from, retry); next < first || next >= retry {
		t.Errorf("a wait of %v for the client after one with %v", next, first)
	}
	g.cordoned = true
	if wait := g.postpone(now, from, retry); wait != retry {
		t.Errorf("a wait of %v at a full relay, want admission.retry_ms", wait)
	}
	if wait := g.postpone(now.Add(200*time.Millisecond), from, retry); wait != 0 {
		t.Errorf("a wait of %v for another client at that address when there is time", wait)
	}
}

// TestRefusedBrowserDoesNotFallBack: the WebSocket that follows a refused QUIC handshake is refused too, although there
// is time for a handshake by then.
func TestRefusedBrowserDoesNotFallBack(t *testing.T) {
	now := time.Now()
	g := stormed(t, now)
	browser := netip.MustParseAddr("192.0.2.1")
	if wait := g.postpone(now, browser, 0); wait == 0 {
		t.Fatal("not refused in a storm")
	}
	soon := now.Add(fallbackTime / 2)
	if !g.flooded(soon, browser) {
		t.Error("the refused browser got in over TCP")
	}
	if g.flooded(soon, netip.MustParseAddr("192.0.2.2")) {
		t.Error("a client that has no UDP is refused, although there is time")
	}
	if g.flooded(now.Add(fallbackTime), browser) {
		t.Error("the address is still refused after a second")
	}
	g = stormed(t, now)
	g.postpone(now, browser, 0)
	if g.addFeeder(browser); g.flooded(soon, browser) {
		t.Error("a publisher at the browser's address is refused")
	}
}
