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
		if g.flooded(now, netip.Addr{}) {
			return g
		}
	}
	t.Fatal("1,000 handshakes at once were accepted")
	return nil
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
	a, b := netip.MustParseAddrPort("192.0.2.1:1"), netip.MustParseAddrPort("192.0.2.1:2")
	first, _ := g.postpone(now, a, retry)
	if wait, again := g.postpone(now, a, retry); wait != first || !again {
		t.Errorf("waits of %v and %v for two packets of one client; the second counts again: %v", first, wait, !again)
	}
	if next, _ := g.postpone(now, b, retry); next < first || next >= retry {
		t.Errorf("a wait of %v for the client after one with %v", next, first)
	}
	g.cordoned = true
	if wait, _ := g.postpone(now, netip.MustParseAddrPort("192.0.2.1:3"), retry); wait != retry {
		t.Errorf("a wait of %v at a full relay, want admission.retry_ms", wait)
	}
	if wait, _ := g.postpone(now.Add(sameHello), b, retry); wait != 0 {
		t.Errorf("a wait of %v for a client that returns when there is time", wait)
	}
}

// TestRefusedBrowserDoesNotFallBack: the WebSocket that follows a refused QUIC handshake is refused too, although there
// is time for a handshake by then.
func TestRefusedBrowserDoesNotFallBack(t *testing.T) {
	now := time.Now()
	g := stormed(t, now)
	browser, encoder := netip.MustParseAddrPort("192.0.2.1:1"), netip.MustParseAddr("192.0.2.1")
	if wait, _ := g.postpone(now, browser, 0); wait == 0 {
		t.Fatal("not refused in a storm")
	}
	soon := now.Add(sameHello / 2)
	if !g.flooded(soon, browser.Addr()) {
		t.Error("the refused browser got in over TCP")
	}
	if g.flooded(soon, netip.MustParseAddr("192.0.2.2")) {
		t.Error("a client that has no UDP is refused, although there is time")
	}
	if g.flooded(now.Add(sameHello), browser.Addr()) {
		t.Error("the address is still refused after a second")
	}
	g = stormed(t, now)
	g.postpone(now, browser, 0)
	if g.addFeeder(encoder); g.flooded(soon, encoder) {
		t.Error("a publisher at the browser's address is refused")
	}
}
