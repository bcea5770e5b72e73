package transport

import (
	"bytes"
	"context"
	"errors"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/simlink"
	"github.com/moqmesh/moqmesh/moq/session/core"
)

// eachScheme runs f in a bubble for raw QUIC and for WebTransport.
func eachScheme(t *testing.T, f func(t *testing.T, scheme string)) {
	t.Helper()
	for _, scheme := range schemes {
		t.Run(scheme, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { f(t, scheme) })
		})
	}
}

// TestStreamLimits: without credit for streams OpenUniStream fails at once. Credit is returned when
// a stream was read to its end or stopped, not before.
func TestStreamLimits(t *testing.T) {
	eachScheme(t, func(t *testing.T, scheme string) {
		conf := DefaultQUIC()
		conf.MaxIncomingUniStreams = 10
		p := join(t, scheme, simlink.Line{Delay: 10 * time.Millisecond}, conf)
		open := func() (n int) {
			for ; n < 100; n++ {
				s, err := p.client.OpenUniStream()
				if errors.Is(err, core.ErrNoCredit) {
					return n
				}
				if err != nil {
					t.Fatal(err)
				}
				if _, err := s.Write([]byte("x")); err != nil {
					t.Fatal(err)
				}
				s.Close()
			}
			return n
		}
		first := open()
		if first < 6 || first > 10 { // HTTP/3 has its own streams
			t.Fatalf("%d streams opened under a limit of 10", first)
		}
		time.Sleep(time.Second)
		if n := open(); n != 0 {
			t.Errorf("%d more streams, though none was read", n)
		}
		for i := range first {
			s, err := p.server.AcceptUniStream(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			if i%2 == 0 {
				s.Stop(core.StreamCancelled)
			} else if b, err := io.ReadAll(s); err != nil || string(b) != "x" {
				t.Errorf("read %q, %v", b, err)
			}
		}
		time.Sleep(time.Second)
		if n := open(); n != first {
			t.Errorf("%d streams after %d were read or stopped", n, first)
		}
	})
}

// TestSilentStreamsStay: "A stream ID that is used out of order results in all streams of that type
// with lower-numbered stream IDs also being opened" (RFC 9000 §2.1). The type of such a stream may
// follow much later: Chromium does so for QPACK, and closes the connection if the streams are
// refused.
func TestSilentStreamsStay(t *testing.T) {
	eachScheme(t, func(t *testing.T, scheme string) {
		p := join(t, scheme, simlink.Line{Delay: 10 * time.Millisecond}, nil)
		for _, side := range []struct{ from, to core.Conn }{{p.client, p.server}, {p.server, p.client}} {
			var streams [2]core.SendStream
			for i := range streams {
				s, err := side.from.OpenUniStream()
				if err != nil {
					t.Fatal(err)
				}
				streams[i] = s
			}
			for _, i := range []int{1, 0} { // the second one opens the first as well
				if _, err := streams[i].Write([]byte{byte(i)}); err != nil {
					t.Fatalf("write to stream %d: %v", i, err)
				}
				streams[i].Close()
				time.Sleep(time.Minute)
			}
			for range streams {
				s, err := side.to.AcceptUniStream(t.Context())
				if err != nil {
					t.Fatal(err)
				}
				if b, err := io.ReadAll(s); err != nil || len(b) != 1 {
					t.Errorf("read %x, %v", b, err)
				}
			}
		}
	})
}

// TestCloseDelivers: everything written before Close arrives, even if packets are lost and the
// other half is stopped afterwards.
func TestCloseDelivers(t *testing.T) {
	eachScheme(t, func(t *testing.T, scheme string) {
		p := join(t, scheme, simlink.Line{Delay: 20 * time.Millisecond, Loss: 0.05}, nil)
		payload := bytes.Repeat([]byte("0123456789"), 10_000)
		const streams = 20
		type end struct {
			b   []byte
			err error
		}
		got := make(chan end, 2*streams)
		for range streams {
			uni, err := p.server.OpenUniStream()
			if err != nil {
				t.Fatal(err)
			}
			bidi, err := p.server.OpenStream(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			for _, s := range []core.SendStream{uni, bidi} {
				go func() {
					s.Write(payload)
					s.Close()
					if both, ok := s.(core.ReceiveStream); ok {
						both.Stop(core.StreamCancelled)
					}
				}()
			}
		}
		read := func(s core.ReceiveStream, err error) {
			if err != nil {
				t.Fatal(err)
			}
			go func() {
				b, err := io.ReadAll(s)
				got <- end{b, err}
			}()
		}
		for range streams {
			read(p.client.AcceptUniStream(t.Context()))
			bidi, err := p.client.AcceptStream(t.Context())
			read(bidi, err)
		}
		for range 2 * streams {
			if e := <-got; e.err != nil || !bytes.Equal(e.b, payload) {
				t.Errorf("%d of %d bytes, %v", len(e.b), len(payload), e.err)
			}
		}
		if p.net.Dropped() < 50 {
			t.Errorf("only %d packets were lost", p.net.Dropped())
		}
	})
}

// TestResetKeepsTheHeader: the header of a stream that is reset at once still arrives, so that the
// session gets the reset and its code. Raw QUIC has no header.
func TestResetKeepsTheHeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := join(t, "https", simlink.Line{Delay: 20 * time.Millisecond}, nil)
		for _, side := range []struct{ from, to core.Conn }{{p.client, p.server}, {p.server, p.client}} {
			for _, write := range []func(core.SendStream) error{
				func(s core.SendStream) error { return s.TryWrite([]byte("x")) },
				func(s core.SendStream) error { _, err := s.Write([]byte("x")); return err },
			} {
				s, err := side.from.OpenUniStream()
				if err != nil {
					t.Fatal(err)
				}
				if err := write(s); err != nil {
					t.Fatal(err)
				}
				s.Reset(core.StreamExpired)
				ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
				r, err := side.to.AcceptUniStream(ctx)
				cancel()
				if err != nil {
					t.Fatal("nobody hears of the stream:", err)
				}
				var reset *core.StreamError
				if _, err := io.ReadAll(r); !errors.As(err, &reset) || reset.Code != core.StreamExpired {
					t.Errorf("read ends with %v, want %v", err, core.StreamExpired)
				}
			}
		}
	})
}

// TestDatagramsNeverBlock: sending to a peer that does not answer fails when the datagram is
// dropped, and does not block.
func TestDatagramsNeverBlock(t *testing.T) {
	eachScheme(t, func(t *testing.T, scheme string) {
		p := join(t, scheme, simlink.Line{Delay: 10 * time.Millisecond}, nil)
		if err := p.server.SendDatagram([]byte("first")); err != nil {
			t.Fatal(err)
		}
		if b, err := p.client.ReceiveDatagram(t.Context()); err != nil || string(b) != "first" {
			t.Fatalf("received %q, %v", b, err)
		}
		p.line.Cut()
		datagram := make([]byte, 1000) // the congestion window has room for thousands of tiny ones
		start, dropped := time.Now(), 0
		for range 2000 {
			switch err := p.server.SendDatagram(datagram); {
			case errors.Is(err, core.ErrDatagramDropped):
				dropped++
			case err != nil:
				t.Fatal(err)
			}
		}
		if took := time.Since(start); took != 0 {
			t.Errorf("sending took %v, want no waiting", took)
		}
		if dropped < 1000 {
			t.Errorf("%d of 2000 datagrams dropped for a peer that is gone", dropped)
		}
		if err := p.server.SendDatagram(make([]byte, maxDatagram+1)); !errors.Is(err, core.ErrDatagramDropped) {
			t.Errorf("a datagram larger than any path: %v, want dropped", err)
		}
	})
}

// TestOpenStreamsAreBounded: a peer can use any number of streams one after the other, but is
// disconnected if it has more open than allowed. Otherwise a peer that never ends its streams could
// fill the memory.
func TestOpenStreamsAreBounded(t *testing.T) {
	const most = 20
	kinds := map[string]func(*pair) (core.SendStream, error){
		"bidi": func(p *pair) (core.SendStream, error) { return p.client.OpenStream(context.Background()) },
		"uni":  func(p *pair) (core.SendStream, error) { return p.client.OpenUniStream() },
	}
	for _, scheme := range schemes {
		for kind, open := range kinds {
			t.Run(scheme+"/"+kind, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					p := join(t, scheme, simlink.Line{Delay: 10 * time.Millisecond}, nil)
					p.server.(interface{ BoundStreams(bidi, uni int) }).BoundStreams(most, most)
					go leaveAll(p.server)
					begin := func(n int) (streams []core.SendStream) {
						for range n {
							s, err := open(p)
							if err != nil {
								t.Fatal(err)
							}
							s.Write([]byte("half a "))
							streams = append(streams, s)
						}
						time.Sleep(time.Second)
						return streams
					}
					for range 3 {
						for _, s := range begin(most / 2) {
							s.Close()
						}
						time.Sleep(time.Second)
					}
					if err := context.Cause(p.client.Context()); err != nil {
						t.Fatalf("a peer that ends its streams: %v", err)
					}
					begin(2 * most) // briefly, like a peer that is about to be refused
					if err := context.Cause(p.client.Context()); err != nil {
						t.Fatalf("a peer that has too many open for a second: %v", err)
					}
					time.Sleep(excessTime)
					var closed *core.CloseError
					if err := context.Cause(p.server.Context()); !errors.As(err, &closed) || closed.Code != core.CodeProtocolViolation || closed.Remote {
						t.Errorf("the server's end: %v, want a violation", err)
					}
				})
			})
		}
	}
}

// leaveAll accepts streams and ignores them.
func leaveAll(c core.Conn) {
	go func() {
		for {
			if _, err := c.AcceptStream(context.Background()); err != nil {
				return
			}
		}
	}()
	for {
		if _, err := c.AcceptUniStream(context.Background()); err != nil {
			return
		}
	}
}
