package cmcd

import (
	"strings"
	"unicode/utf8"

	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
)

// maxTokenSubject is how many characters the subject of a token can have. Apart from that, an account may choose any text.
const maxTokenSubject = 128

// TokenlessSubject returns the subject of a viewer without a token. Dots make it longer than that of any token.
func TokenlessSubject(sid string) string {
	name := "vw_sid_" + sid
	return name + strings.Repeat(".", max(maxTokenSubject+1-utf8.RuneCountInString(name), 0))
}

// IsTokenless reports whether a subject is a result of [TokenlessSubject].
func IsTokenless(subject string) bool { return utf8.RuneCountInString(subject) > maxTokenSubject }

// IsAnonymous reports whether anybody can report under such a subject: without a token, or with a seat of a public stream.
func IsAnonymous(subject string) bool { return IsTokenless(subject) || tokenid.Anonymous(subject) }
