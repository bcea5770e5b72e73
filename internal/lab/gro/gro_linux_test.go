package gro

import (
	"bytes"
	"net"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestCoalesced sends packets in one system call and reads them one by one.
func TestCoalesced(t *testing.T) {
	pc, err := net.ListenUDP("udp4", nil)
	if err != nil {
		t.Fatal(err)
	}
	c, err := coalesce(pc)
	if err != nil {
		testtool.Missing(t, "UDP_GRO", "Linux 5.0 or later: "+err.Error())
	}
	defer pc.Close()
	sender, err := net.DialUDP("udp4", nil, &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1), Port: pc.LocalAddr().(*net.UDPAddr).Port})
	if err != nil {
		t.Fatal(err)
	}
	defer sender.Close()
	raw, err := sender.SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	raw.Control(func(fd uintptr) { err = unix.SetsockoptInt(int(fd), unix.SOL_UDP, unix.UDP_SEGMENT, 1000) })
	if err != nil {
		testtool.Missing(t, "UDP_SEGMENT", "Linux 4.18 or later: "+err.Error())
	}
	sent := bytes.Repeat([]byte("0123456789"), 350) // 1000, 1000, 1000 and 500 bytes
	if _, err := sender.Write(sent); err != nil {
		t.Fatal(err)
	}

	var sizes []int
	var got []byte
	for len(got) < len(sent) {
		packet, err := c.next()
		if err != nil {
			t.Fatal(err)
		}
		sizes, got = append(sizes, len(packet)), append(got, packet...)
	}
	if !bytes.Equal(got, sent) || len(sizes) != 4 || sizes[0] != 1000 || sizes[3] != 500 {
		t.Errorf("packets of %v bytes, the right ones: %v; want 1000, 1000, 1000, 500", sizes, bytes.Equal(got, sent))
	}

	// An empty packet is one too.
	raw.Control(func(fd uintptr) { err = unix.SetsockoptInt(int(fd), unix.SOL_UDP, unix.UDP_SEGMENT, 0) })
	if _, err := sender.Write(nil); err != nil {
		t.Fatal(err)
	}
	if packet, err := c.next(); err != nil || len(packet) != 0 {
		t.Errorf("an empty packet: %v, %d bytes", err, len(packet))
	}
	pc.Close()
	if _, err := c.next(); err == nil {
		t.Error("no error after Close")
	}
}
