package relay

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/relay/auth"
	"github.com/moqmesh/moqmesh/relay/internal/sessions"
	"github.com/moqmesh/moqmesh/token"
)

// A session is authorised once. This file authorises it again when the settings or the keys that let it in have changed, so that
// taking a key or a public rule away also ends the sessions that are open.

// recheckPeriod is how often the keys of open sessions are looked at.
const recheckPeriod = 2 * time.Second

// openCredentials are those of the sessions that the relay's own rules have let in.
type openCredentials struct {
	mu  sync.Mutex
	all map[*credential]struct{}
}

// add has a credential checked until remove is called.
func (o *openCredentials) add(c *credential) (remove func()) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.all == nil {
		o.all = make(map[*credential]struct{})
	}
	o.all[c] = struct{}{}
	return func() {
		o.mu.Lock()
		defer o.mu.Unlock()
		delete(o.all, c)
	}
}

func (o *openCredentials) list() []*credential {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Collect(maps.Keys(o.all))
}

// grounds are what a decision about a session rests on, besides the scope file.
type grounds struct {
	rules *auth.Authorizer
	keys  *token.KeySet // in which its token's key is looked for; nil = there are none
}

// keepRechecking ends the sessions that would no longer be let in with the rights that they have, until ctx ends.
func (r *Relay) keepRechecking(ctx context.Context) error {
	for now := range timing.Ticks(ctx, recheckPeriod) {
		rules, keys := r.auth.Load(), make(map[string]*token.KeySet)
		for _, c := range r.credentials.list() {
			current, signed := grounds{rules: rules}, c.currentToken()
			if signed != "" && c.session.Status().Grant.KeyID == "" { // otherwise the scope file has its key
				kid, _ := token.KeyID(signed) // it has been verified
				if _, known := keys[kid]; !known {
					keys[kid] = rules.Keys(ctx, now, kid)
				}
				current.keys = keys[kid]
			}
			if current != c.checked && c.recheck(ctx, now, rules) {
				c.checked = current
			}
		}
	}
	return context.Cause(ctx)
}

// recheck closes the session unless it would get its rights again. It reports whether that could be decided.
func (c *credential) recheck(ctx context.Context, now time.Time, rules *auth.Authorizer) (decided bool) {
	asked, st := c.request, c.session.Status()
	if signed := c.currentToken(); signed != "" {
		asked = replaceToken(asked, signed)
	}
	has := st.Grant
	switch st.Role { // what a session has declared that it will not do, it cannot lose
	case lite.RoleSubscriber:
		has.Publish = nil
	case lite.RolePublisher:
		has.Subscribe = nil
	}
	err := rules.Recheck(ctx, now, asked, has)
	no, refused := errors.AsType[*auth.Refusal](err)
	switch {
	case err == nil:
	case !refused:
		c.session.Log.Info("rights have changed, closing session")
		st.Engine.Close(session.CodeNoError, sessions.RightsChanged)
	case no.Code == auth.CodeUpstream || no.Code == string(token.Expired): // the session's own timer decides about expiry
		return false
	default:
		c.session.Log.Info("credential no longer accepted, closing session", "code", no.Code)
		st.Engine.Close(session.CodeUnauthorized, no.Code)
	}
	return true
}
