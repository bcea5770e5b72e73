package cmcd

import (
	"strings"

	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
)

// tokenlessPrefix lies within that of anonymous seats, so it takes no subjects away from accounts. The random text of a seat has
// no underscore.
const tokenlessPrefix = tokenid.AnonymousPrefix + "sid_"

// TokenlessSubject returns the subject of a viewer without a token.
func TokenlessSubject(sid string) string { return tokenlessPrefix + sid }

// IsTokenless reports whether a subject is a result of [TokenlessSubject].
func IsTokenless(subject string) bool { return strings.HasPrefix(subject, tokenlessPrefix) }
