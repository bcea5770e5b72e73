package transport

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/tls"
	"io"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/simlink"
	"github.com/moqmesh/moqmesh/internal/test/testcert"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// fillingSocket has a send buffer that is full from when full is set until room is closed.
type fillingSocket struct {
	net.PacketConn
	full  atomic.Bool
	room  chan struct{}
	waits atomic.Int64 // writes that were allowed to wait
}

func (s *fillingSocket) WriteTo(p []byte, to net.Addr) (int, error) {
	if s.waits.Add(1); s.full.Load() {
		<-s.room
	}
	return s.PacketConn.WriteTo(p, to)
}

func (s *fillingSocket) TryWriteMsgUDP(p, _ []byte, to *net.UDPAddr) bool {
	if s.full.Load() {
		return false
	}
	_, err := s.PacketConn.WriteTo(p, to)
	return err == nil
}

// TestFullSocket: a connection goes on receiving while its socket takes nothing, and sends what has waited when there is room.
func TestFullSocket(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		t.Cleanup(func() { time.Sleep(5 * time.Second) }) // closed connections need time to end
		n := simlink.New(t, 1)
		socket := &fillingSocket{PacketConn: n.Host("10.0.0.1:443", simlink.Line{}), room: make(chan struct{})}
		l := must(Listen(socket, ListenConfig{
			ALPNs: []string{lite.V06.ALPN()},
			TLS:   &tls.Config{Certificates: []tls.Certificate{testcert.NewCA(t, "ca").Server(t, "localhost").TLS}},
		}))
		conns := make(chan core.Conn)
		go func() { _ = l.Serve(t.Context(), func(_ context.Context, in *Incoming) { conns <- in.Conn }) }()
		client := must(Dial(t.Context(), "moqt://10.0.0.1/", from(n.Host("10.0.0.2:1", simlink.Line{Delay: time.Millisecond})))).Conn
		defer client.Close(core.CodeNoError, "")
		server := <-conns
		data := make([]byte, 100_000)
		rand.Read(data)
		send := func(c core.Conn, p []byte) {
			s := must(c.OpenUniStream())
			must(s.Write(p))
			s.Close()
		}
		receive := func(c core.Conn, want []byte) bool {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			s, err := c.AcceptUniStream(ctx)
			return err == nil && bytes.Equal(must(io.ReadAll(s)), want)
		}

		time.Sleep(time.Second)
		socket.full.Store(true)
		go send(server, data)
		synctest.Wait()
		send(client, data[:100])
		if !receive(server, data[:100]) {
			t.Error("nothing is received while the socket is full")
		}
		socket.full.Store(false)
		close(socket.room)
		if !receive(client, data) {
			t.Error("what has waited does not arrive")
		}

		time.Sleep(time.Second)
		waits := socket.waits.Load()
		go send(server, data)
		if !receive(client, data) || DelayBased() && socket.waits.Load() != waits {
			t.Errorf("with room again, %d packets went through the send queue, want none", socket.waits.Load()-waits)
		}
	})
}
