package transport

import (
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/simlink"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/transport/internal/bbr"
)

// TestMakeTakesOurControl: the build uses the copy of quic-go that the Makefile names. CI runs this
// wherever the copy is not disabled, so that tests which need it are not skipped there.
func TestMakeTakesOurControl(t *testing.T) {
	work := os.Getenv("GOWORK")
	ours := strings.HasSuffix(work, "/.quic/go.work") || os.Getenv("MOQMESH_STRICT") != "" && work != "off"
	if ours != DelayBased() {
		t.Errorf("GOWORK=%s, and connections can take our congestion control: %v", work, DelayBased())
	}
}

// TestEachPathHasItsControl: nothing learnt about one path is applied to the next, and a client
// that moves keeps our congestion control. A different one can be selected.
func TestEachPathHasItsControl(t *testing.T) {
	if !DelayBased() {
		testtool.NotApplicable(t, "built with plain quic-go; make builds with our copy")
	}
	for with, ours := range map[Congestion]bool{CongestionDelay: true, CongestionLoss: false} {
		synctest.Test(t, func(t *testing.T) {
			n := simlink.New(t, 1)
			s := serve(t, n, "10.0.0.1:443", ListenConfig{Congestion: with})
			line := n.Host("10.0.0.2:1", simlink.Line{Delay: 10 * time.Millisecond})
			d, err := Dial(t.Context(), "moqt://10.0.0.1/", from(line))
			if err != nil {
				t.Fatal(err)
			}
			server := (<-s.conns).Conn.(*quicConn)
			control := func() *bbr.Sender {
				stream, err := server.OpenUniStream()
				if err != nil {
					t.Fatal(err)
				}
				stream.Write([]byte("something"))
				stream.Close()
				time.Sleep(time.Second)
				sender, _ := any(server.c).(controllable).CongestionControl().(*bbr.Sender)
				return sender
			}
			before := control()
			line.Move("10.0.1.2:2000")
			d.Conn.SendDatagram([]byte("here"))
			time.Sleep(time.Second)
			if after := control(); (before != nil) != ours || (after != nil) != ours || ours && after == before {
				t.Errorf("congestion control %d: %p, and %p after the client has moved", with, before, after)
			}
			d.Conn.Close(core.CodeNoError, "")
			time.Sleep(5 * time.Second) // it closes in the background
		})
	}
}
