// Package floor measures the least CPU time in which any relay could deliver a frame over QUIC on this machine: it
// encrypts the frame's packets with AES-GCM, sends them in one system call (GSO), and reads and decrypts one
// acknowledgement. It has no protocol state, timers or queues.
package floor

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/binary"
	"errors"
	"fmt"
	"time"
)

// Config describes a measurement.
type Config struct {
	// FrameBytes is the size of a frame, which has to fit one system call. Each viewer has a socket and a key of its own.
	FrameBytes, Viewers int
	// Window is how long frames are sent, one after the other without a pause.
	Window time.Duration
	// SenderCPUs and ViewerCPUs keep the two sides apart, as taskset takes them; empty = anywhere.
	SenderCPUs, ViewerCPUs string
}

// Result is what a measurement found.
type Result struct {
	Frames int           // frames that viewers have decrypted whole and acknowledged
	CPU    time.Duration // user and system time of the sender
}

// Micros is the floor: the microseconds of CPU time for each frame.
func (r Result) Micros() float64 { return r.CPU.Seconds() * 1e6 / float64(r.Frames) }

const (
	packetBytes = 1452 // the largest packet that quic-go's MTU discovery tries
	headerBytes = 12   // stands for the short header and the head of a STREAM frame; here a viewer's and a packet's number
	tagBytes    = 16   // of AES-GCM
	ackBytes    = 8    // of an ACK frame without gaps

	packetPayload = packetBytes - headerBytes - tagBytes
	// One system call takes less than 64 kB (UDP_SEGMENT).
	maxFrameBytes = 65000 / packetBytes * packetPayload
	// The acknowledgements of all viewers have to fit the default receive buffer of the sender's socket.
	maxViewers = 100
)

func (c Config) check() error {
	if c.FrameBytes < 1 || c.FrameBytes > maxFrameBytes || c.Viewers < 1 {
		return fmt.Errorf("frames of %d bytes to %d viewers: want 1 to %d bytes, and a viewer", c.FrameBytes, c.Viewers, maxFrameBytes)
	}
	return nil
}

// keys protect one side of a viewer's connection. The header of a packet is also its nonce.
type keys struct {
	aead   cipher.AEAD
	header [headerBytes]byte // of the last packet that was sealed
}

// newKeys returns keys that protect nothing: they are known, and both directions use the same nonces.
func newKeys(viewer int) (*keys, error) {
	k := new(keys)
	binary.BigEndian.PutUint32(k.header[:], uint32(viewer))
	block, err := aes.NewCipher(binary.BigEndian.AppendUint32(make([]byte, 12), uint32(viewer)))
	if err != nil {
		return nil, err
	}
	k.aead, err = cipher.NewGCM(block)
	return k, err
}

// seal appends the packets of a frame to out. All but the last have packetBytes.
func (k *keys) seal(out, frame []byte) []byte {
	for len(frame) > 0 {
		n := min(len(frame), packetPayload)
		binary.BigEndian.PutUint64(k.header[4:], binary.BigEndian.Uint64(k.header[4:])+1)
		out = k.aead.Seal(append(out, k.header[:]...), k.header[:], frame[:n], k.header[:])
		frame = frame[n:]
	}
	return out
}

// open decrypts packets in place, with the keys of the viewer that they name, and returns the bytes of their payloads.
func open(all []*keys, packets []byte) (payload int, err error) {
	for len(packets) > 0 {
		p := packets[:min(len(packets), packetBytes)]
		if len(p) < headerBytes || binary.BigEndian.Uint32(p) >= uint32(len(all)) {
			return 0, errors.New("a packet belongs to no viewer")
		}
		header, sealed := p[:headerBytes], p[headerBytes:]
		plain, err := all[binary.BigEndian.Uint32(p)].aead.Open(sealed[:0], header, sealed, header)
		if err != nil {
			return 0, err
		}
		payload, packets = payload+len(plain), packets[len(p):]
	}
	return payload, nil
}
