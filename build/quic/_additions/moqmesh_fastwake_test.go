package quic

import (
	"context"
	"crypto/ed25519"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"math/big"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quic-go/quic-go/internal/protocol"
	"github.com/quic-go/quic-go/testutils/simnet"
)

// These tests need the inside of a connection to fix the order of events that otherwise race.

const (
	quietWindow = 40_000      // of the server, for the whole connection
	quietAfter  = time.Second // nothing is in flight by then
)

func stopAtError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// quietPair returns both ends of a connection that has no reason to send anything. The server is on the fast path.
func quietPair(t *testing.T) (server, client *Conn) {
	public, key, err := ed25519.GenerateKey(nil)
	stopAtError(t, err)
	template := &x509.Certificate{SerialNumber: big.NewInt(1)}
	cert, err := x509.CreateCertificate(nil, template, template, public, key)
	stopAtError(t, err)
	identity := &tls.Config{
		Certificates:       []tls.Certificate{{Certificate: [][]byte{cert}, PrivateKey: key}},
		NextProtos:         []string{"test"},
		InsecureSkipVerify: true,
	}

	network := &simnet.Simnet{Router: new(simnet.PerfectRouter)}
	t.Cleanup(func() { stopAtError(t, network.Close()) })
	transport := func(host byte) *Transport {
		address := &net.UDPAddr{IP: net.IPv4(10, 0, 0, host), Port: 443}
		tr := &Transport{Conn: network.NewEndpoint(address, simnet.NodeBiDiLinkSettings{Latency: 10 * time.Millisecond})}
		t.Cleanup(func() {
			stopAtError(t, errors.Join(tr.Close(), tr.Conn.Close()))
			time.Sleep(quietAfter)
		})
		return tr
	}
	config := &Config{DisablePathMTUDiscovery: true, InitialConnectionReceiveWindow: quietWindow, MaxConnectionReceiveWindow: quietWindow}
	listener, err := transport(1).Listen(identity, config)
	stopAtError(t, err)
	client, err = transport(2).Dial(t.Context(), listener.Addr(), identity, config)
	stopAtError(t, err)
	server, err = listener.Accept(t.Context())
	stopAtError(t, err)
	server.UseFastPath()
	time.Sleep(quietAfter)
	return server, client
}

// queueByte opens a stream and queues one byte without waiting for the connection.
func queueByte(t *testing.T, c *Conn) *SendStream {
	s, err := c.OpenUniStream()
	stopAtError(t, err)
	stopAtError(t, s.TryWriteShared([]byte{1}, func() {}))
	return s
}

// TestPriorityChangesDuringAStep: the framer skips a stream whose priority is being changed, and sends it afterwards.
func TestPriorityChangesDuringAStep(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server, client := quietPair(t)
		server.Hold()
		skipped := queueByte(t, server)
		queueByte(t, server) // with two streams the step asks the framer

		// SetPriority consists of this store and of updateStreamPriority.
		urgency, incremental, generation := decodeStreamPriority(skipped.priorityValue.Load())
		skipped.priorityValue.Store(encodeStreamPriority(urgency+1, incremental, generation+1))
		server.Flush()
		time.Sleep(quietAfter)
		server.updateStreamPriority(skipped.StreamID())

		ctx, cancel := context.WithTimeout(t.Context(), quietAfter)
		defer cancel()
		first, err := client.AcceptUniStream(ctx)
		stopAtError(t, err)
		stopAtError(t, first.SetReadDeadline(time.Now().Add(quietAfter)))
		if _, err := io.ReadFull(first, make([]byte, 1)); err != nil {
			t.Errorf("the stream whose priority changed has not arrived: %v", err)
		}
	})
}

// TestCreditDuringABypass: a step that finds credit to return sends it, although it does not ask the framer for streams.
func TestCreditDuringABypass(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server, client := quietPair(t)
		step := func() {
			server.Hold()
			queueByte(t, server)
			server.Flush()
			time.Sleep(quietAfter)
		}
		step() // finds that nothing else is waiting, so the next one bypasses the framer
		const read protocol.ByteCount = quietWindow / 2
		server.connFlowController.AddBytesRead(read) // as for a stream that is abandoned, which does not wake the loop
		step()
		if got, want := client.connFlowController.SendWindow(), quietWindow+read; got != want {
			t.Errorf("the client may send %d bytes, want %d", got, want)
		}
	})
}

// TestCountsPrecedeTheEnd: whoever sees that a connection has ended finds all of its events in the totals.
func TestCountsPrecedeTheEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server, _ := quietPair(t)
		queueByte(t, server)
		time.Sleep(quietAfter)
		events := func() (sum uint64) {
			server.FastPathTotals(func(_ string, _ bool, count uint64) { sum += count })
			return sum
		}
		var atEnd uint64
		cancel := server.ctxCancel
		server.ctxCancel = func(cause error) {
			atEnd = events()
			cancel(cause)
		}
		stopAtError(t, server.CloseWithError(0, ""))
		synctest.Wait()
		if late := events() - atEnd; late > 0 {
			t.Errorf("%d events were counted after the end", late)
		}
	})
}
