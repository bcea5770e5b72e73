package lite07

import (
	"slices"

	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// MaxChain is how many relays a claim can name.
const MaxChain = 31

// The types on an announce stream. The others are for routing.
const (
	typeAnnounceStart   = 0
	typeAnnounceEnd     = 1
	typeAnnounceUpdate  = 2
	typeSynced          = 4
	typeAnnounceRequest = 5
	typeAnnounceOK      = 6
)

var announceDecoders = decoders{
	typeAnnounceStart:  readAnnounceStart,
	typeAnnounceEnd:    func(r *wire.Reader) Message { return AnnounceEnd{r.Varint(), r.Bool()} },
	typeAnnounceUpdate: func(r *wire.Reader) Message { return AnnounceUpdate{r.Varint(), readClaim(r)} },
	typeSynced:         func(r *wire.Reader) Message { return PrefixSynced{r.Varint()} },
	typeAnnounceRequest: func(r *wire.Reader) Message {
		return AnnounceRequest{r.Bool(), readList(r, MaxBody, (*wire.Reader).Varint), readList(r, MaxBody, readPrefix)}
	},
	typeAnnounceOK: func(*wire.Reader) Message { return AnnounceOK{} },
}

// ReadAnnounce reads the next message of an announce stream. Each side has one such stream, for its own requests and for
// its answers to the other's.
func ReadAnnounce(r wire.ByteReader) (Message, error) {
	return announceDecoders.read(r, "the announce stream")
}

// AnnounceRequest edits the set of prefixes that its sender watches, ANNOUNCE_REQUEST.
type AnnounceRequest struct {
	More   bool     // the next message continues the edit
	Remove []uint64 // prefix ids
	Add    []Prefix // each takes the next prefix id, from 0
}

// Prefix asks for the broadcasts at and below a path.
type Prefix struct {
	Path   string
	Hidden bool // also those with a segment below Path that starts with a dot
}

// Append implements [Message].
func (m AnnounceRequest) Append(b []byte) []byte {
	return appendTyped(b, typeAnnounceRequest, func(b []byte) []byte {
		return appendList(appendList(wire.AppendBool(b, m.More), m.Remove, appendID), m.Add, Prefix.append)
	})
}

func (p Prefix) append(b []byte) []byte {
	return wire.AppendBool(enc.AppendString(b, p.Path), p.Hidden)
}

func readPrefix(r *wire.Reader) Prefix { return Prefix{r.Path(MaxPath), r.Bool()} }

// AnnounceOK marks where an edit takes effect, ANNOUNCE_OK. Claims below the removed prefixes end there.
type AnnounceOK struct{}

// Append implements [Message].
func (AnnounceOK) Append(b []byte) []byte { return append(b, typeAnnounceOK, 0) }

// PrefixSynced follows the claims that a prefix had when it was added, SYNCED.
type PrefixSynced struct {
	Prefix uint64 // its id
}

// Append implements [Message].
func (m PrefixSynced) Append(b []byte) []byte {
	return appendTyped(b, typeSynced, func(b []byte) []byte { return enc.AppendVarint(b, m.Prefix) })
}

// Claim is what can change while a path is announced.
type Claim struct {
	Epoch    uint64 // rises when the publisher restarts and keeps its identity
	Cost     uint64
	Above    uint64 // by how many segments the announced path is longer than the publisher's
	Flags    ClaimFlags
	Priority uint8    // higher is preferred
	Chain    []uint64 // relays that have passed it on; none is 0
}

// ClaimFlags are the bits of a claim.
type ClaimFlags uint8

// The flags, and the priority that prefers nothing.
const (
	Unavailable ClaimFlags = 1 << iota // the sender has lost its routes for now
	Draining
	Marked

	NeutralPriority = 128
)

func (c Claim) append(b []byte) []byte {
	b = append(appendNumbers(b, c.Epoch, c.Cost, c.Above), byte(c.Flags), c.Priority)
	return appendList(b, c.Chain, appendID)
}

func readClaim(r *wire.Reader) Claim {
	c := Claim{r.Varint(), min(r.Varint(), wire.MaxVarint), r.Varint(), ClaimFlags(r.Uint8()), r.Uint8(), readList(r, MaxChain, (*wire.Reader).Varint)}
	check(r, c.Flags&^(Unavailable|Draining|Marked) == 0, "unknown flags")
	check(r, !slices.Contains(c.Chain, 0), "relay 0")
	return c
}

// AnnounceStart announces a path, ANNOUNCE_START. It takes the next announce id of its stream, from 0.
type AnnounceStart struct {
	// The path is the first Keep segments of the one that was announced Base ids earlier, and then Suffix.
	Base, Keep uint64
	Suffix     string // as it was sent, since a path that is too long costs only its claim
	Identity   Identity
	Claim
}

// Append implements [Message].
func (m AnnounceStart) Append(b []byte) []byte {
	return appendTyped(b, typeAnnounceStart, func(b []byte) []byte {
		return m.Claim.append(m.Identity.append(enc.AppendString(appendNumbers(b, m.Base, m.Keep), m.Suffix)))
	})
}

func readAnnounceStart(r *wire.Reader) Message {
	m := AnnounceStart{r.Varint(), r.Varint(), r.String(lite.MaxPath), readIdentity(r), readClaim(r)}
	check(r, m.Identity.Text != "", "empty identity")
	check(r, m.Base > 0 || m.Keep == 0, "segments kept without a base")
	return m
}

// AnnounceUpdate replaces a claim, ANNOUNCE_UPDATE.
type AnnounceUpdate struct {
	ID uint64
	Claim
}

// Append implements [Message].
func (m AnnounceUpdate) Append(b []byte) []byte {
	return appendTyped(b, typeAnnounceUpdate, func(b []byte) []byte { return m.Claim.append(enc.AppendVarint(b, m.ID)) })
}

// AnnounceEnd withdraws a claim, ANNOUNCE_END.
type AnnounceEnd struct {
	ID   uint64
	Lost bool // the route is gone, and the publisher may not be
}

// Append implements [Message].
func (m AnnounceEnd) Append(b []byte) []byte {
	return appendTyped(b, typeAnnounceEnd, func(b []byte) []byte { return wire.AppendBool(enc.AppendVarint(b, m.ID), m.Lost) })
}
