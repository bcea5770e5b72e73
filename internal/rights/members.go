package rights

import (
	"maps"
	"slices"

	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/token"
)

// MembersCarry reports whether the relays that have joined a fleet may read a replay, by its absolute path. They reach what the
// viewers reach whom the control API has seen there, and no other recording. file may be nil.
func MembersCarry(file *token.ScopeFile, path string) bool {
	account, skip := accountOf(file, path)
	if len(account.MemberReplays) == 0 {
		return false
	}
	scope := path[:skip-1]
	for name := range Upward(replay.Broadcast(path[skip:])) {
		allowed, ok := account.MemberReplays[name]
		if ok && Reaches(file, token.Join(scope, name), path) && someViewerRewinds(file, scope, allowed, path) {
			return true
		}
	}
	return false
}

// someViewerRewinds reports whether the viewers of a stream who are at members can reach a replay of it.
func someViewerRewinds(file *token.ScopeFile, scope string, viewers token.MemberReplay, path string) bool {
	if (viewers.Anonymous || viewers.AlsoAnonymous) && !Private(file, scope, viewers.Stream, path) {
		return true
	}
	facts, recording := factsOf(file, scope, viewers.Stream), recordingAt(path)
	_, granted := facts.Aired[recording]
	for _, named := range facts.Named {
		granted = granted || slices.Contains(named, recording)
	}
	return !viewers.Anonymous && (granted || facts.AllNamed)
}

// SameForMembers reports whether two files let members read the same replays. Either may be nil.
func SameForMembers(a, b *token.ScopeFile) bool {
	if a == nil || b == nil {
		return a == b
	}
	for _, scope := range slices.Concat(slices.Collect(maps.Keys(a.Scopes)), slices.Collect(maps.Keys(b.Scopes))) {
		allowed := b.Scopes[scope].MemberReplays
		if !maps.Equal(a.Scopes[scope].MemberReplays, allowed) {
			return false
		}
		if len(allowed) > 0 && (!sameBoundaries(a, b, scope) || !maps.EqualFunc(a.Scopes[scope].Streams, b.Scopes[scope].Streams, sameShows)) {
			return false
		}
	}
	return true
}
