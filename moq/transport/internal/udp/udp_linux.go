package udp

import (
	"encoding/binary"
	"net"
	"sync"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Direct returns pc with the two methods replaced that quic-go uses for packets: WriteMsgUDP, which
// then ignores deadlines unless it has to wait, and ReadBatch, for one goroutine at a time, after which
// no other method may read. Anything but a *net.UDPConn is returned as it is.
func Direct(pc net.PacketConn) net.PacketConn {
	socket, ok := pc.(*net.UDPConn)
	if !ok {
		return pc
	}
	raw, err := socket.SyscallConn()
	if err != nil {
		return pc
	}
	c := &conn{UDPConn: socket, raw: raw, zones: make(map[uint32]string)}
	if raw.Control(func(fd uintptr) { c.family, err = unix.GetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_DOMAIN) }) != nil || err != nil {
		return pc
	}
	return c
}

type conn struct {
	*net.UDPConn
	raw    syscall.RawConn
	family int

	in    incoming
	zones map[uint32]string // names of the interfaces that link-local packets came by
}

// message holds what a struct msghdr points to.
type message struct {
	data unix.Iovec
	name unix.RawSockaddrInet6 // or an Inet4, which is shorter
}

// header describes m with its buffers to the kernel.
func (m *message) header(data, oob []byte) unix.Msghdr {
	m.data.Base = unsafe.SliceData(data)
	m.data.SetLen(len(data))
	h := unix.Msghdr{Name: (*byte)(unsafe.Pointer(&m.name)), Namelen: unix.SizeofSockaddrInet6, Iov: &m.data, Iovlen: 1, Control: unsafe.SliceData(oob)}
	h.SetControllen(len(oob))
	return h
}

func (m *message) inet4() *unix.RawSockaddrInet4 {
	return (*unix.RawSockaddrInet4)(unsafe.Pointer(&m.name))
}

// port is in network order, at the same place in both families.
func (m *message) port() []byte { return (*[2]byte)(unsafe.Pointer(&m.name.Port))[:] }

// outgoing is a call of sendmsg(2).
type outgoing struct {
	message
	hdr   unix.Msghdr
	errno syscall.Errno
	send  func(fd uintptr) // call, bound once
}

func (o *outgoing) call(fd uintptr) {
	_, _, o.errno = unix.RawSyscall(unix.SYS_SENDMSG, fd, uintptr(unsafe.Pointer(&o.hdr)), unix.MSG_DONTWAIT)
}

var outgoings = sync.Pool{New: func() any {
	o := new(outgoing)
	o.send = o.call
	return o
}}

// WriteMsgUDP leaves all that is unusual to package net: zones, waiting for room, and the errors,
// by which quic-go learns what the path and the driver cannot do.
func (c *conn) WriteMsgUDP(b, oob []byte, addr *net.UDPAddr) (n, oobn int, err error) {
	if c.TryWriteMsgUDP(b, oob, addr) {
		return len(b), len(oob), nil
	}
	return c.UDPConn.WriteMsgUDP(b, oob, addr)
}

// TryWriteMsgUDP sends b if that takes no waiting and nothing is unusual. The quic-go that build/quic makes calls it
// from the goroutine of a connection.
func (c *conn) TryWriteMsgUDP(b, oob []byte, addr *net.UDPAddr) (sent bool) {
	to := addr.AddrPort()
	ip := to.Addr().Unmap()
	if !ip.IsValid() || addr.Zone != "" || c.family == unix.AF_INET && !ip.Is4() {
		return false
	}
	o := outgoings.Get().(*outgoing)
	defer outgoings.Put(o)
	o.hdr = o.header(b, oob)
	if c.family == unix.AF_INET {
		*o.inet4() = unix.RawSockaddrInet4{Family: unix.AF_INET, Addr: ip.As4()}
		o.hdr.Namelen = unix.SizeofSockaddrInet4
	} else {
		o.name = unix.RawSockaddrInet6{Family: unix.AF_INET6, Addr: ip.As16()}
	}
	binary.BigEndian.PutUint16(o.port(), to.Port())
	return c.raw.Control(o.send) == nil && o.errno == 0
}
