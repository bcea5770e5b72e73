package testnet

import (
	"fmt"
	"net/netip"
	"testing"
	"time"
)

// Link joins two hosts and nobody else: what is to reach a third, a program has to pass on.
type Link struct {
	t    testing.TB
	ends [2]end
}

// end is a link as one host has it.
type end struct {
	*Host
	device string
}

// Join links two hosts. Every packet takes delay, in either direction.
func Join(t testing.TB, a, b *Host, delay time.Duration) *Link {
	t.Helper()
	l := &Link{t: t, ends: [2]end{{a, "to-" + b.name}, {b, "to-" + a.name}}}
	switch {
	case delay == 0:
		l.wire()
	case hasNetem(a):
		l.wire()
		l.slow(delay)
	default:
		l.wireSlowly(delay)
	}
	l.ends[0].open(t, b)
	l.ends[1].open(t, a)
	return l
}

// wire makes the devices, as the ends of a cable.
func (l *Link) wire() {
	l.t.Helper()
	a, b := l.ends[0], l.ends[1]
	a.run(l.t, "", "ip", "link", "add", a.device, "type", "veth", "peer", "name", b.device, "netns", b.path())
}

// open makes the neighbour reachable. Nobody has to ask for its hardware address: on a bad link the
// answer would be lost for seconds, and behind a cut the system would tell programs that it is.
func (e end) open(t testing.TB, neighbour *Host) {
	t.Helper()
	for _, args := range [][]string{
		{"link", "set", e.device, "address", e.hardware(), "up"},
		{"neighbour", "add", neighbour.Addr, "lladdr", neighbour.hardware(), "dev", e.device, "nud", "permanent"},
		{"route", "add", neighbour.Addr, "dev", e.device, "src", e.Addr},
	} {
		e.run(t, "", "ip", args...)
	}
}

// hardware is the MAC address of the host on every link, made of its IP address.
func (h *Host) hardware() string {
	ip := netip.MustParseAddr(h.Addr).As4()
	return fmt.Sprintf("02:00:%02x:%02x:%02x:%02x", ip[0], ip[1], ip[2], ip[3])
}

// Lose makes the link lose so many packets of a hundred from now on, at most 99, in either direction.
func (l *Link) Lose(percent int) {
	l.t.Helper()
	l.filter(fmt.Sprintf("numgen random mod 100 < %d drop", percent))
}

// Cut lets nothing through any more, without a word to either side.
func (l *Link) Cut() { l.t.Helper(); l.filter("drop") }

// Mend ends a cut and every loss.
func (l *Link) Mend() { l.t.Helper(); l.filter("") }

// filter puts one rule in the place of the last one, for what comes out of the link.
func (l *Link) filter(rule string) {
	l.t.Helper()
	for _, e := range l.ends {
		// The first table is there for the second line, which fails where there is nothing to delete.
		e.run(l.t, fmt.Sprintf(`table netdev %[1]s
delete table netdev %[1]s
table netdev %[1]s {
	chain out {
		type filter hook ingress device %[1]s priority 0;
		%[2]s
	}
}`, e.device, rule), "nft", "-f", "-")
	}
}
