package simlink_test

import (
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/simlink"
)

// pair returns two hosts: everything uses the second one's line.
func pair(t *testing.T, line simlink.Line) (n *simlink.Network, from, to *simlink.Host) {
	t.Helper()
	n = simlink.New(t, 1)
	return n, n.Host("10.0.0.1:1", simlink.Line{}), n.Host("10.0.0.2:1", line)
}

// addrOf returns an address in 16 bytes, like resolvers.
func addrOf(h *simlink.Host) *net.UDPAddr {
	at := *h.LocalAddr().(*net.UDPAddr)
	at.IP = at.IP.To16()
	return &at
}

// arrivals sends packets of 1000 bytes at once and returns when each arrived, until one is late by
// a second.
func arrivals(t *testing.T, from, to *simlink.Host, count int) (after []time.Duration) {
	t.Helper()
	start := time.Now()
	for i := range count {
		if _, err := from.WriteTo(append([]byte{byte(i)}, make([]byte, 999)...), addrOf(to)); err != nil {
			t.Fatal(err)
		}
	}
	b := make([]byte, 2000)
	last := -1
	for {
		to.SetReadDeadline(time.Now().Add(time.Second))
		n, addr, err := to.ReadFrom(b)
		if err != nil {
			return after
		}
		if n != 1000 || addr.String() != from.LocalAddr().String() || int(b[0]) <= last {
			t.Errorf("%d bytes from %v, number %d after %d", n, addr, b[0], last)
		}
		last = int(b[0])
		after = append(after, time.Since(start))
	}
}

func TestDelay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, from, to := pair(t, simlink.Line{Delay: 20 * time.Millisecond})
		got := arrivals(t, from, to, 50)
		if len(got) != 50 || got[0] != 20*time.Millisecond || got[49] != 20*time.Millisecond {
			t.Errorf("%d packets after %v, want 50 after 20ms", len(got), got)
		}
	})
}

func TestRateAndQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, from, to := pair(t, simlink.Line{Rate: 100_000, Queue: 10_000})
		got := arrivals(t, from, to, 50)
		if len(got) != 10 || got[0] != 10*time.Millisecond || got[9] != 100*time.Millisecond {
			t.Errorf("%d packets after %v, want 10, each 10ms after the one before", len(got), got)
		}
		if n.Dropped() != 40 {
			t.Errorf("%d packets dropped, want 40", n.Dropped())
		}
	})
}

func TestLoss(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, from, to := pair(t, simlink.Line{Loss: 0.2})
		got := 0
		for range 10 {
			got += len(arrivals(t, from, to, 100))
		}
		if got < 700 || got > 900 || got+n.Dropped() != 1000 {
			t.Errorf("%d of 1000 packets came, %d were dropped, want 800", got, n.Dropped())
		}
		to.Cut()
		if got := arrivals(t, from, to, 10); len(got) != 0 {
			t.Errorf("%d packets over a cut line", len(got))
		}
	})
}

// Packets to unknown addresses are lost without an error.
func TestNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, from, _ := pair(t, simlink.Line{})
		if _, err := from.WriteTo([]byte("x"), &net.UDPAddr{IP: net.IPv6loopback, Port: 7}); err != nil {
			t.Error(err)
		}
	})
}

// A packet above the MTU is lost, later ones pass.
func TestMTU(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, from, to := pair(t, simlink.Line{MTU: 999})
		if got := arrivals(t, from, to, 5); len(got) != 0 || n.Dropped() != 5 {
			t.Errorf("%d packets came and %d were dropped, want all 5 dropped", len(got), n.Dropped())
		}
		to.Set(simlink.Line{MTU: 1000})
		if got := arrivals(t, from, to, 5); len(got) != 5 {
			t.Errorf("%d packets, want 5", len(got))
		}
	})
}

// Others know a host that has moved only by its new address.
func TestMove(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, from, to := pair(t, simlink.Line{})
		from.Move("10.0.0.3:7")
		if _, err := from.WriteTo([]byte("x"), addrOf(to)); err != nil {
			t.Fatal(err)
		}
		b := make([]byte, 10)
		_, addr, err := to.ReadFrom(b)
		if err != nil || addr.String() != "10.0.0.3:7" {
			t.Fatalf("from %v, %v; want 10.0.0.3:7", addr, err)
		}
		to.WriteTo([]byte("lost"), addrOf(from))
		to.WriteTo([]byte("found"), addr)
		if n, _, err := from.ReadFrom(b); err != nil || string(b[:n]) != "found" {
			t.Errorf("read %q, %v; want what was sent to the new address", b[:n], err)
		}
	})
}
