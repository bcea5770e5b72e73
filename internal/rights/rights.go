package rights

import (
	"slices"

	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/sidepath"
	"github.com/moqmesh/moqmesh/token"
)

// Allows reports whether patterns cover a path. Both are relative to one root, which must not have the segment ".rewind".
func Allows(patterns token.Patterns, path string) bool {
	if !replay.Within(path) {
		return patterns.Match(path)
	}
	return slices.ContainsFunc(patterns, func(p token.Pattern) bool { return namesReplays(p) && p.Match(path) })
}

// Replays returns the patterns that can cover a replay.
func Replays(patterns token.Patterns) token.Patterns {
	return slices.DeleteFunc(slices.Clone(patterns), func(p token.Pattern) bool { return !namesReplays(p) })
}

// At is [token.Scope.At] under the rule. At a path that has the segment ".rewind", the patterns that remain no longer show
// whether they named it, so those that did not are left out first.
func At(s token.Scope, path string) token.Scope {
	if source, ok := sidepath.Source(path); ok {
		beside := token.Scope{Root: path}
		if At(s, source).Subscribe.Match("") {
			beside.Subscribe = token.Patterns{token.Everything}
		}
		if sidepath.Reserved(path) == "" && !replay.Within(path) {
			beside.Publish = s.At(path).Publish
		}
		return beside
	}
	if replay.Within(path) {
		s = token.Scope{Publish: Replays(s.Publish.Under(s.Root)), Subscribe: Replays(s.Subscribe.Under(s.Root))}
	}
	return s.At(path)
}

// Rewind returns the pattern for the replays of the broadcasts that a pattern names.
func Rewind(broadcasts token.Pattern) (token.Pattern, error) {
	return token.ParsePattern(replay.Prefix(broadcasts.String()) + "/*")
}

func namesReplays(p token.Pattern) bool { return replay.Within(p.String()) }
