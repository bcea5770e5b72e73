package gro

import (
	"encoding/binary"
	"fmt"
	"net"
	"os"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"
)

// coalesced is a UDP socket that takes what the sender handed over in one system
// call (GSO) in one piece (UDP_GRO) and cuts it into packets itself. Without that
// the kernel cuts it, and on loopback it does so on the sender's time: the relay
// would pay for each packet of ours.
type coalesced struct {
	raw syscall.RawConn

	piece   *piece // nil while the socket waits
	rest    []byte // of the piece, not handed out yet
	size    int    // of the packets in rest; the last may be shorter
	control []byte // the control messages that hold for rest
}

// piece is a buffer for one read. Sockets share them, so that the few in use stay in the processor's cache.
type piece struct {
	control [128]byte
	data    [1<<16 - 1]byte
}

var pieces = sync.Pool{New: func() any { return new(piece) }}

// Packets returns a function that waits for the next packet of a socket. The packet is valid until the next call.
func Packets(conn *net.UDPConn) (next func() ([]byte, error)) {
	c, err := coalesce(conn)
	if err != nil {
		return plainPackets(conn)
	}
	return c.next
}

// coalesce turns the offload on.
func coalesce(conn *net.UDPConn) (*coalesced, error) {
	raw, err := conn.SyscallConn()
	if err == nil {
		controlErr := raw.Control(func(fd uintptr) { err = unix.SetsockoptInt(int(fd), unix.SOL_UDP, unix.UDP_GRO, 1) })
		if err == nil {
			err = controlErr
		}
	}
	if err != nil {
		return nil, fmt.Errorf("ask for coalesced packets: %w", err)
	}
	return &coalesced{raw: raw}, nil
}

// next waits for a packet.
func (c *coalesced) next() ([]byte, error) {
	if len(c.rest) == 0 {
		if err := c.read(); err != nil {
			return nil, err
		}
	}
	packet := c.rest[:min(c.size, len(c.rest))]
	c.rest = c.rest[len(packet):]
	return packet, nil
}

// read waits for the next piece.
func (c *coalesced) read() (err error) {
	waitErr := c.raw.Read(func(fd uintptr) (done bool) {
		err = c.receive(int(fd))
		return err != unix.EAGAIN
	})
	if waitErr != nil {
		return waitErr
	}
	if err != nil {
		return os.NewSyscallError("recvmsg", err)
	}
	c.size = len(c.rest)
	for more := c.control; len(more) > 0; {
		header, data, next, err := unix.ParseOneSocketControlMessage(more)
		if err != nil {
			return fmt.Errorf("read control messages: %w", err)
		}
		if header.Level == unix.SOL_UDP && header.Type == unix.UDP_GRO && len(data) >= 4 {
			if size := int(binary.NativeEndian.Uint32(data)); size > 0 {
				c.size = size
			}
		}
		more = next
	}
	return nil
}

// receive takes a piece from the socket, which does not block.
func (c *coalesced) receive(fd int) error {
	if c.piece == nil {
		c.piece = pieces.Get().(*piece)
	}
	n, control, _, _, err := syscall.Recvmsg(fd, c.piece.data[:], c.piece.control[:], 0)
	if err != nil {
		pieces.Put(c.piece)
		c.piece, c.rest, c.control = nil, nil, nil
		return err
	}
	c.rest, c.control = c.piece.data[:n], c.piece.control[:control]
	return nil
}
