package bench

import (
	"context"
	"encoding/binary"
	"net"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/bench/internal/netpath"
)

// TestLane: packets are delivered when they have arrived, also after a change of the rate.
func TestLane(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		defer synctest.Wait()
		defer stop()
		l := newLane(netpath.New(netpath.Shape{Delay: 40 * time.Millisecond, Rate: 100_000, Queue: 1e6}, 1))
		go l.run(ctx)
		began := time.Now()
		var got []time.Duration
		send := func() {
			l.enter(netpath.Packet{Size: 1000, Deliver: func() { got = append(got, time.Since(began)) }})
		}
		send()
		send()
		time.Sleep(200 * time.Millisecond)
		send()
		l.setRate(1_000_000)
		time.Sleep(time.Second)
		synctest.Wait()
		const ms = time.Millisecond
		if want := []time.Duration{50 * ms, 60 * ms, 241 * ms}; !slices.Equal(got, want) {
			t.Errorf("delivered at %v, want %v", got, want)
		}
	})
}

// TestBadPath sends packets through real sockets, there and back.
func TestBadPath(t *testing.T) {
	const packets = 100 // a socket holds them while nobody reads
	server, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	p := newBadPath(netpath.Shape{Delay: time.Millisecond}, 1)
	defer p.close()
	d, err := p.open(server.LocalAddr().String())
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- p.run(ctx) }()

	client, err := net.Dial("udp", d.addr())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	for _, c := range []interface{ SetReadDeadline(time.Time) error }{client, server} {
		c.SetReadDeadline(time.Now().Add(20 * time.Second))
	}
	client.Write([]byte("hello"))
	buf := make([]byte, 1500)
	n, from, err := server.ReadFrom(buf)
	if err != nil || string(buf[:n]) != "hello" {
		t.Fatalf("the server got %q, %v", buf[:n], err)
	}
	for i := range packets {
		server.WriteTo(binary.BigEndian.AppendUint32(nil, uint32(i)), from)
	}
	for i := range packets {
		n, err := client.Read(buf)
		if err != nil || n != 4 || binary.BigEndian.Uint32(buf) != uint32(i) {
			t.Fatalf("in place of packet %d the client got %x, %v", i, buf[:n], err)
		}
	}
	stop()
	if err := <-ended; err != nil {
		t.Errorf("the path ended with %v", err)
	}
	if got := d.bytes.Load(); got != 4*packets {
		t.Errorf("%d bytes counted, want %d", got, 4*packets)
	}
}
