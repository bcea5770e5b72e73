package roundtrip

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"net"
	"slices"
	"time"
)

const (
	probes       = 4
	probeTimeout = 750 * time.Millisecond // until the next probe is sent; a later answer still counts

	// probeSize is the least for which a server answers a version that it does not know (RFC 9000 §5.2.2, §14.1).
	probeSize = 1200
	// reservedVersion has the form 0x?a?a?a?a, which no server supports (RFC 9000 §15).
	reservedVersion = 0x1a2a3a4a
	longHeader      = 0x80
	fixedBit        = 0x40
	idLength        = 8
)

// connectionID is the source connection ID of a probe. It is random, so that nobody off the path can answer.
type connectionID [idLength]byte

// timeQUIC sends packets of a reserved version one after the other, and returns the shortest time until the server's
// Version Negotiation packet (RFC 9000 §6.1). The server keeps no state for them.
func timeQUIC(ctx context.Context, addr string) (time.Duration, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "udp", addr)
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })() // it ends a read
	sent := make(map[connectionID]time.Time)
	var rtts []time.Duration
	for range probes {
		var rtt time.Duration
		rtt, err = exchange(conn, sent)
		if err == nil {
			rtts = append(rtts, rtt)
		}
	}
	if len(rtts) == 0 {
		return 0, err
	}
	return slices.Min(rtts), nil
}

// exchange sends a probe, adds it to sent, and waits for the answer to any of those.
func exchange(conn net.Conn, sent map[connectionID]time.Time) (time.Duration, error) {
	var id connectionID
	_, _ = rand.Read(id[:]) // it never fails
	packet := probePacket(id)
	if err := conn.SetDeadline(time.Now().Add(probeTimeout)); err != nil {
		return 0, err
	}
	sent[id] = time.Now()
	if _, err := conn.Write(packet); err != nil {
		return 0, err
	}
	for {
		n, err := conn.Read(packet)
		if err != nil {
			return 0, err
		}
		if id, ok := answeredID(packet[:n]); ok && !sent[id].IsZero() {
			return time.Since(sent[id]), nil
		}
	}
}

// probePacket returns a long header (RFC 8999 §5.1) with id as both connection IDs, and padding.
func probePacket(id connectionID) []byte {
	packet := make([]byte, 0, probeSize)
	packet = append(packet, longHeader|fixedBit)
	packet = binary.BigEndian.AppendUint32(packet, reservedVersion)
	for range 2 {
		packet = append(packet, idLength)
		packet = append(packet, id[:]...)
	}
	return packet[:probeSize]
}

// answeredID returns the destination connection ID of a Version Negotiation packet, which is a long header with version 0
// (RFC 9000 §17.2.1). ok is false for any other packet.
func answeredID(packet []byte) (id connectionID, ok bool) {
	const idAt = 6 // after the first byte, the version and the length of the ID
	if len(packet) < idAt+idLength || packet[0]&longHeader == 0 || binary.BigEndian.Uint32(packet[1:]) != 0 || packet[idAt-1] != idLength {
		return id, false
	}
	return connectionID(packet[idAt:]), true
}
