package rights

import (
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/sidepath"
	"github.com/moqmesh/moqmesh/token"
)

// Stream returns the absolute path of the stream that a token of the control API is for. Such a token has the pattern NAME/**;
// for any other the result is "".
func Stream(s token.Scope) string {
	for _, p := range slices.Concat(s.Publish, s.Subscribe) {
		if name, ok := strings.CutSuffix(p.String(), "/**"); ok && !strings.Contains(name, "*") {
			return token.Join(s.Root, name)
		}
	}
	return ""
}

// Upward yields a path and then its parents, without the root.
func Upward(path string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for at := path; at != "" && yield(at); {
			at = at[:max(strings.LastIndexByte(at, '/'), 0)]
		}
	}
}

// Separated reports whether another stream begins between a path of an account and one below it, or at the lower one. Both are
// absolute and clean. file may be nil.
func Separated(file *token.ScopeFile, upper, lower string) bool {
	lower, _ = sidepath.Source(lower)
	if lower = replay.Broadcast(lower); len(lower) <= len(upper) {
		return false
	}
	account, skip := accountOf(file, upper)
	return account.Exact || listedAbove(account.Nested, lower[skip:], len(upper)-skip+1)
}

// Reaches reports whether the token of a stream may use a path that its patterns cover.
func Reaches(file *token.ScopeFile, stream, path string) bool {
	if replay.Within(path) {
		account, skip := accountOf(file, path)
		if listed(account.Held, "") || listedAbove(account.Held, path[skip:], len(stream)-skip) {
			return false
		}
	}
	return !Separated(file, stream, path)
}

// sameBoundaries reports whether two files treat the streams of an account and their recordings alike. Either may be nil.
func sameBoundaries(a, b *token.ScopeFile, scope string) bool {
	if a == nil || b == nil {
		return a == b
	}
	x, y := a.Scopes[scope], b.Scopes[scope]
	return x.Exact == y.Exact && slices.Equal(x.Nested, y.Nested) && slices.Equal(x.Held, y.Held) &&
		maps.EqualFunc(x.PublicRecordings, y.PublicRecordings, slices.Equal)
}

// accountOf returns the account that a path lies below, if any, and where the names of that account begin in the path.
func accountOf(file *token.ScopeFile, path string) (_ token.Account, skip int) {
	if file != nil {
		if scope, ok := file.ScopeOf(path); ok && scope != path {
			return file.Scopes[scope], len(scope) + 1
		}
	}
	return token.Account{}, 0
}

func listed(sorted []string, name string) bool {
	_, found := slices.BinarySearch(sorted, name)
	return found
}

// listedAbove reports whether a list has a name, or one of its parents that has at least minLength bytes.
func listedAbove(sorted []string, name string, minLength int) bool {
	for at := range Upward(name) {
		if len(at) >= minLength && listed(sorted, at) {
			return true
		}
	}
	return false
}
