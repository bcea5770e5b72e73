// Package quicbuild tells which quic-go a program was built with, and what it lacks unless that is the copy that
// build/quic makes.
package quicbuild

import (
	"time"

	"github.com/quic-go/quic-go"
)

// Unmodified reports whether the program was built with unmodified quic-go. The copy has all additions or none, so
// one method of it tells.
func Unmodified() bool {
	_, ours := any((*quic.Conn)(nil)).(interface {
		SetCongestionControl(func(packet int, rtt time.Duration) any)
	})
	return !ours
}

// additions are what unmodified quic-go lacks, and what its users notice. A test keeps the manual equal to this list.
var additions = []struct{ name, without string }{
	{"congestion control by delay", "New Reno slows down for each lost packet, which delays video on lossy networks, such as mobile ones"},
	{"the fast path for sending", "a relay needs a third more CPU time for each viewer"},
	{"the fallback to small packets", "MTU discovery is off by default, so packets have 1,200 bytes, and datagrams that do not fit one are dropped"},
	{"fast detection of one-way links", "failover takes about a second when a link fails only towards the peer"},
	{"measurement of inbound loss", "routes are priced by the loss against the direction of the media"},
	{"detection of links that flow control limits", "a link counts as full only when it has a queue"},
	{"fair shares of a full link", "one viewer's priority can starve the other broadcasts on the link"},
	{"more streams for links", "`quic.max_streams` limits the tracks of a link over QUIC"},
	{"the receive backlog", "a busy relay loses 5 to 8 % of the packets of a 200 Mbit/s link"},
	{"retry hints in refused handshakes", "the viewers of a storm are not told when to return"},
	{"shared frames", "each frame is copied and held once more for each viewer"},
	{"batched stream credit", "each small group costs another packet and its acknowledgement"},
}

// Additions names everything that unmodified quic-go lacks.
func Additions() (names []string) {
	for _, a := range additions {
		names = append(names, a.name)
	}
	return names
}
