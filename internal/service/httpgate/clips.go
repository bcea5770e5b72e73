package httpgate

import (
	"context"
	"errors"
	"net/http"

	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/replay/position"
	"github.com/moqmesh/moqmesh/relay/auth"
)

// CodeAccountLimit refuses somebody without a seat whose account is at a limit.
const CodeAccountLimit = "account-limit"

// SetExhausted says which accounts have no traffic left for their clips; true = running downloads are cut off too.
func (g *Gate) SetExhausted(accounts map[string]bool) { g.exhausted.Store(&accounts) }

// overQuota reports whether a grant is that of a clip whose account has no traffic left, and whether its downloads are cut off.
func (g *Gate) overQuota(grant auth.Grant) (refused, cutOff bool) {
	accounts := g.exhausted.Load()
	if accounts == nil || !tokenid.IsClip(grant.TokenID) || tokenid.IsOperators(grant.TokenID) {
		return false, false
	}
	cutOff, refused = (*accounts)[grant.Scope]
	return refused, cutOff
}

// checkQuota refuses a new request with the token of such a clip.
func (g *Gate) checkQuota(grant auth.Grant) error {
	if refused, _ := g.overQuota(grant); refused {
		return &auth.Refusal{Status: http.StatusForbidden, Code: CodeAccountLimit, Err: errors.New("the account has used up its traffic")}
	}
	return nil
}

// Range returns the part of a run that a token opens, if it is that of a clip with a range. Otherwise ok is false, and the error
// is nil: [Gate.Recordings] decides about the token then.
func (g *Gate) Range(ctx context.Context, jwt, broadcast, run string) (grant auth.Grant, span position.Range, ok bool, err error) {
	grant, segment := g.clipSegment(ctx, jwt, broadcast)
	granted, span, ok := position.ParseSegment(segment)
	if !ok || granted != run {
		return auth.Grant{}, span, false, nil
	}
	return grant, span, true, g.checkQuota(grant)
}

// TimelineGrant is what the token of a timeline's clip opens: a range of that timeline, and nothing else of the broadcast.
type TimelineGrant struct {
	auth.Grant
	ID    string // the archive's own; "" = the token is of another kind
	Range position.Range
}

// Whole reports whether the token opens all of a timeline.
func (t TimelineGrant) Whole() bool { return t.ID != "" && t.Range == position.Range{} }

// Timeline returns what a token opens of a broadcast, if it is that of a timeline's clip. Otherwise the result is zero, and the
// error is nil. The caller has to check that what it serves belongs to the timeline.
func (g *Gate) Timeline(ctx context.Context, jwt, broadcast string) (TimelineGrant, error) {
	grant, segment := g.clipSegment(ctx, jwt, broadcast)
	id, span, ok := position.ParseTimelineSegment(segment)
	if !ok {
		return TimelineGrant{}, nil
	}
	return TimelineGrant{grant, id, span}, g.checkQuota(grant)
}

// clipSegment returns the one name that the token of a clip grants among the replays of a broadcast; "" = it is no such token.
func (g *Gate) clipSegment(ctx context.Context, jwt, broadcast string) (auth.Grant, string) {
	grant, err := g.authorize(ctx, jwt, replay.Prefix(broadcast), auth.Subscriber)
	if err != nil || !tokenid.IsClip(grant.TokenID) || len(grant.Subscribe) != 1 {
		return auth.Grant{}, ""
	}
	return grant, grant.Subscribe[0].String()
}
