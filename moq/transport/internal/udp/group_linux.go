package udp

import (
	"errors"
	"fmt"
	"net"
	"os"

	"golang.org/x/sys/unix"
)

// Group returns n sockets on the address of pc, of which pc is the first. The kernel gives each QUIC packet to the
// socket whose [IDs] its destination connection id belongs to, wherever it comes from. An id that a client has chosen
// belongs to some socket, too, so all its Initial packets meet there. After an error pc is as it was.
//
// pc was bound without SO_REUSEPORT, which proves that the port was free; another process that does the same gets
// "address in use". The kernel renumbers the sockets when one is closed, so close none while others are in use.
func Group(pc net.PacketConn, n int) (group []net.PacketConn, err error) {
	first, ok := pc.(*net.UDPConn)
	if !ok {
		return nil, fmt.Errorf("a %T is no UDP socket", pc)
	}
	raw, err := first.SyscallConn()
	if err != nil {
		return nil, err
	}
	var others []net.PacketConn
	if closed := raw.Control(func(fd uintptr) { others, err = grow(int(fd), n) }); closed != nil || err != nil {
		return nil, errors.Join(closed, err)
	}
	return append([]net.PacketConn{pc}, others...), nil
}

// grow adds sockets to first until there are n.
func grow(first, n int) (others []net.PacketConn, err error) {
	if shared, _ := unix.GetsockoptInt(first, unix.SOL_SOCKET, unix.SO_REUSEPORT); shared != 0 {
		return nil, errors.New("the socket has SO_REUSEPORT, and may be in a group already")
	}
	if err := reusePort(first, 1); err != nil {
		return nil, err
	}
	for err == nil && 1+len(others) < n {
		var pc net.PacketConn
		if pc, err = sibling(first); err == nil {
			others = append(others, pc)
		}
	}
	if err == nil {
		err = steer(first, n)
	}
	if err == nil {
		return others, nil
	}
	for _, pc := range others {
		pc.Close()
	}
	return nil, errors.Join(err, reusePort(first, 0))
}

func reusePort(fd, on int) error {
	return os.NewSyscallError("setsockopt SO_REUSEPORT", unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEPORT, on))
}

// sibling binds another socket to the address of first.
func sibling(first int) (net.PacketConn, error) {
	addr, err := unix.Getsockname(first)
	if err != nil {
		return nil, os.NewSyscallError("getsockname", err)
	}
	family := unix.AF_INET
	if _, ok := addr.(*unix.SockaddrInet6); ok {
		family = unix.AF_INET6
	}
	fd, err := unix.Socket(family, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, os.NewSyscallError("socket", err)
	}
	file := os.NewFile(uintptr(fd), "udp")
	defer file.Close()           // FilePacketConn makes a duplicate
	if family == unix.AF_INET6 { // sockets that differ in this are not grouped
		only, err := unix.GetsockoptInt(first, unix.IPPROTO_IPV6, unix.IPV6_V6ONLY)
		if err == nil {
			err = unix.SetsockoptInt(fd, unix.IPPROTO_IPV6, unix.IPV6_V6ONLY, only)
		}
		if err != nil {
			return nil, os.NewSyscallError("IPV6_V6ONLY", err)
		}
	}
	if err := reusePort(fd, 1); err != nil {
		return nil, err
	}
	if err := unix.Bind(fd, addr); err != nil {
		return nil, os.NewSyscallError("bind", err)
	}
	return net.FilePacketConn(file)
}

// steer attaches the program that chooses among the n sockets of fd's group, which are numbered in the order of binding.
// It sees the UDP payload, whose layout is the same in all versions of QUIC (RFC 8999 §5). Packets that are too short
// go to the first socket.
func steer(fd, n int) error {
	const longHeader, idInShort, idInLong = 0x80, 1, 6
	program := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_B | unix.BPF_ABS, K: 0},
		{Code: unix.BPF_JMP | unix.BPF_JSET | unix.BPF_K, K: longHeader, Jt: 2},
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, K: idInShort},
		{Code: unix.BPF_JMP | unix.BPF_JA, K: 1},
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, K: idInLong},
		{Code: unix.BPF_ALU | unix.BPF_MOD | unix.BPF_K, K: uint32(n)},
		{Code: unix.BPF_RET | unix.BPF_A},
	}
	err := unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_REUSEPORT_CBPF, &unix.SockFprog{Len: uint16(len(program)), Filter: &program[0]})
	return os.NewSyscallError("setsockopt SO_ATTACH_REUSEPORT_CBPF", err)
}
