package auth

import (
	"time"

	"github.com/moqmesh/moqmesh/token"
)

// Grant is what a session may do. Sessions share the patterns, which are not changed.
type Grant struct {
	Root      string         // absolute clean path that the session's names are relative to
	Publish   token.Patterns // relative to Root; nil = nothing
	Subscribe token.Patterns // relative to Root; nil = nothing
	Expires   time.Time      // when the session must end; zero = never
	Peer      bool           // the other side is a relay of this mesh
	Tier      string         // metrics tier; "" = none
	Subject   string         // for logs: how it was authorised, and the holder or else the name of key or certificate
	TokenID   string         // jti of the token, by which the session can be closed; "" = none
	Holder    string         // sub of the token; "" = none
	Public    bool           // granted by public rules alone
	Scope     string         // the token's account in the scope file; "" = decided without that
	Lease     *Lease         // by which the service at auth.url may change the grant; nil = it stays as it is
	KeyID     string         // kid of the key in the scope file that signed the token; "" = decided without that
}

var everything = token.Scope{
	Publish:   token.Patterns{token.Everything},
	Subscribe: token.Patterns{token.Everything},
}

// grantAt returns the grant of a scope at the dialled path. subject is for logs.
func grantAt(s token.Scope, path, subject string) (Grant, error) {
	return grantOf(s.At(path), s.Root, path, subject)
}

// grantOf does the same for a scope that is already relative to the path.
func grantOf(at token.Scope, root, path, subject string) (Grant, error) {
	if at.Empty() {
		return Grant{}, refuse(CodePath, "%s with root %q: nothing is granted at %q", subject, root, path)
	}
	return Grant{Root: at.Root, Publish: at.Publish, Subscribe: at.Subscribe, Subject: subject}, nil
}

// allows returns a refusal if the grant does not cover the role.
func (g Grant) allows(role Role) error {
	if role == Publisher && len(g.Publish) == 0 || role == Subscriber && len(g.Subscribe) == 0 {
		return refuse(CodeRole, "the role %s is not granted at %q", role, g.Root)
	}
	return nil
}
