package socket

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/moqmesh/moqmesh/internal/test/testcert"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/transport/qmux"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// pair connects two ends over real sockets and runs them until the test ends.
func pair(t *testing.T, network string, client, server []string) (c, s *qmux.Conn) {
	t.Helper()
	address := "127.0.0.1:0"
	if network == "unix" {
		dir, err := os.MkdirTemp("", "moq") // a socket's path has to be short
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { os.RemoveAll(dir) })
		address = filepath.Join(dir, "s")
	}
	ln, err := net.Listen(network, address)
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	near, err := net.Dial(network, ln.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	far, err := ln.Accept()
	if err != nil {
		t.Fatal(err)
	}
	c = New(near, qmux.Config{Client: true, Protocols: client})
	s = New(far, qmux.Config{Protocols: server})
	for _, end := range []*qmux.Conn{c, s} {
		ctx, stop := context.WithCancel(context.Background())
		done := make(chan struct{})
		go func() { defer close(done); end.Run(ctx) }()
		t.Cleanup(func() { stop(); <-done })
	}
	return c, s
}

func bounded(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	t.Cleanup(cancel)
	return ctx
}

// The server's order of versions decides, and a stream of many records arrives completely, followed
// by the reason for the end.
func TestStreamAndClose(t *testing.T) {
	for _, network := range []string{"tcp", "unix"} {
		t.Run(network, func(t *testing.T) {
			c, s := pair(t, network, []string{"a", "b", "c"}, []string{"x", "c", "b"})
			for _, end := range []*qmux.Conn{c, s} {
				if err := end.Ready(bounded(t)); err != nil || end.Protocol() != "c" {
					t.Fatalf("agreed on %q, %v; want c", end.Protocol(), err)
				}
			}
			sent := bytes.Repeat([]byte("0123456789abcdef"), 20_000)
			out, err := c.OpenUniStream()
			if err != nil {
				t.Fatal(err)
			}
			wrote := make(chan error, 1)
			go func() {
				_, err := out.Write(sent)
				out.Close()
				wrote <- err
			}()
			in, err := s.AcceptUniStream(bounded(t))
			if err != nil {
				t.Fatal(err)
			}
			var got bytes.Buffer
			if _, err := got.ReadFrom(in); err != nil || !bytes.Equal(got.Bytes(), sent) {
				t.Errorf("%d bytes arrived, %v; want %d", got.Len(), err, len(sent))
			}
			if err := <-wrote; err != nil {
				t.Error(err)
			}
			s.Close(42, "enough")
			<-c.Context().Done()
			var closed *core.CloseError
			if err := context.Cause(c.Context()); !errors.As(err, &closed) || closed.Code != 42 || closed.Reason != "enough" {
				t.Errorf("closed with %v, want 42, enough", err)
			}
		})
	}
}

func TestNoProtocolInCommon(t *testing.T) {
	for name, lists := range map[string][2][]string{
		"others":         {{"a"}, {"b"}},
		"none of theirs": {{"a"}, {}},
		"not in band":    {{"a"}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			c, s := pair(t, "tcp", lists[0], lists[1])
			for _, end := range []*qmux.Conn{c, s} {
				if err := end.Ready(bounded(t)); err == nil || bounded(t).Err() != nil {
					t.Errorf("Ready = %v, want an error", err)
				}
			}
		})
	}
}

// watched is a socket that reports when something is being written.
type watched struct {
	net.Conn
	writing chan struct{}
}

func (w watched) Write(b []byte) (int, error) {
	select {
	case w.writing <- struct{}{}:
	default:
	}
	return w.Conn.Write(b)
}

// A peer that accepts no data does not delay the close of a connection: TLS, too, gives up writing.
func TestCloseOfAStuckPeer(t *testing.T) {
	near, far := net.Pipe()
	defer far.Close()
	server := tls.Server(far, &tls.Config{
		Certificates: []tls.Certificate{testcert.NewCA(t, "relay").Server(t, "localhost").TLS}, SessionTicketsDisabled: true,
	})
	shaken := make(chan error, 1)
	go func() { shaken <- server.Handshake() }()
	out := watched{near, make(chan struct{}, 1)}
	client := tls.Client(out, &tls.Config{InsecureSkipVerify: true})
	if err := errors.Join(client.Handshake(), <-shaken); err != nil {
		t.Fatal(err)
	}
	<-out.writing // of the handshake
	p := &pipe{socket: client, to: client, over: make(chan struct{})}
	wrote := make(chan error, 1)
	go func() { wrote <- p.WriteMessage([]byte("x")) }()
	<-out.writing
	p.Close(nil)
	if err := <-wrote; err == nil {
		t.Error("written to a peer that reads nothing")
	}
}
