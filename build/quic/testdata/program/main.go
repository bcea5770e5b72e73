// This program sends over a lossy connection that has a controller of its own, partly data that are not
// copied, on several streams at once. It prints what came and whether all additions took part.
package main

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"math/big"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/quic-go/quic-go"
)

// controller lets everything pass at once and counts.
type controller struct{ made, sent, acked, asked atomic.Int64 }

func (c *controller) Sent(now time.Duration, _ int64, _ int) {
	if now >= 0 && now < time.Minute { // since it was made
		c.sent.Add(1)
	}
}

func (c *controller) Acked(time.Duration, int64, int, int, time.Duration) { c.acked.Add(1) }
func (c *controller) Lost(int64)                                          {}
func (c *controller) Marked(int)                                          {}
func (c *controller) CanSend(int) bool                                    { c.asked.Add(1); return true }
func (c *controller) Paced(time.Duration) bool                            { return true }
func (c *controller) Next() time.Duration                                 { return 0 }
func (c *controller) Window() int                                         { return 1 << 20 }
func (c *controller) SetPacketSize(int)                                   {}

// lossy drops every 13th packet that it receives. The sender has a plain socket, and so sends batches.
type lossy struct {
	net.PacketConn
	packets int
}

func (l *lossy) ReadFrom(p []byte) (int, net.Addr, error) {
	if l.packets++; l.packets%13 == 0 {
		l.PacketConn.ReadFrom(p)
	}
	return l.PacketConn.ReadFrom(p)
}

const streams = 3

func main() {
	data := make([]byte, 1_000_000)
	rand.Read(data)
	key := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	cert := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Now().Add(time.Hour)}
	der := must(x509.CreateCertificate(rand.Reader, cert, cert, key.Public(), key))
	serverTLS := &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{der}, PrivateKey: key}}, NextProtos: []string{"test"}}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute/2)
	defer cancel()
	ln := must(quic.Listen(&lossy{PacketConn: must(net.ListenPacket("udp", "127.0.0.1:0"))}, serverTLS, nil))
	go func() {
		conn := must(ln.Accept(ctx))
		var readers sync.WaitGroup
		for range streams + 1 {
			s := must(conn.AcceptUniStream(ctx))
			readers.Go(func() {
				got, err := io.ReadAll(s)
				if err == nil || !bytes.HasPrefix(data, got) {
					fmt.Println("received", len(got), bytes.Equal(got, data))
				}
			})
		}
		readers.Wait()
		cancel()
	}()
	udp := must(net.ListenPacket("udp", "127.0.0.1:0"))
	conn := must(quic.Dial(ctx, udp, ln.Addr(), &tls.Config{InsecureSkipVerify: true, NextProtos: []string{"test"}}, nil))
	var c controller
	conn.SetCongestionControl(func(packet int, rtt time.Duration) any {
		if packet >= 1200 && rtt > 0 {
			c.made.Add(1)
		}
		return &c
	})
	var shared, sent atomic.Int64
	var writers sync.WaitGroup
	for i := range streams + 1 {
		s := must(conn.OpenUniStream())
		writers.Go(func() {
			for piece := range slices.Chunk(data, 25_000*(i+1)) {
				if s.TryWriteShared(piece, func() { sent.Add(1) }) == nil {
					shared.Add(1)
				} else {
					must(s.Write(piece))
				}
				if i == streams && &piece[0] == &data[200_000] { // one more stream is reset on the way
					s.CancelWrite(1)
					return
				}
			}
			s.Close()
		})
	}
	writers.Wait()
	<-ctx.Done()
	fmt.Println("in use", shared.Load() > 0 && sent.Load() == shared.Load() && conn.CongestionControl() == any(&c) && c.made.Load() == 1 && c.sent.Load() > 500 && c.acked.Load() > 400 && c.asked.Load() > 400)
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}
