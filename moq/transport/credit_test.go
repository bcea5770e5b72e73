package transport

import (
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/simlink"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq/session/core"
)

// TestStreamCreditIsBatched: small groups are answered with little more than an acknowledgement for every second one, and
// the credit for their streams still returns.
func TestStreamCreditIsBatched(t *testing.T) {
	if !DelayBased() {
		testtool.NotApplicable(t, "built with plain quic-go; make builds with our copy")
	}
	synctest.Test(t, func(t *testing.T) {
		t.Cleanup(func() { time.Sleep(5 * time.Second) }) // closed connections need time to end
		const limit, groups = 2560, 3000
		n := simlink.New(t, 1)
		s := serve(t, n, "10.0.0.1:443", ListenConfig{})
		cfg := from(n.Host("10.0.0.2:1", simlink.Line{Delay: time.Millisecond}))
		cfg.QUIC = DefaultQUIC()
		cfg.QUIC.MaxIncomingUniStreams = limit
		viewer := must(Dial(t.Context(), "moqt://10.0.0.1/", cfg)).Conn
		defer viewer.Close(core.CodeNoError, "")
		relay := (<-s.conns).Conn
		for range groups {
			if err := must(relay.OpenUniStream()).Close(); err != nil {
				t.Fatal(err)
			}
			must(io.ReadAll(must(viewer.AcceptUniStream(t.Context()))))
			time.Sleep(10 * time.Millisecond)
		}
		if sent := viewer.Stats().PacketsSent; sent > groups*3/4 {
			t.Errorf("the viewer sent %d packets for %d groups", sent, groups)
		}
	})
}
