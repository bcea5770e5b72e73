package relay

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/moqmesh/moqmesh/internal/renewal"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/relay/auth"
	"github.com/moqmesh/moqmesh/relay/conf"
	"github.com/moqmesh/moqmesh/relay/internal/sessions"
	"github.com/moqmesh/moqmesh/token"
)

// A session may have tokenBurst new tokens verified at once, and then one every tokenInterval.
const (
	tokenBurst    = 10
	tokenInterval = time.Second
)

// credential is the [renewal.Authority] of one session: it closes the session when its grant expires, and replaces the grant
// when the client presents a new token.
type credential struct {
	relay     *Relay
	session   *sessions.Session
	request   auth.Request  // with which the session was authorised
	limit     *rate.Limiter // of new tokens
	verifying chan struct{} // full while a token is verified, so that grants are replaced one at a time

	checked grounds // on which the session was last found to hold; only keepRechecking uses it after init

	mu      sync.Mutex  // guards what follows, and is held while the grant is replaced
	token   string      // the session's; "" = its grant does not come from a token
	expiry  *time.Timer // nil until the session has a grant that expires
	expired bool
}

// init is called once the session is authorised, before it is served.
func (c *credential) init(r *Relay, s *sessions.Session, asked auth.Request, g auth.Grant) {
	c.relay, c.session, c.request = r, s, asked
	c.token = r.decidingToken(asked, g)
	if s.Started.After(*r.authSince.Load()) { // otherwise earlier rules may have decided
		c.checked.rules = r.auth.Load()
	}
	if c.token != "" {
		c.limit, c.verifying = rate.NewLimiter(rate.Every(tokenInterval), tokenBurst), make(chan struct{}, 1)
	}
}

// decidingToken returns the token that a grant comes from; "" if there is none, or if the relay did not look at it
// because it knows the client by its certificate or address.
func (r *Relay) decidingToken(asked auth.Request, g auth.Grant) string {
	if r.ownAuth == nil && g.Lease == nil && (asked.Certificate != nil || r.isInternal(asked)) {
		return ""
	}
	query, _ := url.ParseQuery(asked.Query) // a bad pair does not hide the good ones
	for _, inURL := range slices.Backward(query["jwt"]) {
		if inURL != "" {
			return inURL
		}
	}
	return asked.Token
}

// isInternal reports whether a request comes from an address in cluster.internal_peers.
func (r *Relay) isInternal(asked auth.Request) bool {
	addr := asked.Remote.Addr().Unmap().WithZone("")
	return !asked.Proxy && slices.ContainsFunc(r.cfg.Load().Cluster.InternalPeers, func(p conf.AddressRange) bool { return p.Contains(addr) })
}

// renewable reports whether a new token can replace the session's grant.
func (c *credential) renewable() bool {
	return c.currentToken() != "" && c.session.Status().Grant.Lease == nil
}

func (c *credential) currentToken() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.token
}

// Expires implements [renewal.Authority]. The end of a lease is unknown, since its service can extend it.
func (c *credential) Expires() time.Time {
	if g := &c.session.Status().Grant; g.Lease == nil {
		return g.Expires
	}
	return time.Time{}
}

// Patterns implements [renewal.Authority]. The service at auth.url can widen a lease at any time.
func (c *credential) Patterns() (publish, subscribe []string) {
	g := &c.session.Status().Grant
	if g.Lease.Renews() {
		return []string{token.Everything.String()}, []string{token.Everything.String()}
	}
	return g.Publish.Strings(), g.Subscribe.Strings()
}

// watch closes the session when its current grant expires or would no longer be given, until stop is called.
func (c *credential) watch() (stop func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.scheduleExpiryLocked()
	forget := func() {}
	if c.relay.ownAuth == nil && c.session.Status().Grant.Lease == nil { // those end their sessions themselves
		forget = c.relay.credentials.add(c)
	}
	return func() {
		forget()
		c.mu.Lock()
		defer c.mu.Unlock()
		c.cancelExpiryLocked()
	}
}

func (c *credential) scheduleExpiryLocked() {
	at := c.Expires()
	if at.IsZero() {
		return
	}
	c.expiry = time.AfterFunc(time.Until(at), func() {
		c.session.Log.Info("credential expired, closing session")
		c.session.Status().Engine.Close(session.CodeUnauthorized, "expired")
	})
}

// cancelExpiryLocked returns false if the grant has already expired.
func (c *credential) cancelExpiryLocked() (inTime bool) {
	if c.expiry != nil && !c.expiry.Stop() {
		c.expired = true
	}
	c.expiry = nil
	return !c.expired
}

// Present implements [renewal.Authority].
func (c *credential) Present(ctx context.Context, p renewal.Presentation) (replaced bool, err error) {
	replaced, err = c.present(ctx, p)
	table := c.relay.sessions
	if no, ok := errors.AsType[*auth.Refusal](err); ok {
		table.Renewals.Add(no.Code)
		table.Refusals.Log(c.session.Log, "token refused", no)
		return false, &renewal.Refusal{Code: no.Code}
	}
	if replaced {
		table.Renewals.Add(sessions.Renewed)
		c.session.Log.Debug("token renewed")
	}
	return replaced, err
}

// present is Present with errors of type [*auth.Refusal].
func (c *credential) present(ctx context.Context, p renewal.Presentation) (replaced bool, err error) {
	if c.currentToken() == "" {
		return false, checkWithoutToken(&c.session.Status().Grant, p)
	}
	next := p.Tokens[0]
	if slices.ContainsFunc(p.Tokens, func(other string) bool { return other != next }) {
		return false, refuseToken(auth.CodeTwoTokens, "the message holds different tokens")
	}
	if next == "" {
		return false, refuseToken(string(token.Malformed), "the token is empty")
	}
	select {
	case c.verifying <- struct{}{}:
		defer func() { <-c.verifying }()
	case <-ctx.Done():
		return false, context.Cause(ctx)
	}
	old := &c.session.Status().Grant
	if next == c.currentToken() { // clients may repeat it in every request
		return false, checkNeeds(old, p)
	}
	g, err := c.verify(ctx, next)
	if err == nil {
		err = checkNeeds(&g, p)
	}
	switch {
	case err != nil:
		return false, err
	case p.WithRequest && expiresBefore(g, *old) && checkNeeds(old, p) == nil:
		return false, nil // a request that was made before the last renewal must not undo it
	case p.WithRequest && narrows(&g, p):
		return false, refuseToken(renewal.CodeNarrower, "%s does not cover the session's open requests", g.Subject)
	}
	err = c.replace(next, g)
	return err == nil, err
}

// verify returns the grant of a token, if that can replace the session's.
func (c *credential) verify(ctx context.Context, next string) (auth.Grant, error) {
	if !c.limit.Allow() {
		return auth.Grant{}, refuseToken(renewal.CodeTooOften, "more than one new token in %v", tokenInterval)
	}
	st := c.session.Status()
	if st.Grant.Lease != nil {
		return auth.Grant{}, refuseToken(renewal.CodeUnsupported, "the service at auth.url decides how long the session lasts")
	}
	g, err := c.relay.authorize(ctx, replaceToken(c.request, next))
	if err != nil {
		return auth.Grant{}, err
	}
	if g.Lease != nil { // a reload has set auth.url
		g.Lease.End(ctx, "dropped", 0, 0)
		return auth.Grant{}, refuseToken(renewal.CodeUnsupported, "the service at auth.url decides about new sessions only")
	}
	if err := st.CheckSuccessor(g); err != nil {
		return auth.Grant{}, refuseToken(renewal.CodeMismatch, "%w", err)
	}
	return g, nil
}

// replaceToken returns a request with another token.
func replaceToken(asked auth.Request, next string) auth.Request {
	query, _ := url.ParseQuery(asked.Query) // as in decidingToken
	query.Set("jwt", next)
	asked.Query, asked.Token = query.Encode(), next
	return asked
}

// replace puts the grant of a new token in force.
func (c *credential) replace(next string, g auth.Grant) error {
	if !g.Expires.IsZero() && !time.Now().Before(g.Expires) { // a program's own Authorize may not check this
		return refuseToken(string(token.Expired), "the grant of %s has expired", g.Subject)
	}
	c.mu.Lock()
	if !c.cancelExpiryLocked() {
		c.mu.Unlock()
		return refuseToken(string(token.Expired), "the session has expired")
	}
	c.token = next
	c.session.Regrant(g)
	c.scheduleExpiryLocked()
	c.mu.Unlock()
	if c.relay.scopes.closed(g) { // since it was verified
		c.session.Status().Engine.Close(session.CodeUnauthorized, string(token.Closed))
	}
	return nil
}

// checkWithoutToken decides about tokens in a session that was admitted without one. Such a session cannot get a token,
// since it has no account or holder. A request that needs none is served: some clients always send a placeholder, and other
// relays pass on the tokens of their viewers.
func checkWithoutToken(g *auth.Grant, p renewal.Presentation) error {
	_, notJWT := token.KeyID(p.Tokens[0])
	wantsMore := p.Needs == nil && g.Public && notJWT == nil // it asks for a list, which would silently lack names
	if p.WithRequest && checkNeeds(g, p) == nil && !wantsMore {
		return nil
	}
	return refuseToken(renewal.CodeNoSessionToken, "the session was admitted without a token")
}

// checkNeeds returns a refusal unless a grant covers the request that a token came with.
func checkNeeds(g *auth.Grant, p renewal.Presentation) error {
	if p.Needs != nil && !grants(g, *p.Needs) {
		return refuseToken(auth.CodePath, "%s does not cover %q", g.Subject, p.Needs.Path)
	}
	return nil
}

// narrows reports whether a grant lacks a right that is in use.
func narrows(g *auth.Grant, p renewal.Presentation) bool {
	for right := range p.InUse {
		if !grants(g, right) {
			return true
		}
	}
	return false
}

func grants(g *auth.Grant, r renewal.Right) bool {
	if r.Publish {
		return g.MayPublish(r.Path)
	}
	return g.MaySubscribe(r.Path)
}

func expiresBefore(a, b auth.Grant) bool {
	return !a.Expires.IsZero() && (b.Expires.IsZero() || a.Expires.Before(b.Expires))
}

func refuseToken(code, format string, args ...any) error {
	return &auth.Refusal{Status: http.StatusUnauthorized, Code: code, Err: fmt.Errorf(format, args...)}
}
