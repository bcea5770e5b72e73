package roundtrip

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/lab/netpath"
	"github.com/moqmesh/moqmesh/internal/lab/udpproxy"
	"github.com/moqmesh/moqmesh/internal/test/testcert"
	"github.com/moqmesh/moqmesh/moq/transport"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// background runs f until the test ends.
func background(t *testing.T, f func(ctx context.Context) error) {
	var running sync.WaitGroup
	running.Go(func() { _ = f(t.Context()) })
	t.Cleanup(running.Wait)
}

// listenBoth returns a UDP socket and a TCP listener with the same port.
func listenBoth(t *testing.T) (net.PacketConn, net.Listener) {
	for {
		udp, err := net.ListenPacket("udp", "127.0.0.1:0")
		check(t, err)
		t.Cleanup(func() { _ = udp.Close() })
		if tcp, err := net.Listen("tcp", udp.LocalAddr().String()); err == nil {
			t.Cleanup(func() { _ = tcp.Close() })
			return udp, tcp
		}
	}
}

// serveUDP calls reply for each datagram, and sends what it returns.
func serveUDP(t *testing.T, udp net.PacketConn, reply func(probe []byte) [][]byte) {
	background(t, func(ctx context.Context) error {
		context.AfterFunc(ctx, func() { _ = udp.Close() })
		for buf := make([]byte, 2000); ; {
			n, from, err := udp.ReadFrom(buf)
			if err != nil {
				return err
			}
			for _, packet := range reply(buf[:n]) {
				_, _ = udp.WriteTo(packet, from) // the client may have left
			}
		}
	})
}

func TestMeasureARelay(t *testing.T) {
	t.Parallel()
	udp, _ := listenBoth(t)
	cert := testcert.NewCA(t, "ca").Server(t, "localhost").TLS
	relay, err := transport.Listen(udp, transport.ListenConfig{ALPNs: []string{"moq-lite-06"}, TLS: &tls.Config{Certificates: []tls.Certificate{cert}}})
	check(t, err)
	background(t, func(ctx context.Context) error {
		return relay.Serve(ctx, func(context.Context, *transport.Incoming) { t.Error("a probe has opened a connection") })
	})
	const delay = 30 * time.Millisecond
	proxy, err := udpproxy.Listen(udpproxy.Config{Server: relay.Addr().String(), Up: netpath.Shape{Delay: delay}, Down: netpath.Shape{Delay: delay}})
	check(t, err)
	background(t, proxy.Run)

	began := time.Now()
	rtt, err := Measure(t.Context(), "https://"+proxy.Addr()+"/")
	if all := time.Since(began); err != nil || rtt < 2*delay || rtt > all/2 {
		t.Errorf("Measure = %v, %v after %v, want the shortest of several round trips of at least %v", rtt, err, all, 2*delay)
	}
	if sent := proxy.UpBytes.Load(); sent > probes*probeSize {
		t.Errorf("%d bytes were sent, want at most %d", sent, probes*probeSize)
	}
}

func TestMeasureFallsBackToTCP(t *testing.T) {
	t.Parallel()
	udp, tcp := listenBoth(t)
	serveUDP(t, udp, func([]byte) [][]byte { return nil })
	if rtt, err := Measure(t.Context(), "http://"+tcp.Addr().String()); err != nil || rtt <= 0 {
		t.Fatalf("Measure = %v, %v, want the time of a handshake", rtt, err)
	}
	conn, err := tcp.Accept()
	check(t, err)
	check(t, conn.Close())
}

// negotiation returns the start of a Version Negotiation packet for a probe.
func negotiation(probe []byte) []byte { return append([]byte{longHeader, 0, 0, 0, 0}, probe[5:23]...) }

func TestOtherPacketsAreNoAnswer(t *testing.T) {
	t.Parallel()
	udp, _ := listenBoth(t)
	serveUDP(t, udp, func(probe []byte) [][]byte {
		return [][]byte{{}, probe, negotiation(probe)[:13], negotiation(probePacket(connectionID{1}))}
	})
	if rtt, err := timeQUIC(t.Context(), udp.LocalAddr().String()); err == nil {
		t.Errorf("timeQUIC = %v, want a timeout", rtt)
	}
}

func TestOneAnswerIsEnough(t *testing.T) {
	t.Parallel()
	udp, _ := listenBoth(t)
	var received atomic.Int32
	serveUDP(t, udp, func(probe []byte) [][]byte {
		if received.Add(1) != 2 {
			return nil
		}
		return [][]byte{negotiation(probe)}
	})
	if _, err := timeQUIC(t.Context(), udp.LocalAddr().String()); err != nil {
		t.Error(err)
	}
}

func TestMeasureEndsWithItsContext(t *testing.T) {
	udp, _ := listenBoth(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	serveUDP(t, udp, func([]byte) [][]byte { cancel(); return nil })
	if rtt, err := Measure(ctx, "https://"+udp.LocalAddr().String()); !errors.Is(err, context.Canceled) {
		t.Errorf("Measure = %v, %v, want it cancelled", rtt, err)
	}
}

func TestMeasureRefuses(t *testing.T) {
	for _, url := range []string{"", "https://:1/", "unix:///relay.sock", "ftp://127.0.0.1/?jwt=hunter2", "https://127.0.0.1:0/?jwt=hunter2"} {
		if _, err := Measure(t.Context(), url); err == nil || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("Measure(%q) = %v, want an error without the query", url, err)
		}
	}
}

func TestOnePortAlone(t *testing.T) {
	t.Parallel()
	udp, tcp := listenBoth(t)
	serveUDP(t, udp, func([]byte) [][]byte { return nil })
	if _, err := Measure(t.Context(), "udp://"+tcp.Addr().String()); err == nil {
		t.Error("a silent UDP port counts as open, because the TCP port is")
	}
	if _, err := Measure(t.Context(), "tcp://"+tcp.Addr().String()); err != nil {
		t.Error(err)
	}
}
