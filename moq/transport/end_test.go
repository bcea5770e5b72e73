package transport

import (
	"context"
	"errors"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quic-go/quic-go"

	"github.com/moqmesh/moqmesh/internal/test/simlink"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/moqlite"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// TestIdleTimeoutIsNamed: if the peer falls silent, the connection and everything that waits for it
// end with an error that says so.
func TestIdleTimeoutIsNamed(t *testing.T) {
	for _, scheme := range schemes {
		t.Run(scheme, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := join(t, scheme, simlink.Line{}, nil)
				stream, err := p.client.OpenStream(t.Context())
				if err != nil {
					t.Fatal(err)
				}
				stream.Write([]byte("x"))
				got, err := p.server.AcceptStream(t.Context())
				if err != nil {
					t.Fatal(err)
				}
				p.line.Cut()
				for name, end := range map[string]struct {
					conn   core.Conn
					stream io.Reader
				}{"client": {p.client, stream}, "server": {p.server, got}} {
					_, read := io.ReadAll(end.stream)
					_, accept := end.conn.AcceptUniStream(t.Context())
					<-end.conn.Context().Done()
					for what, err := range map[string]error{"read": read, "accept": accept, "connection": context.Cause(end.conn.Context())} {
						var lost *core.LostError
						if !errors.As(err, &lost) || !lost.Idle {
							t.Errorf("%s, %s: %v, want an idle timeout", name, what, err)
						}
					}
				}
			})
		})
	}
}

// TestCloseIsHeard: a program can exit when Run has returned, and the peer still receives the
// reason.
func TestCloseIsHeard(t *testing.T) {
	eachScheme(t, func(t *testing.T, scheme string) {
		t.Cleanup(func() { time.Sleep(5 * time.Second) }) // closed connections need time to end
		n := simlink.New(t, 7)
		s := serve(t, n, "10.0.0.1:443", ListenConfig{})
		line := n.Host("10.0.0.2:1", simlink.Line{Delay: 20 * time.Millisecond})
		d, err := Dial(t.Context(), scheme+"://10.0.0.1/", from(line))
		if err != nil {
			t.Fatal(err)
		}
		server := (<-s.conns).Conn
		d.Conn.Close(core.CodeInternal, "")
		if d.Run != nil {
			over, cancel := context.WithCancel(t.Context()) // as in a command that has finished its work
			cancel()
			d.Run(over)
		}
		line.Cut()
		<-server.Context().Done()
		var closed *core.CloseError
		if err := context.Cause(server.Context()); !errors.As(err, &closed) || !closed.Remote || closed.Code != core.CodeInternal {
			t.Errorf("the server's connection ended with %v, want the client's code", err)
		}
	})
}

// TestRefusalLetsAPageSettle: over a short path a server's close does not meet a page's first streams, and still brings its code.
func TestRefusalLetsAPageSettle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		t.Cleanup(func() { time.Sleep(2 * readTime) }) // closed connections need time to end
		n := simlink.New(t, 7)
		s := serve(t, n, "10.0.0.1:443", ListenConfig{})
		d, err := Dial(t.Context(), "https://10.0.0.1/", from(n.Host("10.0.0.2:1", simlink.Line{Delay: time.Millisecond})))
		if err != nil {
			t.Fatal(err)
		}
		opened := time.Now()
		(<-s.conns).Conn.Close(core.CodeInternal, "full")
		<-d.Conn.Context().Done()
		closed, ok := errors.AsType[*core.CloseError](context.Cause(d.Conn.Context()))
		if !ok || closed.Reason != "full" || time.Since(opened) < settleTime {
			t.Errorf("the session ended after %v with %v, want the reason no sooner than %v", time.Since(opened), closed, settleTime)
		}
	})
}

// TestSessionEndsAreNamed: Run returns the reason why a session ended, on both ends, and counts it
// as such. Silence is not a violation.
func TestSessionEndsAreNamed(t *testing.T) {
	for name, tt := range map[string]struct {
		do             func(*pair)
		client, server core.End
	}{
		"silence":          {func(p *pair) { p.line.Cut() }, core.EndIdle, core.EndIdle},
		"closed by client": {func(p *pair) { p.client.Close(core.CodeNoError, "") }, core.EndLocal, core.EndPeer},
		"closed by server": {func(p *pair) { p.server.Close(core.CodeInternal, "x") }, core.EndPeer, core.EndLocal},
	} {
		for _, scheme := range schemes {
			t.Run(name+"/"+scheme, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					p := join(t, scheme, simlink.Line{Delay: 20 * time.Millisecond}, nil)
					var client, server core.Counters
					ended := make(chan error, 2)
					go func() { ended <- runSession(p.client, false, &client) }()
					go func() { ended <- runSession(p.server, true, &server) }()
					time.Sleep(time.Second)
					tt.do(p)
					for range 2 {
						t.Log(<-ended)
					}
					for _, end := range []struct {
						name string
						c    *core.Counters
						want core.End
					}{{"client", &client, tt.client}, {"server", &server, tt.server}} {
						if end.c.Ended[end.want].Load() != 1 || end.c.Violations.Load() != 0 {
							t.Errorf("%s: not counted as %q; %d violations", end.name, core.EndNames[end.want], end.c.Violations.Load())
						}
					}
				})
			})
		}
	}
}

func runSession(c core.Conn, server bool, counters *core.Counters) error {
	s, err := moqlite.Handshake(context.Background(), c, core.Config{Server: server, Version: lite.V06, Counters: counters})
	if err != nil {
		return err
	}
	return s.Run(context.Background(), core.Access{Origin: moq.NewOrigin(1, moq.NewCache(0))})
}

// TestRestartIsNoticed: a client that only receives notices soon that its server was killed and
// restarted, long before the idle timeout.
func TestRestartIsNoticed(t *testing.T) {
	eachScheme(t, func(t *testing.T, scheme string) {
		key := quic.StatelessResetKey{1, 2, 3}
		n := simlink.New(t, 1)
		before := serve(t, n, "10.0.0.1:443", ListenConfig{ResetKey: &key})
		host := n.Host("10.0.0.2:1", simlink.Line{Delay: 20 * time.Millisecond})
		conf := from(host)
		conf.QUIC = DefaultQUIC()
		conf.QUIC.MaxIdleTimeout = time.Hour
		d, err := Dial(t.Context(), scheme+"://10.0.0.1/", conf)
		if err != nil {
			t.Fatal(err)
		}
		in := <-before.conns
		time.Sleep(time.Minute)
		if err := context.Cause(d.Conn.Context()); err != nil {
			t.Fatal("beside a server that is there:", err)
		}
		before.host.Cut()
		killed := time.Now()
		serve(t, n, "10.0.0.1:443", ListenConfig{ResetKey: &key})
		<-d.Conn.Context().Done()
		if took := time.Since(killed); took > 7*time.Second {
			t.Errorf("noticed after %v", took)
		}
		var lost *core.LostError
		if err := context.Cause(d.Conn.Context()); !errors.As(err, &lost) || lost.Idle {
			t.Errorf("the session's end: %v, want a lost connection", err)
		}
		in.Conn.Close(core.CodeNoError, "")
		time.Sleep(time.Minute)
	})
}

// lateRequest is the stream of a session whose goroutine is slow to go on after it has written.
type lateRequest struct{ connectStream }

func (r lateRequest) Close() error {
	time.Sleep(time.Second)
	return r.connectStream.Close()
}

// TestOwnCloseStays: a peer that closes the connection in answer to our capsule has not ended the session, however quick it is.
func TestOwnCloseStays(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := join(t, "https", simlink.Line{Delay: time.Millisecond}, DefaultQUIC())
		synctest.Wait()
		w := p.client.(*wtConn)
		w.request = lateRequest{w.request}
		w.Close(core.CodeNoError, "done")
		if got, ok := errors.AsType[*core.CloseError](context.Cause(w.Context())); !ok || *got != (core.CloseError{Reason: "done"}) {
			t.Errorf("the session ended with %v, want our close", context.Cause(w.Context()))
		}
	})
}
