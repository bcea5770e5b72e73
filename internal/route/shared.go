package route

import (
	"encoding/base64"
	"fmt"
	"strconv"
	"strings"

	"github.com/moqmesh/moqmesh/moq/wire"
)

// In MoQ Transport a namespace belongs to nobody: any number of sessions publish tracks in it. Their routes begin with
// a shared id, which a newcomer takes over from those that are there. Relays and clients that know nothing of this see
// one publisher.
const (
	sharedMark = 0x15a5c3e1 // the upper bits of a shared id, which stays below 2^53
	sharedBits = 24
)

// SharedID makes a shared id of a random number.
func SharedID(random uint64) uint64 { return sharedMark<<sharedBits | random%(1<<sharedBits) }

// IsShared reports whether the first hop of a route stands for the publishers of a shared namespace.
func IsShared(publisher uint64) bool { return publisher>>sharedBits == sharedMark }

// FirstRelay returns the relay at which a shared route begins, or 0 if that is this one or the route is not shared.
func (c Choice) FirstRelay() uint64 {
	if len(c.Hops) < 3 || !IsShared(c.Hops[0]) {
		return 0
	}
	return c.Hops[2] // after the shared id and a 0
}

// foreignMark is the upper bits of a foreign id.
const foreignMark = sharedMark - 1

// ForeignID makes a foreign id of a random number, see [IsForeign].
func ForeignID(random uint64) uint64 { return foreignMark<<sharedBits | random%(1<<sharedBits) }

// IsForeign reports whether a hop id stands for a foreign relay: one of another implementation that has no hop id.
// Nothing tells whether two links lead to the same such relay, so each link has its own id.
func IsForeign(relay uint64) bool { return relay>>sharedBits == foreignMark }

// allBut is above the hop ids of all relays that have publications.
const allBut = 1 << 63

// AllBut takes the place of a relay's hop id in a request that came over the link with a foreign id. It stands for
// the publishers that are not behind that link, and is never sent.
func AllBut(link uint64) uint64 { return allBut | link }

// Excluded is the inverse of AllBut. ok is false for a hop id.
func Excluded(relay uint64) (link uint64, ok bool) { return relay &^ allBut, relay&allBut != 0 }

// Publication says that a session at some relay publishes a shared namespace, or one track of it. Relays announce it to
// each other under a name of its own, so that each has a route to every publisher and not only to the nearest.
type Publication struct {
	Namespace string
	Relay     uint64 // hop id
	Serial    uint64 // when it began, in microseconds since 1970, and higher than any earlier one of that relay
	OneTrack  bool   // it stands for a PUBLISH, and not for a PUBLISH_NAMESPACE
	Track     string
}

const publicationPrefix = ".publication."

// Path returns the name that announces p.
func (p Publication) Path() string {
	segment := fmt.Sprintf("%s%x.%x", publicationPrefix, p.Relay, p.Serial)
	if p.OneTrack {
		segment += "." + base64.RawURLEncoding.EncodeToString([]byte(p.Track))
	}
	return wire.JoinPath(p.Namespace, segment)
}

// ParsePublication is the inverse of [Publication.Path]. ok is false for any other path.
func ParsePublication(path string) (p Publication, ok bool) {
	slash := strings.LastIndexByte(path, '/')
	rest, ok := strings.CutPrefix(path[slash+1:], publicationPrefix)
	if !ok {
		return Publication{}, false
	}
	relay, rest, _ := strings.Cut(rest, ".")
	serial, encoded, oneTrack := strings.Cut(rest, ".")
	// The comparison below rejects whatever does not parse.
	track, _ := base64.RawURLEncoding.DecodeString(encoded)
	p = Publication{Namespace: path[:max(slash, 0)], OneTrack: oneTrack, Track: string(track)}
	p.Relay, _ = strconv.ParseUint(relay, 16, 62)
	p.Serial, _ = strconv.ParseUint(serial, 16, 64)
	if p.Path() != path {
		return Publication{}, false
	}
	return p, true
}

// IsPublication reports whether a path is that of a [Publication].
func IsPublication(path string) bool {
	_, ok := ParsePublication(path)
	return ok
}
