package lite

import (
	"fmt"
	"io"

	"github.com/moqmesh/moqmesh/moq/wire"
)

// AnnounceType says which announcement a message is, from 06-wip on.
type AnnounceType uint64

// The announcement types.
const (
	TypeAnnounceStart  AnnounceType = 0
	TypeAnnounceEnd    AnnounceType = 1
	TypeAnnounceUpdate AnnounceType = 2
	// TypeAnnounceMetrics is sent only to a peer whose [Setup] asks for it.
	TypeAnnounceMetrics AnnounceType = 0x2d6d
)

// ReadAnnounce reads the next announcement of an announce stream on a version
// with announce ids. Unknown types are skipped, which take no id; on 06-wip
// they are wire.ErrValue. io.EOF is the publisher's clean end. For buf see
// [wire.ReadMessage].
func ReadAnnounce(r wire.ByteReader, v Version, buf []byte) (AnnounceType, []byte, error) {
	for {
		n, err := readType(r, v)
		if err != nil {
			return 0, nil, err
		}
		if t := AnnounceType(n); t <= TypeAnnounceUpdate || t == TypeAnnounceMetrics {
			body, err := readTypedBody(r, v, MaxRequest, buf)
			return t, body, err
		}
		if v == V06WIP {
			return 0, nil, fmt.Errorf("announcement type %d: %w", n, wire.ErrValue)
		}
		if err := skipMessage(r, v); err != nil {
			return 0, nil, err
		}
	}
}

// skipMessage drops one message of a type we do not know.
func skipMessage(r wire.ByteReader, v Version) error {
	n, err := v.Encoding().ReadVarint(r)
	if err == nil && n > MaxMessage {
		return fmt.Errorf("unknown message of %d bytes: %w", n, wire.ErrTooLarge)
	}
	if err == nil {
		_, err = io.CopyN(io.Discard, r, int64(n))
	}
	if err == io.EOF {
		err = io.ErrUnexpectedEOF
	}
	return err
}

// AnnounceStart says that a broadcast is reachable through the sender,
// ANNOUNCE_START. It takes the next announce id of its stream, counted from 0
// by both sides. 06-wip and later.
type AnnounceStart struct {
	Suffix string   // below the requested prefix, clean; at most MaxPath bytes
	Hops   []uint64 // from the origin up to but without the sender; at most MaxHops
	Cost   Cost
}

// Append appends the framed message.
func (m AnnounceStart) Append(b []byte, v Version) []byte {
	enc := v.Encoding()
	b = enc.AppendVarint(b, uint64(TypeAnnounceStart))
	start := len(b)
	b = enc.AppendString(b, m.Suffix)
	b = appendHops(b, v, m.Hops)
	b = m.Cost.append(b, v)
	return enc.PrefixLength(b, start)
}

// DecodeAnnounceStart decodes a body.
func DecodeAnnounceStart(body []byte, v Version) (m AnnounceStart, err error) {
	r := v.reader(body)
	m.Suffix = r.Path(MaxPath)
	m.Hops = readHops(&r)
	m.Cost = readCost(&r, v)
	return m, finish(&r, "ANNOUNCE_START")
}

// AnnounceUpdate replaces the hops and cost of a live announcement; its path
// and id stay. ANNOUNCE_UPDATE. 06-wip and later.
type AnnounceUpdate struct {
	ID   uint64   // announce id
	Hops []uint64 // as in AnnounceStart
	Cost Cost
}

// Append appends the framed message.
func (m AnnounceUpdate) Append(b []byte, v Version) []byte {
	enc := v.Encoding()
	b = enc.AppendVarint(b, uint64(TypeAnnounceUpdate))
	start := len(b)
	b = enc.AppendVarint(b, m.ID)
	b = appendHops(b, v, m.Hops)
	b = m.Cost.append(b, v)
	return enc.PrefixLength(b, start)
}

// DecodeAnnounceUpdate decodes a body.
func DecodeAnnounceUpdate(body []byte, v Version) (m AnnounceUpdate, err error) {
	r := v.reader(body)
	m.ID = r.Varint()
	m.Hops = readHops(&r)
	m.Cost = readCost(&r, v)
	return m, finish(&r, "ANNOUNCE_UPDATE")
}

// AnnounceEnd withdraws an announcement and retires its id for good,
// ANNOUNCE_END. 06-wip and later.
type AnnounceEnd struct {
	ID uint64 // announce id
}

// Append appends the framed message.
func (m AnnounceEnd) Append(b []byte, v Version) []byte {
	enc := v.Encoding()
	b = enc.AppendVarint(b, uint64(TypeAnnounceEnd))
	start := len(b)
	b = enc.AppendVarint(b, m.ID)
	return enc.PrefixLength(b, start)
}

// DecodeAnnounceEnd decodes a body.
func DecodeAnnounceEnd(body []byte, v Version) (m AnnounceEnd, err error) {
	r := v.reader(body)
	m.ID = r.Varint()
	return m, finish(&r, "ANNOUNCE_END")
}

// AnnounceMetrics is the body of a message that describes the route of the [AnnounceStart] or [AnnounceUpdate] right
// after it. It takes no announce id.
type AnnounceMetrics []byte

// Append appends the framed message, or nothing if it is empty.
func (m AnnounceMetrics) Append(b []byte, v Version) []byte {
	if len(m) == 0 {
		return b
	}
	enc := v.Encoding()
	return enc.AppendBytes(enc.AppendVarint(b, uint64(TypeAnnounceMetrics)), m)
}
