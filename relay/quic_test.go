package relay

import (
	"testing"

	"github.com/moqmesh/moqmesh/relay/conf"
)

func TestUDPSockets(t *testing.T) {
	for _, c := range []struct {
		setting     uint64
		system      string
		cores, want int
	}{
		{0, "linux", 1, 1}, {0, "linux", 7, 1}, {0, "linux", 8, 2}, {0, "linux", 64, 16}, {0, "linux", 384, 32},
		{0, "darwin", 64, 1}, {16, "linux", 2, 16}, {1, "linux", 64, 1}, {4, "darwin", 2, 4},
	} {
		if got := udpSockets(conf.QUIC{Sockets: c.setting}, c.system, c.cores); got != c.want {
			t.Errorf("%+v: %d sockets", c, got)
		}
	}
}
