package udpproxy

import (
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/lab/netpath"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func socket(t *testing.T) net.PacketConn {
	t.Helper()
	conn, err := net.ListenPacket("udp", "127.0.0.1:0")
	check(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	check(t, conn.SetReadDeadline(time.Now().Add(2*time.Minute)))
	return conn
}

// fixture is a running proxy and its server.
type fixture struct {
	*Proxy
	backend net.PacketConn
	wait    func() error // returns the result of Run
}

func start(t *testing.T, cfg Config, idleTimeout time.Duration) fixture {
	t.Helper()
	backend := socket(t)
	cfg.Server = backend.LocalAddr().String()
	p, err := Listen(cfg)
	check(t, err)
	p.idleTimeout = idleTimeout
	wait := sync.OnceValue(func() error { return p.Run(t.Context()) })
	go func() { _ = wait() }()
	t.Cleanup(func() { _ = wait() })
	return fixture{p, backend, wait}
}

// exchange has a new client send one byte, and expects that many replies of one byte, in order.
func (f fixture) exchange(t *testing.T, replies byte) {
	t.Helper()
	conn, buf := socket(t), make([]byte, 10)
	_, err := conn.WriteTo([]byte{replies}, f.front.LocalAddr())
	check(t, err)
	_, from, err := f.backend.ReadFrom(buf)
	check(t, err)
	for i := range buf[0] {
		_, err := f.backend.WriteTo([]byte{i}, from)
		check(t, err)
	}
	for i := range replies {
		if n, _, err := conn.ReadFrom(buf); err != nil || n != 1 || buf[0] != i {
			t.Fatalf("reply %d is %x, %v", i, buf[:n], err)
		}
	}
}

// Two proxies that share their lanes each count their own bytes.
func TestSharedLanes(t *testing.T) {
	a := start(t, Config{Down: netpath.Shape{Delay: time.Millisecond}}, Forever)
	b := start(t, Config{Share: a.Proxy}, Forever)
	a.exchange(t, 100)
	b.exchange(t, 10)
	got := [...]int64{a.UpBytes.Load(), a.DownBytes.Load(), b.Bytes(), a.Down.Count().Sent}
	if want := [...]int64{1, 100, 11, 110}; got != want {
		t.Errorf("counted %v bytes, want %v", got, want)
	}
	a.Close()
	check(t, a.wait())
}

// Each client gets its own replies, also after more clients than a proxy keeps.
func TestIdleClientsAreEvicted(t *testing.T) {
	for _, perClient := range []bool{false, true} {
		f := start(t, Config{PerClient: perClient}, 0)
		for range maxClients + 2 {
			f.exchange(t, 1)
		}
	}
}

func TestTooManyActiveClients(t *testing.T) {
	f := start(t, Config{}, Forever)
	for range maxClients {
		f.exchange(t, 1)
	}
	_, err := socket(t).WriteTo([]byte{0}, f.front.LocalAddr())
	check(t, err)
	if err := f.wait(); err == nil || !strings.Contains(err.Error(), "more than 256") {
		t.Errorf("Run = %v, want an error that names the limit", err)
	}
}
