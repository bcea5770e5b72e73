package lite07

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// Bounds in bytes.
const (
	MaxPath     = 4096
	MaxIdentity = 256
)

// Identity names one continuous broadcast among those that a path has over time. Its replicas have the same.
type Identity struct {
	Text   string
	Minted bool // a relay has made it up for a publisher that states none
}

func (id Identity) append(b []byte) []byte {
	return wire.AppendBool(enc.AppendString(b, id.Text), id.Minted)
}

func readIdentity(r *wire.Reader) Identity {
	id := Identity{r.String(MaxIdentity), r.Bool()}
	check(r, id.Text != "" || !id.Minted, "empty identity that is minted")
	return id
}

// Target is the broadcast that a request is for.
type Target struct {
	Broadcast string   // a clean path
	Identity  Identity // zero = whichever serves the path
}

func (t Target) append(b []byte) []byte {
	return append(t.Identity.append(enc.AppendString(b, t.Broadcast)), 0) // no routing node
}

// readTarget skips the routing node, which a peer can know only from routes.
func readTarget(r *wire.Reader) Target {
	t := Target{r.Path(lite.MaxPath), readIdentity(r)}
	if r.Varint() != 0 {
		r.Bool()
	}
	return t
}

// ValidPath reports whether a peer accepts a clean path in a claim or a grant. Some others make it close the session.
func ValidPath(path string) bool {
	if len(path) > MaxPath || !utf8.ValidString(path) || strings.ContainsFunc(path, unicode.IsControl) {
		return false
	}
	return !strings.Contains(strings.NewReplacer(`\\`, "", `\/`, "").Replace(path), `\`)
}

// Segments splits a clean path. An escaped slash is part of its segment.
func Segments(path string) (segments []string) {
	start := 0
	for i := 0; i < len(path); i++ {
		switch path[i] {
		case '\\':
			i++
		case '/':
			segments, start = append(segments, path[start:i]), i+1
		}
	}
	if path == "" {
		return nil
	}
	return append(segments, path[start:])
}
