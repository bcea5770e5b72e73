package auth

import (
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/rights"
	"github.com/moqmesh/moqmesh/internal/sidepath"
	"github.com/moqmesh/moqmesh/token"
)

// Grant is what a session may do. Sessions share the patterns, which are not changed.
type Grant struct {
	Root      string         // absolute clean path that the session's names are relative to
	Publish   token.Patterns // relative to Root; nil = nothing
	Subscribe token.Patterns // relative to Root; nil = nothing
	Expires   time.Time      // when the session must end; zero = never
	Peer      bool           // the other side is a relay of this mesh
	Upstream  bool           // that Peer is told only what is published here
	Exact     bool           // [Config.Prefixes] is off, and would widen the patterns
	Rewind    bool           // the patterns cover replays without naming the segment ".rewind", as those of a Peer do
	Tier      string         // metrics tier; "" = none
	Subject   string         // for logs: how it was authorised, and the holder or else the name of key or certificate
	TokenID   string         // jti of the token, by which the session can be closed; "" = none
	Holder    string         // sub of the token; "" = none
	Public    bool           // granted by public rules alone
	Scope     string         // the token's account in the scope file; "" = decided without that
	Lease     *Lease         // by which the service at auth.url may change the grant; nil = it stays as it is
	KeyID     string         // kid of the key in the scope file that signed the token; "" = decided without that
	Stream    string         // absolute path of the token's stream, which ends where the scope file has another begin; "" = none
	Issued    time.Time      // iat of a token that the scope file decided about; zero = none

	From time.Time // when the first token of that seat was issued; it rewinds no show that had ended by then
	// ScopeFile returns the file in force, which has the boundaries of Stream and says who reaches which replays; nil = none applies.
	ScopeFile func() *token.ScopeFile `json:"-"`
}

// MayPublish reports whether the grant allows announcing a path, which is relative to Root. Only a Peer may announce
// transcoded renditions and thumbnails, and a relay that has joined the fleet announces no replay.
func (g Grant) MayPublish(path string) bool {
	if g.isMember() && (replay.Within(g.Root) || replay.Within(path)) {
		return false
	}
	return (g.Peer || sidepath.Reserved(g.Root) == "" && sidepath.Reserved(path) == "") && g.covers(g.Publish, path)
}

// MaySubscribe reports whether the grant allows seeing and reading a path, which is relative to Root. Unlike Subscribe.Match,
// it knows that a path with the segment ".rewind" needs a pattern that names this segment, and that a token for a
// stream does not reach the streams below it. Transcoded renditions, thumbnails and the API's events count as their source.
func (g Grant) MaySubscribe(path string) bool {
	path, _ = sidepath.Source(path)
	return g.covers(g.Subscribe, path) || replay.Within(path) && g.covers(g.withPublicRecordings(), path)
}

// withPublicRecordings returns the patterns for reading under the scope file in force, which may be newer than the grant.
func (g Grant) withPublicRecordings() token.Patterns {
	if g.ScopeFile == nil || !tokenid.Anonymous(g.Holder) {
		return nil
	}
	return rights.WithPublicRecordings(g.ScopeFile(), token.Scope{Root: g.Scope, Subscribe: g.Subscribe}, tokenid.Stream(g.TokenID)).Subscribe
}

// ClosedBy reports whether a scope file, which may be nil, no longer accepts the grant's token or the key that signed it.
func (g Grant) ClosedBy(file *token.ScopeFile) bool {
	if g.isMember() {
		return file != nil && file.Members[g.KeyID] == nil
	}
	return g.Credential().Closed(file)
}

// Credential returns what the scope file's facts are applied to.
func (g Grant) Credential() rights.Credential {
	return rights.Credential{Account: g.Scope, Stream: g.Stream, ID: g.TokenID, Holder: g.Holder, KeyID: g.KeyID, Issued: g.Issued, From: g.From}
}

// isMember reports whether the grant is that of a relay that has joined the fleet.
func (g Grant) isMember() bool {
	return g.Peer && g.Scope == "" && strings.HasPrefix(g.KeyID, token.MemberKeyPrefix)
}

func (g Grant) covers(patterns token.Patterns, path string) bool {
	if g.ScopeFile != nil && !g.withinScopeFile(token.Join(g.Root, path)) {
		return false
	}
	if g.Peer || g.Rewind {
		return patterns.Match(path)
	}
	return !replay.Within(g.Root) && rights.Allows(patterns, path)
}

// withinScopeFile reports whether the scope file leaves an absolute path open to the grant.
func (g Grant) withinScopeFile(path string) bool {
	file := g.ScopeFile()
	if g.isMember() {
		return !replay.Within(path) || rights.MembersCarry(file, path)
	}
	return g.Credential().Reaches(file, path)
}

// replays returns those of the grant's patterns that can cover a replay.
func (g Grant) replays(patterns token.Patterns) token.Patterns {
	switch {
	case g.Peer || g.Rewind:
		return patterns
	case replay.Within(g.Root):
		return nil
	}
	return rights.Replays(patterns)
}

var everything = token.Scope{
	Publish:   token.Patterns{token.Everything},
	Subscribe: token.Patterns{token.Everything},
}

// grantAt returns the grant of a client's scope at the dialled path. subject is for logs.
func grantAt(s token.Scope, path, subject string) (Grant, error) {
	return grantOf(rights.At(s, path), s.Root, path, subject)
}

// peerGrantAt does the same for a member of the cluster.
func peerGrantAt(s token.Scope, path, subject string) (Grant, error) {
	g, err := grantOf(s.At(path), s.Root, path, subject)
	g.Peer = err == nil
	return g, err
}

// grantOf does the same for a scope that [rights.At] has made relative to the path.
func grantOf(at token.Scope, root, path, subject string) (Grant, error) {
	if at.Empty() {
		return Grant{}, refuse(CodePath, "%s with root %q: nothing is granted at %q", subject, root, path)
	}
	return Grant{Root: at.Root, Publish: at.Publish, Subscribe: at.Subscribe, Subject: subject, Rewind: replay.Within(at.Root)}, nil
}

// allows returns a refusal if the grant does not cover the role.
func (g Grant) allows(role Role) error {
	if role == Publisher && len(g.Publish) == 0 || role == Subscriber && len(g.Subscribe) == 0 {
		return refuse(CodeRole, "the role %s is not granted at %q", role, g.Root)
	}
	return nil
}
