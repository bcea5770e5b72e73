package trunk

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"sync"
	"testing"
	"time"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func sockets(t *testing.T) (near, far net.Conn) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	defer func() { _ = ln.Close() }()
	near, err = net.Dial("tcp", ln.Addr().String())
	check(t, err)
	far, err = ln.Accept()
	check(t, err)
	t.Cleanup(func() { _, _ = near.Close(), far.Close() })
	return near, far
}

func run(t *testing.T, conn net.Conn, accept func(*Stream)) *Trunk {
	trunk := New(conn, accept)
	var running sync.WaitGroup
	running.Go(func() { _ = trunk.Run(t.Context()) })
	t.Cleanup(running.Wait)
	return trunk
}

func open(t *testing.T, trunk *Trunk) *Stream {
	s, err := trunk.Open()
	check(t, err)
	return s
}

// Streams with all sizes of writes and windows get their own bytes back, while others that nobody reads are full.
func TestStreamsAreIndependent(t *testing.T) {
	near, far := sockets(t)
	run(t, far, func(s *Stream) { go func() { _, _ = io.Copy(s, s) }() })
	trunk := run(t, near, nil)
	for range 2 * maxQueued / firstWindow {
		_, err := open(t, trunk).Write(make([]byte, 2*firstWindow))
		check(t, err)
	}
	var all sync.WaitGroup
	for i := range 50 {
		s, random := open(t, trunk), rand.NewChaCha8([32]byte{byte(i)})
		sent := make([]byte, 300_000)
		_, _ = random.Read(sent)
		s.SetWindow(i * 2000)
		all.Go(func() {
			for rest := sent; len(rest) > 0; {
				n, err := s.Write(rest[:min(len(rest), 1+rand.New(random).IntN(2<<(i%17)+1000))])
				if rest = rest[n:]; err != nil {
					t.Error(err)
					return
				}
			}
		})
		all.Go(func() {
			got := make([]byte, len(sent))
			if _, err := io.ReadFull(s, got); err != nil || !bytes.Equal(got, sent) {
				t.Errorf("stream %d has other bytes: %v", i, err)
			}
		})
	}
	all.Wait()
}

func TestEnds(t *testing.T) {
	for name, c := range map[string]struct {
		end  func(*Stream)
		want error
	}{
		"close":          {func(s *Stream) { _ = s.Close() }, nil},
		"abort":          {(*Stream).Abort, ErrAborted},
		"write deadline": {func(s *Stream) { _ = s.SetWriteDeadline(time.Now()) }, ErrAborted},
		"shutdown":       {func(s *Stream) { s.trunk.Shutdown() }, ErrLost},
	} {
		t.Run(name, func(t *testing.T) {
			near, far := sockets(t)
			accepted := make(chan *Stream, 1)
			run(t, far, func(s *Stream) { accepted <- s })
			s := open(t, run(t, near, nil))
			_, err := io.WriteString(s, "last words")
			check(t, err)
			c.end(s)
			peer := <-accepted
			if got, err := io.ReadAll(peer); string(got) != "last words" || !errors.Is(err, c.want) {
				t.Errorf("read %q and %v, want the data and %v", got, err, c.want)
			}
			if _, err := peer.Write([]byte{0}); err == nil {
				t.Error("the peer can still write")
			}
		})
	}
}

// A peer that has stopped takes a bounded amount, and the streams that wait for it can still be given up.
func TestStoppedPeer(t *testing.T) {
	near, _ := net.Pipe() // it has no buffer
	trunk := run(t, near, nil)
	const fit = maxQueued / (firstWindow + headerSize)
	for range fit {
		_, err := open(t, trunk).Write(make([]byte, firstWindow))
		check(t, err)
	}
	reader, writer := open(t, trunk), open(t, trunk)
	check(t, reader.SetReadDeadline(time.Now().Add(10*time.Millisecond)))
	if _, err := reader.Peek(); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("the read has ended with %v", err)
	}
	check(t, writer.SetWriteDeadline(time.Now().Add(10*time.Millisecond)))
	if n, err := writer.Write(make([]byte, firstWindow)); n != 0 || !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("the write has ended with %d bytes and %v", n, err)
	}
}

func TestViolationsEndTheTrunk(t *testing.T) {
	frame := func(kind byte, size int) []byte {
		return append(header{kind, 1, uint32(size)}.append(nil), make([]byte, size)...)
	}
	for name, sent := range map[string][]byte{
		"unknown kind":      frame(abortFrame+1, 0),
		"giant frame":       header{openFrame, 1, 1 << 31}.append(nil),
		"beyond the window": append(frame(openFrame, firstWindow), frame(dataFrame, 1)...),
		"opened twice":      append(frame(openFrame, 1), frame(openFrame, 1)...),
	} {
		near, far := sockets(t)
		_, err := near.Write(sent)
		check(t, errors.Join(err, near.Close()))
		if New(far, func(*Stream) {}).Run(t.Context()) == nil {
			t.Errorf("%s: no error", name)
		}
	}
}
