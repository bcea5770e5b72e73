package udp

import (
	"bytes"
	"errors"
	"net"
	"slices"
	"strconv"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// TestGroupSteersByID: packets with either header reach the socket of their connection id, from any address.
func TestGroupSteersByID(t *testing.T) {
	const n = 5
	for _, c := range []struct{ network, bind string }{{"udp", "127.0.0.1:0"}, {"udp", ":0"}, {"udp6", "[::1]:0"}} {
		pc, err := net.ListenPacket(c.network, c.bind)
		if err != nil && c.network == "udp6" {
			continue // a machine without IPv6
		} else if err != nil {
			t.Fatal(err)
		}
		group, err := Group(pc, n)
		if err != nil || len(group) != n {
			t.Fatalf("%s: %d sockets, %v", c.bind, len(group), err)
		}
		to := pc.LocalAddr().String()
		if c.bind == ":0" {
			to = "127.0.0.1:" + strconv.Itoa(pc.LocalAddr().(*net.UDPAddr).Port)
		}
		for i, socket := range group {
			defer socket.Close()
			for _, header := range slices.Repeat([][]byte{{0x40}, {0xc0, 0, 0, 0, 1, idLength}}, 4) {
				id, _ := IDs{uint32(i), n}.GenerateConnectionID()
				packet := slices.Concat(header, id.Bytes(), []byte("payload"))
				client, err := net.Dial("udp", to)
				if err != nil {
					t.Fatal(err)
				}
				defer client.Close()
				if _, err := client.Write(packet); err != nil {
					t.Fatal(err)
				}
				if err := socket.SetReadDeadline(time.Now().Add(time.Minute)); err != nil {
					t.Fatal(err)
				}
				for got := make([]byte, 100); !bytes.HasPrefix(got, packet); { // the port may get strays of other tests
					if _, _, err := socket.ReadFrom(got); err != nil {
						t.Fatalf("%s: socket %d did not get %x: %v", c.bind, i, packet, err)
					}
				}
			}
		}
		if second, err := net.ListenPacket(c.network, pc.LocalAddr().String()); !errors.Is(err, syscall.EADDRINUSE) {
			t.Errorf("%s: a second listener gets %v, %v; want address in use", c.bind, second, err)
		}
	}
}

// TestGroupRefusesSharedSocket: the numbers of its sockets would be unknown.
func TestGroupRefusesSharedSocket(t *testing.T) {
	config := net.ListenConfig{Control: func(_, _ string, raw syscall.RawConn) (err error) {
		return errors.Join(raw.Control(func(fd uintptr) { err = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_REUSEPORT, 1) }), err)
	}}
	pc, err := config.ListenPacket(t.Context(), "udp", "127.0.0.77:0") // no group of another test has this address
	if err != nil {
		t.Fatal(err)
	}
	defer pc.Close()
	if _, err := Group(pc, 2); err == nil {
		t.Error("it became the first of a group")
	}
}
