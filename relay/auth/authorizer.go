package auth

import (
	"cmp"
	"context"
	"crypto/subtle"
	"errors"
	"log/slog"
	"net/http"
	"net/netip"
	"slices"
	"time"
	"unicode/utf8"

	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/rights"
	"github.com/moqmesh/moqmesh/token"
)

// Authorizer admits sessions by the rules of one Config. Its methods may be
// called concurrently.
type Authorizer struct {
	cfg     Config
	rules   rules
	public  *views // of rules.public
	domains []string
	keys    keySource // nil = none configured
	api     *api      // nil = none configured
	service *service  // nil = none configured
}

// New checks cfg as [Config.Check] does, logs its notes and reads local keys
// once, so that a missing or broken file stops the start.
func New(cfg Config) (*Authorizer, error) {
	cfg.Log = cmp.Or(cfg.Log, slog.New(slog.DiscardHandler))
	cfg.Client = cmp.Or(cfg.Client, http.DefaultClient)
	if cfg.Tally == nil {
		cfg.Tally = NewTally()
	}
	parsed, notes, faults := cfg.parse()
	if len(faults) > 0 {
		var errs []error
		for _, f := range faults {
			errs = append(errs, f)
		}
		return nil, errors.Join(errs...)
	}
	for _, note := range notes {
		cfg.Log.Warn("auth configuration", "note", note)
	}
	a := &Authorizer{cfg: cfg, rules: parsed, public: newViews(parsed.public), domains: sortDomains(cfg.Domains)}
	if cfg.API != "" {
		a.api = newAPI(cfg.API, cfg.Client)
	}
	var err error
	if cfg.URL != "" {
		if a.service, err = newService(cfg); err != nil {
			return nil, err
		}
	}
	if a.keys, err = openKeys(cfg); err != nil {
		return nil, err
	}
	return a, nil
}

// Authorize decides about one connection. It may wait for a key address or the
// service that decides, ten seconds at most. A refusal is an error of type *Refusal. The caller ends the lease of the grant.
func (a *Authorizer) Authorize(ctx context.Context, now time.Time, r Request) (Grant, error) {
	g, err := a.decide(ctx, now, r)
	if err == nil {
		if err = g.allows(r.Role); err == nil {
			return g, nil
		}
		g.Lease.End(ctx, CodeRole, 0, 0)
	}
	no := refusal(err)
	if a.cfg.OnRefusal != nil {
		a.cfg.OnRefusal(no.Code)
	}
	return Grant{}, no
}

func (a *Authorizer) decide(ctx context.Context, now time.Time, r Request) (Grant, error) {
	path := r.dialled(a.domains)
	if !utf8.ValidString(path) { // others could not be told of what is below
		return Grant{}, refuse(CodePath, "the dialled path %q is not UTF-8", path)
	}
	if !r.Proxy && a.internal(r.Remote) {
		return peerGrantAt(everything, path, "internal peer")
	}
	if a.service != nil {
		return a.decideByService(ctx, now, r, path)
	}
	tok, err := r.presented()
	if err != nil {
		return Grant{}, err
	}
	if a.api != nil {
		return a.decideByAPI(ctx, now, r, path, tok)
	}
	switch {
	case r.Certificate != nil:
		g, err := a.certificateGrant(now, r.Certificate, path)
		g.Tier = a.cfg.MTLSTier
		return g, err
	case tok != "" && (a.keys != nil || a.cfg.ScopeFile != nil):
		return a.tokenGrant(ctx, now, tok, path, r.Role, a.keys)
	default:
		return a.publicGrant(a.public, path, tok)
	}
}

func (a *Authorizer) internal(remote netip.AddrPort) bool {
	addr := remote.Addr().Unmap().WithZone("")
	return slices.ContainsFunc(a.cfg.InternalPeers, func(p netip.Prefix) bool { return p.Contains(addr) })
}

// tokenGrant returns the grant of a token at path.
func (a *Authorizer) tokenGrant(ctx context.Context, now time.Time, tok, path string, role Role, keys keySource) (Grant, error) {
	kid, err := token.KeyID(tok)
	if err != nil {
		return Grant{}, err
	}
	if a.cfg.ScopeFile != nil {
		if f := a.cfg.ScopeFile(); f != nil && f.Members[kid] != nil {
			return a.memberGrant(now, f, tok, kid, path)
		}
	}
	claims, scope, err := a.verify(ctx, now, tok, kid, keys)
	if err == nil && a.cfg.RequireExp {
		err = claims.RequireExpiry()
	}
	if err != nil {
		return Grant{}, err
	}
	// A closed token is refused as such at every path, also at one that it does not cover.
	credential := rights.Credential{Account: scope, ID: claims.ID, Holder: claims.Subject, KeyID: kid, Issued: claims.IssuedAt}
	if scope != "" && credential.Closed(a.cfg.ScopeFile()) {
		return Grant{}, refuse(string(token.Closed), "jti %q is closed with the earlier tokens of its stream", claims.ID)
	}
	if scope != "" && tokenid.IsClip(claims.ID) && !a.cfg.BesideRelay { // a relay could not hold it to the account's quota
		return Grant{}, refuse(CodePath, "the token of a clip is only for the addresses that came with it")
	}
	if scope != "" && tokenid.Anonymous(claims.Subject) {
		claims.Scope = rights.WithPublicRecordings(a.cfg.ScopeFile(), claims.Scope, tokenid.Stream(claims.ID))
	}
	grant := grantAt
	if claims.Cluster || a.isClusterToken(tok) {
		grant = peerGrantAt
	}
	admit := func(s token.Scope) (Grant, error) {
		g, err := grant(s, path, "token of "+cmp.Or(claims.Subject, kid, "a nameless key"))
		return g, cmp.Or(err, g.allows(role))
	}
	exact := scope == "" && hasExact(claims.Publish, claims.Subscribe)
	g, err := admit(claims.Scope)
	if err != nil {
		if _, wider := admit(claims.AsPrefixes()); exact && wider == nil {
			err = withPrefixesAdvice(err)
		}
		return Grant{}, err
	}
	g.Exact = exact
	g.Expires = claims.Expires
	g.TokenID, g.Holder, g.Scope = claims.ID, claims.Subject, scope
	if scope != "" {
		g.KeyID, g.Issued, g.From = kid, claims.IssuedAt, rights.SpanStart(claims)
	}
	if stream := rights.Stream(claims.Scope); scope != "" && stream != "" && !g.Peer {
		g.Stream, g.ScopeFile = stream, a.cfg.ScopeFile
	}
	if replay.Within(g.Stream) && tokenid.Stream(g.TokenID) != "" { // earlier releases accepted such names
		return Grant{}, refuse(CodePath, "the stream %q is named like the recordings of another", g.Stream)
	}
	return g, nil
}

// memberGrant returns the grant of a relay that has joined the fleet. It lasts while the scope file has the relay's key.
// The relay signs its token itself, so the token only says who it is: the patterns in it count for nothing.
func (a *Authorizer) memberGrant(now time.Time, f *token.ScopeFile, tok, kid, path string) (Grant, error) {
	if a.cfg.BesideRelay {
		return Grant{}, &Refusal{Status: http.StatusForbidden, Code: CodeRole, Err: errors.New("a relay that has joined the fleet has rights only at relays")}
	}
	claims, err := f.VerifyMember(now, tok)
	if err == nil {
		err = claims.RequireExpiry()
	}
	if err != nil {
		return Grant{}, err
	}
	g, err := peerGrantAt(everything, path, "member "+cmp.Or(claims.Subject, kid))
	g.Expires, g.Holder, g.KeyID, g.ScopeFile = claims.Expires, claims.Subject, kid, a.cfg.ScopeFile
	return g, err
}

// verify checks a token with the key that it names. Keys of the scope file come first; keys may be
// nil.
func (a *Authorizer) verify(ctx context.Context, now time.Time, tok, kid string, keys keySource) (c token.Claims, scope string, err error) {
	if a.cfg.ScopeFile != nil {
		if f := a.cfg.ScopeFile(); f != nil && f.Knows(kid) {
			return rights.Verify(f, now, tok)
		}
	}
	if keys == nil {
		return c, "", unknownKey(kid, "not in the scope file")
	}
	set, err := keys.get(ctx, now, kid)
	if err != nil {
		return c, "", err
	}
	if a.cfg.Prefixes {
		c, err = set.VerifyPrefixes(now, tok)
		return c, "", err
	}
	c, err = set.Verify(now, tok)
	if err != nil && refusal(err).Code == string(token.AboveKey) {
		if _, wider := set.VerifyPrefixes(now, tok); wider == nil {
			err = withPrefixesAdvice(err)
		}
	}
	return c, "", err
}

func (a *Authorizer) isClusterToken(tok string) bool {
	if a.cfg.ClusterToken == nil {
		return false
	}
	own := a.cfg.ClusterToken()
	return own != "" && subtle.ConstantTimeCompare([]byte(own), []byte(tok)) == 1
}

// publicGrant returns the public grant at path. A session with a token is refused: the token was meant to
// grant something else, and nothing can verify it.
func (a *Authorizer) publicGrant(v *views, path, tok string) (Grant, error) {
	switch s := v.of; {
	case a.isClusterToken(tok):
		return Grant{}, refuse(string(token.UnknownKey), "our cluster.token was presented, and there is no auth.key to verify it")
	case s.Empty() && tok == "":
		return Grant{}, refuse(CodeNoCredential, "no credential was presented and nothing is public")
	case s.Empty():
		return Grant{}, refuse(string(token.UnknownKey), "a token was presented and there is no key")
	case tok != "":
		return Grant{}, refuse(CodeTokenUnasked, "a token was presented to public rules")
	}
	g, err := grantOf(v.relativeTo(path), v.of.Root, path, "public")
	g.Public = err == nil
	return g, err
}

// ErrChanged is the error of [Authorizer.Recheck] for a session that would be let in with other rights.
var ErrChanged = errors.New("the rights have changed")

// Recheck decides again about an open session, and returns nil if it may go on with its grant. Otherwise the error is ErrChanged or
// a *Refusal, which is not counted.
func (a *Authorizer) Recheck(ctx context.Context, now time.Time, r Request, has Grant) error {
	if a.service != nil && (r.Proxy || !a.internal(r.Remote)) { // the service has to know of the session from its start
		return ErrChanged
	}
	g, err := a.decide(ctx, now, r)
	if err != nil {
		return refusal(err)
	}
	if !g.continues(has) {
		return ErrChanged
	}
	return nil
}

// Keys returns the set in which the key with a kid is looked for; nil = no keys are configured. A set that has changed is another value.
func (a *Authorizer) Keys(ctx context.Context, now time.Time, kid string) *token.KeySet {
	if a.keys == nil {
		return nil
	}
	set, err := a.keys.get(ctx, now, kid)
	if err != nil {
		return noKeys
	}
	return set
}

// noKeys is the set of a source that lacks a key, or has none.
var noKeys = new(token.KeySet)
