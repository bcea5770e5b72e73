package relay

import (
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/quicbuild"
	"github.com/moqmesh/moqmesh/internal/test/testlog"
	"github.com/moqmesh/moqmesh/relay/conf"
)

func TestUDPSockets(t *testing.T) {
	for _, c := range []struct {
		setting     uint64
		system      string
		cores, want int
	}{
		{0, "linux", 1, 1}, {0, "linux", 3, 1}, {0, "linux", 4, 2}, {0, "linux", 32, 16}, {0, "linux", 384, 32},
		{0, "darwin", 64, 1}, {16, "linux", 2, 16}, {1, "linux", 64, 1}, {4, "darwin", 2, 4},
	} {
		if got := udpSockets(conf.QUIC{Sockets: c.setting}, c.system, c.cores); got != c.want {
			t.Errorf("%+v: %d sockets", c, got)
		}
	}
}

// TestLogBuild: a build with unmodified quic-go says all that it lacks, also if New Reno was asked for. Ours says nothing.
func TestLogBuild(t *testing.T) {
	for _, setting := range []conf.Congestion{"delay", "loss"} {
		var l testlog.Log
		logBuild(l.Logger(), conf.QUIC{Congestion: setting})
		for _, name := range quicbuild.Additions() {
			if strings.Contains(l.String(), name) != quicbuild.Unmodified() {
				t.Errorf("%s: %q in the log:\n%s", setting, name, l.String())
			}
		}
		if loss := setting == "loss" || quicbuild.Unmodified(); strings.Contains(l.String(), "kind=loss") != loss {
			t.Errorf("%s: the wrong kind in the log:\n%s", setting, l.String())
		}
	}
}

// TestLogFastPath: a relay says why it does without the fast path, and nothing if it uses it.
func TestLogFastPath(t *testing.T) {
	for _, c := range []struct {
		quic           conf.QUIC
		variable, want string
	}{
		{conf.QUIC{FastPath: true}, "", ""},
		{conf.QUIC{}, "", "quic.fast_path is false"},
		{conf.QUIC{FastPath: true, QLog: "traces"}, "", "quic.qlog is set"},
		{conf.QUIC{}, "on", "QUIC_GO_FAST_PATH is set"},
	} {
		t.Setenv("QUIC_GO_FAST_PATH", c.variable)
		var l testlog.Log
		logFastPath(l.Logger(), c.quic)
		silent := c.want == "" || quicbuild.Unmodified()
		if got := l.String(); silent && got != "" || !silent && !strings.Contains(got, c.want) {
			t.Errorf("%+v logs %q", c, got)
		}
	}
}
