package udp

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"os"
	"reflect"
	"sync"
	"testing"
	"time"

	"golang.org/x/net/ipv4"
	"golang.org/x/sys/unix"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

func listen(t *testing.T, network, addr string) *net.UDPConn {
	t.Helper()
	pc, err := net.ListenPacket(network, addr)
	if errors.Is(err, unix.EADDRNOTAVAIL) || errors.Is(err, unix.EAFNOSUPPORT) {
		testtool.Missing(t, "IPv6 on the loopback interface", "sysctl net.ipv6.conf.lo.disable_ipv6=0")
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { pc.Close() })
	pc.SetReadDeadline(time.Now().Add(30 * time.Second))
	return pc.(*net.UDPConn)
}

func direct(t *testing.T, network, addr string) *conn {
	t.Helper()
	return Direct(listen(t, network, addr)).(*conn)
}

func address(c net.PacketConn) *net.UDPAddr { return c.LocalAddr().(*net.UDPAddr) }

func messages(n int) []ipv4.Message {
	ms := make([]ipv4.Message, n)
	for i := range ms {
		ms[i] = ipv4.Message{Buffers: [][]byte{make([]byte, 1500)}, OOB: make([]byte, 128)}
	}
	return ms
}

// segments is the control message that has the kernel cut data into packets of this size.
func segments(size uint16) []byte {
	h := unix.Cmsghdr{Level: unix.IPPROTO_UDP, Type: unix.UDP_SEGMENT}
	h.SetLen(unix.CmsgLen(2))
	b, _ := binary.Append(nil, binary.NativeEndian, h)
	return binary.NativeEndian.AppendUint16(b, size)
}

// TestLikePackageNet: a packet, its sender and its control data are read as the library that quic-go
// would use reads them, and the answer arrives as its control data say.
func TestLikePackageNet(t *testing.T) {
	for _, tc := range []struct{ name, network, server, client string }{
		{"IPv4", "udp4", "127.0.0.1:0", "127.0.0.1:0"},
		{"IPv6", "udp6", "[::1]:0", "[::1]:0"},
		{"IPv4 at a socket for both", "udp", ":0", "127.0.0.1:0"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			server, client := direct(t, tc.network, tc.server), listen(t, "udp", tc.client)
			server.raw.Control(func(fd uintptr) { // one of them applies
				unix.SetsockoptInt(int(fd), unix.IPPROTO_IP, unix.IP_RECVTOS, 1)
				unix.SetsockoptInt(int(fd), unix.IPPROTO_IPV6, unix.IPV6_RECVTCLASS, 1)
			})
			read := func(with func([]ipv4.Message, int) (int, error)) ipv4.Message {
				client.WriteToUDP([]byte("question"), &net.UDPAddr{IP: address(client).IP, Port: address(server).Port})
				ms := messages(2)
				if n, err := with(ms, 0); n != 1 || err != nil {
					t.Fatalf("%d packets: %v", n, err)
				}
				return ms[0]
			}
			got, want := read(server.ReadBatch), read(ipv4.NewPacketConn(server.UDPConn).ReadBatch)
			if !reflect.DeepEqual(got, want) || got.NN == 0 {
				t.Errorf("read %d and %d bytes from %#v, want %d and %d from %#v", got.N, got.NN, got.Addr, want.N, want.NN, want.Addr)
			}
			if !server.TryWriteMsgUDP([]byte("answerAGAIN"), segments(6), got.Addr.(*net.UDPAddr)) {
				t.Fatal("the answer was left to package net")
			}
			b := make([]byte, 100)
			if n, err := client.Read(b); string(b[:n]) != "answer" {
				t.Errorf("the answer is %q: %v", b[:n], err)
			}
		})
	}
}

// TestManyWriters: goroutines that send at the same time do not mix up packets and receivers, and more
// packets than a batch are read in order.
func TestManyWriters(t *testing.T) {
	const packets = 3 * batch
	server := direct(t, "udp4", "127.0.0.1:0")
	var all sync.WaitGroup
	for who := range 8 {
		client := direct(t, "udp4", "127.0.0.1:0")
		all.Go(func() {
			for i := range packets {
				server.WriteMsgUDP(fmt.Append(nil, who, i), nil, address(client))
			}
			ms := messages(2 * batch)
			for i := 0; i < packets; {
				n, err := client.ReadBatch(ms, 0)
				if err != nil {
					t.Error(err)
					return
				}
				for _, m := range ms[:n] {
					if got, want := m.Buffers[0][:m.N], fmt.Append(nil, who, i); !bytes.Equal(got, want) {
						t.Errorf("got %q, want %q", got, want)
					}
					i++
				}
			}
		})
	}
	all.Wait()
}

// TestErrors: quic-go lowers its packet size for EMSGSIZE, and stops its reader with a deadline or by closing.
func TestErrors(t *testing.T) {
	c := direct(t, "udp4", "127.0.0.1:0")
	if _, _, err := c.WriteMsgUDP(make([]byte, 70_000), nil, address(c)); !errors.Is(err, unix.EMSGSIZE) {
		t.Errorf("too large a packet: %v", err)
	}
	if _, _, err := c.WriteMsgUDP([]byte{1}, nil, &net.UDPAddr{IP: net.IPv6loopback, Port: address(c).Port}); err == nil {
		t.Error("an IPv4 socket sends to an IPv6 address")
	}
	c.SetReadDeadline(time.Now())
	if _, err := c.ReadBatch(messages(1), 0); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("after the deadline: %v", err)
	}
	c.Close()
	if _, err := c.ReadBatch(messages(1), 0); !errors.Is(err, net.ErrClosed) {
		t.Errorf("reading when closed: %v", err)
	}
	if _, _, err := c.WriteMsgUDP([]byte{1}, nil, address(c)); !errors.Is(err, net.ErrClosed) {
		t.Errorf("writing when closed: %v", err)
	}
}

func TestZones(t *testing.T) {
	c := direct(t, "udp4", "127.0.0.1:0")
	for index, want := range map[uint32]string{0: "", 1: "lo", 1 << 30: "1073741824"} {
		if got := c.zone(index); got != want {
			t.Errorf("interface %d is %q, want %q", index, got, want)
		}
	}
}
