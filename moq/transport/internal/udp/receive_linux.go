package udp

import (
	"encoding/binary"
	"net"
	"os"
	"strconv"
	"syscall"
	"unsafe"

	"golang.org/x/net/ipv4"
	"golang.org/x/sys/unix"
)

// batch is the most packets that are read in one call; quic-go asks for as many.
const batch = 8

// incoming is a call of recvmmsg(2).
type incoming struct {
	messages [batch]message
	headers  [batch]struct { // struct mmsghdr
		unix.Msghdr
		size uint32
	}
	want, got uintptr
	errno     syscall.Errno
	receive   func(fd uintptr) bool // call, bound once
}

func (in *incoming) call(fd uintptr) (done bool) {
	in.got, _, in.errno = unix.RawSyscall6(unix.SYS_RECVMMSG, fd, uintptr(unsafe.Pointer(&in.headers)), in.want, unix.MSG_DONTWAIT, 0, 0)
	return in.errno != unix.EAGAIN
}

// ReadBatch waits for packets and reads each into the first buffer of a message.
func (c *conn) ReadBatch(ms []ipv4.Message, _ int) (int, error) {
	in := &c.in
	ms = ms[:min(len(ms), batch)]
	in.want = uintptr(len(ms))
	for i := range ms {
		in.headers[i].Msghdr = in.messages[i].header(ms[i].Buffers[0], ms[i].OOB)
	}
	if err := c.raw.Read(in.receive); err != nil {
		return 0, err
	}
	if in.errno != 0 {
		return 0, &net.OpError{Op: "read", Net: "udp", Source: c.LocalAddr(), Err: os.NewSyscallError("recvmmsg", in.errno)}
	}
	for i := range ms[:in.got] {
		h := &in.headers[i]
		ms[i].N, ms[i].NN, ms[i].Flags, ms[i].Addr = int(h.size), int(h.Controllen), int(h.Flags), c.sender(&in.messages[i])
	}
	return int(in.got), nil
}

// sender returns the address of a message that was received.
func (c *conn) sender(m *message) *net.UDPAddr {
	from := new(struct { // one allocation
		net.UDPAddr
		ip [net.IPv6len]byte
	})
	from.Port = int(binary.BigEndian.Uint16(m.port()))
	if c.family == unix.AF_INET {
		from.IP = append(from.ip[:0:net.IPv4len], m.inet4().Addr[:]...)
	} else {
		from.IP, from.Zone = append(from.ip[:0], m.name.Addr[:]...), c.zone(m.name.Scope_id)
	}
	return &from.UDPAddr
}

// zone names an interface as package net does.
func (c *conn) zone(index uint32) string {
	if index == 0 {
		return ""
	}
	name, ok := c.zones[index]
	if !ok {
		name = strconv.Itoa(int(index))
		if link, err := net.InterfaceByIndex(int(index)); err == nil {
			name = link.Name
		}
		c.zones[index] = name
	}
	return name
}
