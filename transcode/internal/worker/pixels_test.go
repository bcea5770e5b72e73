package worker

import (
	"errors"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// plainLoad is the pixel rate of the 54p rendition of the source plain.
const plainLoad = (192*108 + 96*54) * 30_000 / 1001

func TestOnlyEncodersCountAgainstThePixelRate(t *testing.T) {
	t.Parallel()
	s := newStudio(t, func(c *Config) { c.Pixels, c.Linger = plainLoad+100, 50*time.Millisecond })
	for _, name := range []string{"a/1", "a/2", "a/3"} {
		s.publish(name, plain)
	}
	first, _ := s.take("a/1")
	second, _ := s.take("a/2")
	s.listed(first, "54p")
	s.listed(second, "54p")
	if s.Full() || s.PixelRate() != 0 || s.Encoded.Load() != 0 {
		t.Fatalf("two catalogs take %d pixels a second, and %d slots", s.PixelRate(), s.Encoded.Load())
	}

	v := s.play("a/3")
	if rate := s.PixelRate(); rate < plainLoad-100 || !s.Full() || s.BroadcastLimit() != 1 {
		t.Errorf("%d pixels a second, want %d; full: %v, with a limit of %d broadcasts", rate, plainLoad, s.Full(), s.BroadcastLimit())
	}
	s.listed(first)
	s.listed(second)
	await(t, "relays are sent elsewhere", func() bool { return s.price("a/1") == 1+busySurcharge && s.price("a/3") == 1 })
	s.expectShortages(apitypes.Shortage{Resource: "pixels", Scope: "a"})
	if n := s.LoadsRefused.Load(); n != 2 {
		t.Errorf("%d refusals, want 2", n)
	}

	v.leave()
	s.watch(first, s.listed(first, "54p")["54p"]).awaitGroups(t, 1)
}

func TestAccountsShareThePixelRate(t *testing.T) {
	t.Parallel()
	s := newStudio(t, func(c *Config) { c.Pixels = 2*plainLoad + 100 })
	for _, name := range []string{"a/1", "a/2", "b/1"} {
		s.publish(name, plain)
	}
	s.play("a/1")
	lost := s.play("a/2")
	await(t, "a surcharge that relays have had time to see", func() bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		o := s.offers["b/1"]
		return o.price > 1 && time.Since(o.pricedAt) >= evictionDelay
	})
	s.play("b/1")
	lost.expectEviction(t)
	await(t, "one encoder for each account", func() bool { return s.Encoders.Load() == 2 && s.LoadsEvicted.Load() == 1 })
	s.expectShortages(apitypes.Shortage{Resource: "pixels", Scope: "a"})
}

func TestWhoMayEvictALoad(t *testing.T) {
	w := New(Config{Pixels: 100, Memory: 1 << 30, Cost: 1})
	now, evictions := time.Now(), 0
	start := func(o *offer, account string, pixelRate int64) error {
		_, err := w.startEncoder(now, o, &load{account: account, pixelRate: pixelRate, evict: func() { evictions++ }})
		return err
	}
	large := &offer{path: "a/1", price: 1}
	must(t, start(large, "a", 1000)) // more than the limit, but alone
	must(t, start(large, "a", 0))    // its audio
	for name, o := range map[string]*offer{
		"at the old price":         {path: "b/1", price: 1},
		"just after the surcharge": {path: "b/1", price: 1 + busySurcharge, pricedAt: now.Add(1 - evictionDelay)},
	} {
		if err := start(o, "b", 10); !errors.Is(err, errNoRoom) || evictions > 0 {
			t.Errorf("a request %s: %v, with %d evictions", name, err, evictions)
		}
	}
	must(t, start(&offer{path: "b/1", price: 1 + busySurcharge, pricedAt: now.Add(-evictionDelay)}, "b", 10))
	if evictions != 1 || w.PixelRate() != 10 || w.Refused.Load() != 2 {
		t.Errorf("%d evictions, %d refusals and %d pixels a second; want 1, 2 and 10", evictions, w.Refused.Load(), w.PixelRate())
	}
}
