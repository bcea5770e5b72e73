package lite07

import (
	"time"

	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// Subscribe asks for the groups of a track that lie in any of its ranges, SUBSCRIBE. The fields for a handover are missing,
// since a peer sends them only if SETUP offers that.
type Subscribe struct {
	ID uint64 // unique among the session's subscriptions, also those of datagrams
	Track
	Ranges      []Range // at least one; each takes the next range id of the stream, from 0
	HeadersOnly bool    // frames are sent without their payloads
}

// Append implements [Message].
func (m Subscribe) Append(b []byte) []byte {
	start := len(b)
	b = appendList(m.appendFields(enc.AppendVarint(b, m.ID)), m.Ranges, Range.append)
	return enc.PrefixLength(wire.AppendBool(b, m.HeadersOnly), start)
}

// DecodeSubscribe decodes a body.
func DecodeSubscribe(body []byte) (Subscribe, error) {
	return decode(body, "SUBSCRIBE", func(r *wire.Reader) Subscribe {
		m := Subscribe{r.Varint(), readTrack(r), readList(r, MaxBody, readRange), r.Bool()}
		check(r, len(m.Ranges) > 0, "no range")
		return m
	})
}

// Range is a stretch of a track.
type Range struct {
	Priority   uint8 // higher is more urgent
	Ascending  bool  // older groups are sent first
	Start, End Anchor
}

// Anchor is one end of a range.
type Anchor struct {
	Kind   AnchorKind
	At     uint64        // a time for AtTime; a group's start for AtPosition and Joined
	Frame  uint64        // of that group, for AtPosition and Joined
	MaxAge time.Duration // after which groups expire, for Live and Joined; can be Unlimited
	Latest bool          // for Live: it starts at the newest group. We send it only beside a MaxAge of 0, as the draft demands
}

// AnchorKind says what an anchor means.
type AnchorKind uint8

const (
	// Open starts at the oldest group that is held, or has no end.
	Open AnchorKind = iota
	// AtTime starts or ends with the group that holds a time.
	AtTime
	// AtPosition starts with a frame, or ends before it.
	AtPosition
	// Live starts at the oldest group that has not expired, or at the newest.
	Live
	// Joined is Live that starts with a given frame.
	Joined
)

// Expires reports whether the groups of a range with this start are given up when they are older than MaxAge.
func (a Anchor) Expires() bool { return a.Kind >= Live }

func (g Range) append(b []byte) []byte {
	return g.End.append(g.Start.append(wire.AppendBool(append(b, g.Priority), g.Ascending)))
}

func readRange(r *wire.Reader) Range {
	g := Range{r.Uint8(), r.Bool(), readAnchor(r), readAnchor(r)}
	check(r, !g.End.Expires(), "live anchor as the end")
	return g
}

func (a Anchor) append(b []byte) []byte {
	switch b = append(b, byte(a.Kind)); a.Kind {
	case Open:
	case AtTime:
		b = enc.AppendVarint(b, a.At)
	case AtPosition, Joined:
		b = appendNumbers(b, a.At, a.Frame)
	case Live:
		b = enc.AppendOptional(b, 0, a.Latest || millis(a.MaxAge) == 0) // a minimum age
	}
	if a.Expires() {
		b = appendAge(b, a.MaxAge)
	}
	return b
}

func readAnchor(r *wire.Reader) (a Anchor) {
	kind := r.Varint()
	check(r, kind <= uint64(Joined), "type of anchor")
	switch a.Kind = AnchorKind(kind); a.Kind {
	case Open:
	case AtTime:
		a.At = readKey(r)
	case AtPosition, Joined:
		a.At, a.Frame = readKey(r), r.Varint()
	case Live:
		a.Latest = readAge(r) == 0
	}
	if a.Expires() {
		a.MaxAge = readAge(r)
	}
	a.Latest = a.Latest || a.Kind == Live && a.MaxAge == 0
	return a
}

// SubscribeUpdate edits the ranges of a subscription, SUBSCRIBE_UPDATE: first Remove, then Retune, then Add.
type SubscribeUpdate struct {
	Remove []uint64 // range ids
	Add    []Range
	Retune []Retune
	// WantedStart asks for a new group, unless there is one that starts there or later. Each update repeats it.
	WantedStart lite.Optional
}

// Retune changes how a range is sent, but not where it lies.
type Retune struct {
	Range     uint64 // its id
	Priority  uint8
	Ascending bool
	MaxAge    time.Duration // Unlimited for a range that does not expire
}

// Append implements [Message].
func (m SubscribeUpdate) Append(b []byte) []byte {
	start := len(b)
	b = appendList(appendList(appendList(b, m.Remove, appendID), m.Add, Range.append), m.Retune, Retune.append)
	return enc.PrefixLength(appendOptional(b, m.WantedStart), start)
}

func (t Retune) append(b []byte) []byte {
	return appendAge(wire.AppendBool(append(enc.AppendVarint(b, t.Range), t.Priority), t.Ascending), t.MaxAge)
}

// DecodeSubscribeUpdate decodes a body.
func DecodeSubscribeUpdate(body []byte) (SubscribeUpdate, error) {
	readRetune := func(r *wire.Reader) Retune { return Retune{r.Varint(), r.Uint8(), r.Bool(), readAge(r)} }
	return decode(body, "SUBSCRIBE_UPDATE", func(r *wire.Reader) SubscribeUpdate {
		return SubscribeUpdate{
			readList(r, MaxBody, (*wire.Reader).Varint), readList(r, MaxBody, readRange), readList(r, MaxBody, readRetune), readOptional(r),
		}
	})
}
