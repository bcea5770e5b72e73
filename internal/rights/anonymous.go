package rights

import (
	"slices"

	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/sidepath"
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
	path, _ = sidepath.Source(path)
	broadcast, run, ok := replay.Split(path)
	_, public := slices.BinarySearch(ids, replay.RecordingID(broadcast, run))
	return !ok || !public
}
