package rights

import (
	"math"
	"slices"

	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/token"
)

// The anonymous viewers of a public stream reach only its public recordings. While all of them are, their tokens have the right
// to rewind. Otherwise the tokens lack it, and the scope file lists what they may watch. So a server that is outdated, or has an
// outdated file, gives them less and never more.

// publicRecordings returns the list for a stream of an account, and whether there is one. file may be nil.
func publicRecordings(file *token.ScopeFile, scope, streamID string) (ids []string, restricted bool) {
	if file == nil {
		return nil, false
	}
	lists := file.Scopes[scope].PublicRecordings
	if ids, restricted = lists[streamID]; !restricted {
		_, restricted = lists[""]
	}
	return ids, restricted
}

// WithPublicRecordings adds the right to rewind to the scope of an anonymous viewer's token, if the scope file has a list for its
// stream. [Private] then limits that right.
func WithPublicRecordings(file *token.ScopeFile, s token.Scope, streamID string) token.Scope {
	if file == nil || len(s.Subscribe) != 1 {
		return s
	}
	_, restricted := file.Scopes[s.Root].PublicRecordings[streamID]
	if recordings, err := Rewind(s.Subscribe[0]); restricted && err == nil {
		s.Subscribe = token.Patterns{s.Subscribe[0], recordings}
	}
	return s
}

// Private reports whether an absolute path is a replay that the anonymous viewers of a stream may not watch.
func Private(file *token.ScopeFile, scope, streamID, path string) bool {
	ids, restricted := publicRecordings(file, scope, streamID)
	if !restricted || !replay.Within(path) {
		return false
	}
	_, public := slices.BinarySearch(ids, recordingAt(path))
	return !public
}

// Period is a span of time in Unix milliseconds, without its end.
type Period struct{ From, Until int64 }

// Forever is the end of a period that goes on.
const Forever = math.MaxInt64

// Choice is what an owner has decided about one recording.
type Choice struct {
	Public bool
	At     int64 // Unix milliseconds
}

// IsPublic reports whether anybody may watch a recording once its stream is public. It keeps the access that it was made under, so
// a single moment in one of the stream's private periods makes it private. An owner who opens it opens what has been recorded
// so far. choice may be nil.
func IsPublic(recorded Period, choice *Choice, private []Period) bool {
	if choice != nil {
		if !choice.Public || recorded.Until <= choice.At {
			return choice.Public
		}
		recorded.From = choice.At
	}
	return !slices.ContainsFunc(private, func(p Period) bool { return p.From <= max(recorded.From, recorded.Until) && recorded.From < p.Until })
}
