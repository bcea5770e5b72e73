package lite07

import (
	"time"

	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// The types of the answers to [Subscribe], besides those of [Cause].
const (
	typeSubscribeEnd   = 1
	typeSubscribeStart = 4
)

var answerDecoders = decoders{
	typeSubscribeEnd:   func(r *wire.Reader) Message { return SubscribeEnd{readKey(r)} },
	typeSubscribeStart: readSubscribeStart,
	uint64(Dropped):    Dropped.read,
	uint64(Skipped):    Skipped.read,
	uint64(Old):        Old.read,
}

// ReadAnswer reads the next answer to [Subscribe].
func ReadAnswer(r wire.ByteReader) (Message, error) {
	return answerDecoders.read(r, "a subscribe stream")
}

// SubscribeStart says where a range begins, SUBSCRIBE_START.
type SubscribeStart struct {
	Range uint64        // its id
	Start lite.Optional // absent = it has no group
	Edge  Edge
}

// Edge is the newest frame of a track.
type Edge struct {
	Kind         EdgeKind
	Group, Frame uint64 // for EdgeAt
	Ended        bool   // for EdgeAt: the group gets no more frames
}

// EdgeKind says whether a track has a newest frame.
type EdgeKind uint8

// The kinds. EdgeUnknown is allowed only for a range with an end.
const (
	EdgeUnknown EdgeKind = iota
	EdgeEmpty
	EdgeAt
)

// Append implements [Message].
func (m SubscribeStart) Append(b []byte) []byte {
	return appendTyped(b, typeSubscribeStart, func(b []byte) []byte {
		if b = append(appendOptional(enc.AppendVarint(b, m.Range), m.Start), byte(m.Edge.Kind)); m.Edge.Kind == EdgeAt {
			b = wire.AppendBool(appendNumbers(b, m.Edge.Group, m.Edge.Frame), m.Edge.Ended)
		}
		return b
	})
}

func readSubscribeStart(r *wire.Reader) Message {
	m := SubscribeStart{r.Varint(), readOptional(r), Edge{Kind: EdgeKind(r.Uint8())}}
	check(r, m.Edge.Kind <= EdgeAt, "type of the largest position")
	if m.Edge.Kind == EdgeAt {
		m.Edge = Edge{EdgeAt, readKey(r), r.Varint(), r.Bool()}
	}
	return m
}

// SubscribeEnd says where the track ends, SUBSCRIBE_END. Earlier groups may follow it.
type SubscribeEnd struct {
	Group uint64 // no group starts there or later
}

// Append implements [Message].
func (m SubscribeEnd) Append(b []byte) []byte {
	return appendTyped(b, typeSubscribeEnd, func(b []byte) []byte { return enc.AppendVarint(b, m.Group) })
}

// Unsent names starts for which the subscription gets no group: SUBSCRIBE_DROP, SUBSCRIBE_SKIP or SUBSCRIBE_OLD.
type Unsent struct {
	Cause      Cause
	Start, End uint64        // End is not included
	MaxAge     time.Duration // that they have exceeded, for Old
}

// Cause is why groups are not sent, and the type of the message.
type Cause uint8

const (
	// Dropped groups are not at hand. Another subscription may get them.
	Dropped Cause = 2
	// Skipped starts never have a group.
	Skipped Cause = 3
	// Old groups have expired for this subscription.
	Old Cause = 5
)

// Append implements [Message].
func (m Unsent) Append(b []byte) []byte {
	return appendTyped(b, uint64(m.Cause), func(b []byte) []byte {
		if b = appendNumbers(b, m.Start, m.End); m.Cause == Old {
			b = enc.AppendVarint(b, millis(m.MaxAge))
		}
		return b
	})
}

func (c Cause) read(r *wire.Reader) Message {
	start, end := r.Varint(), r.Varint()
	check(r, start < end, "empty span")
	m := Unsent{Cause: c, Start: min(start, wire.MaxVarint), End: min(end, wire.MaxVarint+1)}
	if c == Old {
		m.MaxAge = duration(r.Varint())
	}
	return m
}
