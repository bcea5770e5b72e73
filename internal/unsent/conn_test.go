package unsent

import (
	"bytes"
	"crypto/rand"
	"errors"
	"io"
	"net"
	"testing"
)

// TestGather: gathered writes keep their order, also if they are more than the socket takes at once, and their errors
// are reported.
func TestGather(t *testing.T) {
	ln, err := Listen("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	client, err := net.Dial("tcp", ln.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	server, err := ln.Accept()
	if err != nil {
		t.Fatal(err)
	}
	limiter, data := NewLimiter(server), make([]byte, 16<<20)
	rand.Read(data)
	write := func(from, to int) error {
		_, err := server.Write(data[from:to])
		return err
	}
	written := make(chan error)
	go func() {
		last := len(data) - 1
		written <- errors.Join(
			write(0, 1), limiter.Gather(func() error { return errors.Join(write(1, 9), write(9, last)) }), write(last, last+1), server.Close())
	}()
	got, err := io.ReadAll(client)
	if err = errors.Join(err, <-written); err != nil || !bytes.Equal(got, data) {
		t.Errorf("read %d bytes, want the %d written: %v", len(got), len(data), err)
	}
	var early error
	if err := limiter.Gather(func() error { early = write(0, 1); return nil }); early != nil || !errors.Is(err, net.ErrClosed) {
		t.Errorf("on a closed socket Write returns %v and Gather %v; want only the latter to fail", early, err)
	}
}
