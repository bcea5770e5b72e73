package control

import (
	"context"
	"crypto/subtle"
	"net/http"
	"slices"
	"strings"

	"github.com/moqmesh/moqmesh/control/internal/access"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// memberKeyPrefix begins the key of a relay that has joined.
const memberKeyPrefix = "mk_"

var errRemoved = problem(http.StatusGone, "this relay was removed from the fleet")

// member checks the key of a relay that has joined. It needs no store, like the heartbeats that come with such keys.
func (s gate) member(key string) (c caller, err error) {
	if !strings.HasPrefix(key, memberKeyPrefix) {
		return c, access.ErrDenied
	}
	known := s.docs.Snapshot()
	if known == nil {
		return c, errNotReady
	}
	switch c.member = known.Member(access.Hash(key)); {
	case c.member == nil:
		return c, access.ErrDenied
	case c.member.Removed:
		return c, errRemoved
	case known.Unconfirmed:
		return c, store.ErrUnconfirmed
	}
	return c, nil
}

// isMemberToken reports whether a node token is that of the member at a URL.
func (s gate) isMemberToken(url, nodeToken string) bool {
	known := s.docs.Snapshot()
	return known != nil && !known.Unconfirmed && slices.ContainsFunc(known.Members, func(m store.Member) bool {
		return !m.Removed && strings.TrimRight(m.URL, "/") == strings.TrimRight(url, "/") &&
			subtle.ConstantTimeCompare([]byte(apitypes.NodeToken(m.SecretHash, m.URL)), []byte(nodeToken)) == 1
	})
}

// checkNode refuses a member that reports as another relay.
func checkNode(ctx context.Context, node string) error {
	if m := callerOf(ctx).member; m != nil && m.ID != node {
		return problem(http.StatusForbidden, "this key is for the relay "+m.ID+" only")
	}
	return nil
}
