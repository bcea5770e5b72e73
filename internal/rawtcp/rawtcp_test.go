package rawtcp

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"syscall"
	"testing"
	"time"
)

// pair returns the two ends of a connection.
func pair(t *testing.T) (ours, peer *net.TCPConn) {
	ln, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = ln.Close() }()
	if ours, err = net.DialTCP("tcp", nil, ln.Addr().(*net.TCPAddr)); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = ours.Close() })
	if peer, err = ln.AcceptTCP(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = peer.Close() })
	return ours, peer
}

// The data is larger than the sockets' buffers, so writes are partial, and both directions have to wait.
func TestEcho(t *testing.T) {
	ours, peer := pair(t)
	sent := make([]byte, 24<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(sent) // it never fails
	failed := make(chan error, 2)
	go func() {
		echo := For(peer)
		_, err := io.Copy(echo, echo)
		failed <- errors.Join(err, peer.Close())
	}()
	c := For(ours)
	go func() {
		_, err := c.Write(sent)
		failed <- errors.Join(err, ours.CloseWrite())
	}()
	got, err := io.ReadAll(c)
	if err := errors.Join(err, <-failed, <-failed); err != nil || !bytes.Equal(got, sent) {
		t.Errorf("%d of %d bytes came back, or other ones: %v", len(got), len(sent), err)
	}
}

func TestErrorsAreThoseOfNet(t *testing.T) {
	read := func(c io.ReadWriter) error { _, err := c.Read(make([]byte, 1)); return err }
	flood := func(c io.ReadWriter) error { _, err := c.Write(make([]byte, 64<<20)); return err }
	expire := func(ours, _ *net.TCPConn) error { return ours.SetDeadline(time.Now().Add(20 * time.Millisecond)) }
	shut := func(ours, _ *net.TCPConn) error {
		time.AfterFunc(20*time.Millisecond, func() { _ = ours.Close() })
		return nil
	}
	reset := func(_, peer *net.TCPConn) error { return errors.Join(peer.SetLinger(0), peer.Close()) }
	for name, tc := range map[string]struct {
		event func(ours, peer *net.TCPConn) error
		use   func(io.ReadWriter) error
		op    string
		want  error
	}{
		"a silent peer":             {expire, read, "read", os.ErrDeadlineExceeded},
		"a peer that reads nothing": {expire, flood, "write", os.ErrDeadlineExceeded},
		"closed during a read":      {shut, read, "read", net.ErrClosed},
		"closed during a write":     {shut, flood, "write", net.ErrClosed},
		"reset":                     {reset, read, "read", syscall.ECONNRESET},
		"a write after our end":     {func(ours, _ *net.TCPConn) error { return ours.CloseWrite() }, flood, "write", syscall.EPIPE},
	} {
		t.Run(name, func(t *testing.T) {
			ours, peer := pair(t)
			c := For(ours)
			if err := tc.event(ours, peer); err != nil {
				t.Fatal(err)
			}
			err := tc.use(c)
			got, ok := errors.AsType[*net.OpError](err)
			if !ok || got.Op != tc.op || !errors.Is(err, tc.want) || got.Timeout() != (tc.want == os.ErrDeadlineExceeded) {
				t.Errorf("got %v, want %s: %v", err, tc.op, tc.want)
			}
		})
	}
}

func TestWrappersAreKept(t *testing.T) {
	ours, _ := pair(t)
	wrapper := &struct{ *net.TCPConn }{ours}
	if For(wrapper) != io.ReadWriter(wrapper) {
		t.Error("the wrapper is bypassed")
	}
}
