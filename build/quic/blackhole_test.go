package main

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"io"
	"math/big"
	mathrand "math/rand/v2"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quic-go/quic-go"
)

// filtered is a socket that loses the packets for which drops returns true.
type filtered struct {
	net.PacketConn
	drops atomic.Pointer[func(size int) bool]
}

func (f *filtered) ReadFrom(p []byte) (int, net.Addr, error) {
	for {
		n, from, err := f.PacketConn.ReadFrom(p)
		if drops := f.drops.Load(); err != nil || drops == nil || !(*drops)(n) {
			return n, from, err
		}
	}
}

func TestBlackHole(t *testing.T) {
	if _, ours := any(new(quic.Conn)).(interface{ Ping() }); !ours {
		t.Skip("needs the copy of quic-go that make builds with")
	}
	above := func(limit int) func(int) bool { return func(size int) bool { return size > limit } }
	random := mathrand.New(mathrand.NewPCG(1, 2))
	for name, c := range map[string]struct {
		drops  func(size int) bool
		pinged bool
		reason string // why the connection is closed; "" = all data arrives
	}{
		"tunnel":               {drops: above(1300)},
		"tunnel, with pings":   {drops: above(1300), pinged: true},
		"below QUIC's minimum": {drops: above(1100), reason: "1200 bytes"},
		"random loss":          {drops: func(int) bool { return random.IntN(5) == 0 }, pinged: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			err := transfer(t, c.drops, c.pinged)
			if (err == nil) != (c.reason == "") || err != nil && !strings.Contains(err.Error(), c.reason) {
				t.Errorf("the transfer ended with %v, want %q", err, c.reason)
			}
		})
	}
}

// transfer sends 100 kB in packets of 1,400 bytes over a path that starts to drop some after the handshake.
func transfer(t *testing.T, drops func(size int) bool, pinged bool) error {
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	public, key, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	cert := &x509.Certificate{SerialNumber: big.NewInt(1)}
	der := must(x509.CreateCertificate(rand.Reader, cert, cert, public, key))
	secure := &tls.Config{
		Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}},
		NextProtos:   []string{"test"}, InsecureSkipVerify: true,
	}
	path := &filtered{PacketConn: must(net.ListenPacket("udp", "127.0.0.1:0"))}
	defer path.Close()
	listener := must(quic.Listen(path, secure, nil))
	sender := must(quic.DialAddr(ctx, listener.Addr().String(), secure, &quic.Config{InitialPacketSize: 1400}))
	context.AfterFunc(ctx, func() { _ = sender.CloseWithError(0, "timed out") })
	receiver := must(listener.Accept(ctx))
	path.drops.Store(&drops)
	go func() {
		for tick := time.Tick(50 * time.Millisecond); pinged && ctx.Err() == nil; <-tick {
			any(receiver).(interface{ Ping() }).Ping()
		}
	}()
	out := must(sender.OpenUniStream())
	go func() { _, _ = out.Write(make([]byte, 100_000)) }() // the receiver sees any error
	in, err := receiver.AcceptUniStream(ctx)
	if err != nil {
		return err
	}
	_, err = io.CopyN(io.Discard, in, 100_000)
	return err
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
