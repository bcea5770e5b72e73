package rights

import (
	"errors"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/token"
)

// A deleted account is not in the scope file, which ends all its tokens. This file has the one exception: the links with which an
// operator downloads the recordings that were kept. The API marks them only after the deletion.

// Verify is [token.ScopeFile.Verify] that also accepts such a link. [Credential.Closed] says whether it has been withdrawn.
func Verify(file *token.ScopeFile, now time.Time, jwt string) (c token.Claims, scope string, err error) {
	c, scope, err = file.Verify(now, jwt)
	if refusal, ok := errors.AsType[*token.Error](err); !ok || refusal.Code != token.OutOfScope {
		return c, scope, err
	}
	if keys, invalid := token.NewKeySet(file.Keys...); invalid == nil {
		if kept, invalid := keys.Verify(now, jwt); invalid == nil && tokenid.IsKept(kept.ID) && kept.Root != "" {
			return kept, kept.Root, nil
		}
	}
	return c, scope, err
}

// open reports whether the account of the token counts, and has not closed its id.
func (c Credential) open(file *token.ScopeFile) bool {
	if !tokenid.IsKept(c.ID) {
		return file.Open(c.Account, c.ID)
	}
	_, closed := file.ClosedKept[c.ID]
	return !closed
}
