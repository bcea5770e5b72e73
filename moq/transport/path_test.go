package transport

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/simlink"
	"github.com/moqmesh/moqmesh/moq/session/core"
)

// tunnel is the largest payload on a path with a tunnel, which drops larger packets silently.
const tunnel = 1252

// TestNarrowPath: a session can be established and transfers streams in both directions where only
// small packets pass.
func TestNarrowPath(t *testing.T) {
	eachScheme(t, func(t *testing.T, scheme string) {
		p := join(t, scheme, simlink.Line{Delay: 20 * time.Millisecond, MTU: tunnel}, nil)
		payload := bytes.Repeat([]byte("0123456789"), 20_000)
		for _, side := range []struct{ from, to core.Conn }{{p.client, p.server}, {p.server, p.client}} {
			s, err := side.from.OpenUniStream()
			if err != nil {
				t.Fatal(err)
			}
			go func() {
				s.Write(payload)
				s.Close()
			}()
			r, err := side.to.AcceptUniStream(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			if b, err := io.ReadAll(r); err != nil || !bytes.Equal(b, payload) {
				t.Errorf("%d of %d bytes, %v", len(b), len(payload), err)
			}
		}
		if probed := p.net.Dropped() > 0; probed != DelayBased() {
			t.Errorf("somebody looked for larger packets: %v, though only our quic-go can return to small ones", probed)
		}
	})
}

// TestLargeDatagrams: datagrams of 1200 bytes can soon be sent, even on an otherwise idle
// connection, and where packets can hardly be larger.
func TestLargeDatagrams(t *testing.T) {
	for _, mtu := range []int{0, tunnel} {
		t.Run(fmt.Sprint(mtu), func(t *testing.T) {
			eachScheme(t, func(t *testing.T, scheme string) {
				conf := DefaultQUIC()
				conf.DisablePathMTUDiscovery = false // unmodified quic-go has to be told
				p := join(t, scheme, simlink.Line{Delay: 20 * time.Millisecond, MTU: mtu}, conf)
				ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
				defer cancel()
				go func() {
					for ctx.Err() == nil {
						p.server.SendDatagram(make([]byte, 1200))
						time.Sleep(20 * time.Millisecond)
					}
				}()
				if b, err := p.client.ReceiveDatagram(ctx); len(b) != 1200 || err != nil {
					t.Errorf("received %d bytes, %v", len(b), err)
				}
			})
		})
	}
}

// TestMovingClient: a session survives every change of the client's address and loses no stream
// data.
func TestMovingClient(t *testing.T) {
	eachScheme(t, func(t *testing.T, scheme string) {
		p := join(t, scheme, simlink.Line{Delay: 20 * time.Millisecond}, nil)
		const moves = 12
		go func() {
			for i := range 8 * moves { // a group each second
				s, err := p.server.OpenUniStream()
				if err != nil {
					return
				}
				s.Write([]byte{byte(i)})
				s.Close()
				time.Sleep(time.Second)
			}
			p.server.Close(core.CodeNoError, "over")
		}()
		go func() {
			for i := range moves - 1 {
				time.Sleep(8 * time.Second)
				p.line.Move(fmt.Sprintf("10.0.1.%d:%d", i/2, 1000+i)) // the port, or both
			}
		}()
		got := 0
		for {
			s, err := p.client.AcceptUniStream(t.Context())
			if err != nil {
				if !strings.Contains(err.Error(), "over") {
					t.Errorf("after %d groups: %v", got, err)
				}
				break
			}
			if b, err := io.ReadAll(s); len(b) == 1 && err == nil {
				got++
			}
		}
		if got != 8*moves {
			t.Errorf("%d groups of %d", got, 8*moves)
		}
	})
}

// TestLongReason: the reason for closing a session arrives. A long one is cut between two
// characters.
func TestLongReason(t *testing.T) {
	eachScheme(t, func(t *testing.T, scheme string) {
		p := join(t, scheme, simlink.Line{Delay: 20 * time.Millisecond}, nil)
		reason := "x" + strings.Repeat("é", 5000)
		p.server.Close(core.CodeProtocolViolation, reason)
		start := time.Now()
		<-p.client.Context().Done()
		want := &core.CloseError{Code: core.CodeProtocolViolation, Reason: reason[:maxCloseReason-1], Remote: true}
		if err := context.Cause(p.client.Context()); err.Error() != want.Error() || time.Since(start) > time.Second {
			t.Errorf("closed after %v with %v", time.Since(start), err)
		}
	})
}

// TestDatagramsBeyondThePath: on a clean line, each datagram either arrives or is refused, whatever its size. Only those that
// nearly fill a packet are refused.
func TestDatagramsBeyondThePath(t *testing.T) {
	eachScheme(t, func(t *testing.T, scheme string) {
		conf := DefaultQUIC()
		conf.DisablePathMTUDiscovery = true
		p := join(t, scheme, simlink.Line{Delay: 20 * time.Millisecond}, conf)
		const alwaysFits = 1150
		for size := alwaysFits; size <= maxDatagram; size++ {
			err := p.server.SendDatagram(make([]byte, size))
			if errors.Is(err, core.ErrDatagramDropped) && size > alwaysFits {
				continue
			}
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			b, lost := p.client.ReceiveDatagram(ctx)
			cancel()
			if err != nil || len(b) != size {
				t.Fatalf("sending %d bytes returned %v, and %d arrived: %v", size, err, len(b), lost)
			}
		}
	})
}

// TestDatagramsThatThePeerDoesNotTake: they are refused, so that the session counts them.
func TestDatagramsThatThePeerDoesNotTake(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		conf := DefaultQUIC()
		conf.EnableDatagrams = false
		p := join(t, "moqt", simlink.Line{Delay: 20 * time.Millisecond}, conf)
		if err := p.client.SendDatagram([]byte("unwanted")); !errors.Is(err, core.ErrDatagramDropped) {
			t.Errorf("SendDatagram = %v, want dropped", err)
		}
	})
}
