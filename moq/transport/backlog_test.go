package transport

import (
	"io"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/simlink"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq/session/core"
)

// pausingSocket keeps what arrives, as the kernel does while a process is not running, and then hands it over at once.
type pausingSocket struct {
	net.PacketConn
	pause atomic.Int64 // for the next read
	kept  []keptPacket
	most  atomic.Int64 // packets that were kept at a time
}

type keptPacket struct {
	data []byte
	from net.Addr
}

func (s *pausingSocket) ReadFrom(p []byte) (int, net.Addr, error) {
	for until := time.Now().Add(time.Duration(s.pause.Swap(0))); len(s.kept) == 0 || time.Now().Before(until); {
		n, from, err := s.PacketConn.ReadFrom(p)
		if err != nil {
			return 0, nil, err
		}
		s.kept = append(s.kept, keptPacket{append([]byte(nil), p[:n]...), from})
		s.most.Store(max(s.most.Load(), int64(len(s.kept))))
	}
	next := s.kept[0]
	s.kept = s.kept[1:]
	return copy(p, next.data), next.from, nil
}

// A receiver that has stood still for a moment reads its socket faster than it decrypts. It must not drop what the network has
// delivered: the sender would slow down, and the link would be priced as lossy.
func TestPausedReceiverLosesNoPackets(t *testing.T) {
	testtool.Slow(t)
	if !DelayBased() {
		testtool.NotApplicable(t, "built with plain quic-go; make builds with our copy")
	}
	synctest.Test(t, func(t *testing.T) {
		t.Cleanup(func() { time.Sleep(5 * time.Second) }) // closed connections need time to end
		n := simlink.New(t, 1)
		s := serve(t, n, "10.0.0.1:443", ListenConfig{})
		socket := &pausingSocket{PacketConn: n.Host("10.0.0.2:1", simlink.Line{Delay: 25 * time.Millisecond, Rate: 25e6, Queue: 16 << 20})}
		cfg := from(nil)
		cfg.Listen = func(string) (net.PacketConn, error) { return socket, nil }
		client := must(Dial(t.Context(), "moqt://10.0.0.1/", cfg)).Conn
		defer client.Close(core.CodeNoError, "")
		server := (<-s.conns).Conn
		const ramp, step, pauses = 8 << 20, 2 << 20, 40 // together more than the backlog of all, which has to be given back
		go func() {
			stream := must(server.OpenUniStream())
			must(stream.Write(make([]byte, ramp+pauses*step)))
			_ = stream.Close()
		}()
		stream := must(client.AcceptUniStream(t.Context()))
		must(io.CopyN(io.Discard, stream, ramp))
		for range pauses {
			socket.pause.Store(int64(45 * time.Millisecond))
			must(io.CopyN(io.Discard, stream, step))
		}
		if most, missed := socket.most.Load(), client.Stats().PacketsMissed; most < 600 || missed > 0 {
			t.Errorf("%d packets came at once, and %d are missing; want at least 600, and none", most, missed)
		}
	})
}
