package control

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/netip"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"
	"github.com/danielgtaylor/huma/v2/queryparam"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/moqmesh/moqmesh/control/internal/access"
	"github.com/moqmesh/moqmesh/control/internal/agentdocs"
	"github.com/moqmesh/moqmesh/control/internal/cmcd"
	"github.com/moqmesh/moqmesh/control/internal/limits"
	"github.com/moqmesh/moqmesh/control/internal/services"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/control/selection"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/forwarded"
	"github.com/moqmesh/moqmesh/internal/service/httpserve"
	"github.com/moqmesh/moqmesh/internal/throttle"
	"github.com/moqmesh/moqmesh/token"
)

// credential says which credential a call needs.
type credential string

const (
	probes      credential = "probe"    // none, and no rate limit
	everybody   credential = ""         // none, within the rate limit of the address
	viewerToken credential = "viewer"   // a viewer's token signed by this API, within the same limit
	playerToken credential = "player"   // the same, or none for a public stream; see [gate.reporter]
	accountKey  credential = "account"  // ak_…
	streamKey   credential = "stream"   // sk_…
	operatorKey credential = "operator" // ok_…
	ownerKey    credential = "owner"    // an account key or an operator key
	accountCall credential = "either"   // the same, for calls that once took account keys only; the API document names both
	meterKey    credential = "meter"    // the key shared by the agents
	memberKey   credential = "member"   // mk_…, of a relay that has joined
	relayAccess credential = "relay"    // a client certificate or a node token
)

// caller is what admit found out about who makes a request.
type caller struct {
	scope    string          // of the account; "" = an operator
	keyID    string          // of the account's key; "" = the caller has none
	operator access.Operator // without a name for everybody else
	request  *request        // for the audit trail; nil = nothing is recorded
	key      store.StreamKey
	member   *store.Member // nil = the caller is no relay that has joined
	tokenID  string        // of a viewer's token
	claims   token.Claims
	viewer   selection.Viewer
	address  netip.Addr  // of a viewer
	player   cmcd.Sender // of reports; the other fields are empty then
}

// anonymous reports whether the caller is neither an account nor an operator.
func (c caller) anonymous() bool { return c.scope == "" && c.operator.Name == "" }

type callerKey struct{}

func callerOf(ctx context.Context) caller {
	c, _ := ctx.Value(callerKey{}).(caller)
	return c
}

// bearer returns the credential of a request, "" if there is none.
func bearer(r *http.Request) string {
	scheme, credential, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	if !strings.EqualFold(scheme, "Bearer") {
		return ""
	}
	return strings.TrimSpace(credential)
}

// gate decides who is let through to a handler.
type gate struct {
	store     *store.Store
	docs      *agentdocs.Cache
	limits    *limits.Limiter
	operators *access.Operators
	meters    *access.AgentKeys
	proxies   forwarded.Proxies
	locator   locator
	services  *services.Registry
	explain   func(error) *Problem
	log       *slog.Logger

	limiter      *access.AddressLimiter // calls without a key
	reports      *access.AddressLimiter // of players
	wrongKeys    *access.AddressLimiter
	limitedCalls prometheus.Counter
	refused      *throttle.Lines // refused credentials, by address
}

// admit checks the credential before the rest of the request is read.
func (s gate) admit(called call) func(huma.Context, func(huma.Context)) {
	who := called.who
	return func(ctx huma.Context, next func(huma.Context)) {
		r, _ := humago.Unwrap(ctx)
		c, err := s.identify(r, called)
		if known := s.docs.Snapshot(); err == nil && known != nil && known.Unconfirmed && called.forToken() {
			err = store.ErrUnconfirmed // for operators too, since a new relay would not take the token
		}
		if err == nil && c.scope != "" && who != viewerToken {
			httpserve.Claim(r, c.scope)
			err = s.limits.AllowCall(c.scope, called.isFrequent())
		}
		if err == nil {
			if who == everybody || who == viewerToken {
				c.address = s.proxies.Client(r)
				c.viewer = s.locator.locate(c.address)
			}
			if called.audited(c) {
				c.request = s.keepRequest(r)
			}
			next(huma.WithValue(ctx, callerKey{}, c))
			return
		}
		if errors.Is(err, access.ErrDenied) {
			s.logRefused(r, who)
			switch called.name {
			case servicePollCall:
				s.services.Refuse(time.Now(), r.URL.Query().Get("service"))
			case serviceReportCall:
				s.services.Refuse(time.Now(), r.PathValue("id"))
			}
			// Every key is checked first, so wrong ones lock nobody out. Viewers act on their 401, and have a limit anyway.
			if who != viewerToken && !s.wrongKeys.Allow(s.proxies.Client(r), time.Now()) {
				s.limitedCalls.Inc()
				err = errWrongKeys
			}
		}
		p := s.explain(err)
		for name, values := range p.GetHeaders() {
			ctx.SetHeader(name, values[0])
		}
		ctx.SetHeader("Content-Type", p.ContentType(""))
		ctx.SetStatus(p.Status)
		ctx.BodyWriter().Write(p.body())
	}
}

func (s gate) identify(r *http.Request, called call) (c caller, err error) {
	who := called.who
	if who == everybody || who == viewerToken {
		if !s.limiter.Allow(s.proxies.Client(r), time.Now()) {
			s.limitedCalls.Inc()
			return c, errTooMany
		}
	}
	key, ok := bearer(r), false
	switch who {
	case everybody, probes:
		ok = true
	case viewerToken:
		return s.tokenHolder(key, called.publishers)
	case playerToken:
		return s.reporter(r)
	case accountKey:
		return s.account(r.Context(), key)
	case streamKey:
		return s.encoder(r.Context(), key)
	case operatorKey:
		return s.operator(key, called.needs())
	case ownerKey, accountCall:
		if strings.HasPrefix(key, "ak_") {
			return s.account(r.Context(), key)
		}
		return s.operator(key, called.needs())
	case meterKey:
		if ok = s.meters.Has(key); !ok && called.members {
			c, err = s.member(key)
			if called.removed && errors.Is(err, errRemoved) && mayUploadLastUsage(time.Now(), c.member) {
				return c, nil
			}
			return c, err
		}
	case memberKey:
		return s.member(key)
	case relayAccess:
		ok = s.isRelay(r, key)
	}
	if !ok {
		return c, access.ErrDenied
	}
	return c, nil
}

// isRelay accepts a client certificate, which the TLS listener has verified, or the token of the node that the request
// asks about. The token may be in the URL, for relays that are configured with nothing but a URL.
func (s gate) isRelay(r *http.Request, key string) bool {
	if r.TLS != nil && len(r.TLS.VerifiedChains) > 0 {
		return true
	}
	q := r.URL.RawQuery // parsed as huma parses it for the handler: net/url disagrees about some queries
	if key == "" {
		key = queryparam.Get(q, "token")
	}
	node := queryparam.Get(q, "node")
	return s.meters.OwnsToken(node, key) || s.isMemberToken(node, key)
}

// tokenHolder checks the token of a viewer, or of a publisher if those are accepted, the way a relay does.
func (s gate) tokenHolder(key string, publishers bool) (c caller, err error) {
	t := s.docs.Snapshot()
	if t == nil {
		return c, errNotReady
	}
	claims, scope, err := t.Verify(time.Now(), key)
	if refused, ok := errors.AsType[*token.Error](err); ok && refused.Code == token.Closed {
		return c, store.ErrEnded
	} else if ok && refused.Code == token.Expired {
		return c, errExpired
	}
	if err != nil || claims.ID == "" || len(claims.Publish) > 0 && !publishers || tokenid.IsClip(claims.ID) {
		return c, access.ErrDenied
	}
	if t.Unconfirmed {
		return c, store.ErrUnconfirmed
	}
	if t.IsSuspended(scope) {
		return c, errSuspended
	}
	return caller{scope: scope, tokenID: claims.ID, claims: claims}, nil
}

// errExpired is a denial with its reason, which only the holder of a genuine token gets.
var errExpired = errors.Join(access.ErrDenied, problem(http.StatusUnauthorized,
	"the token has expired, because it has reached its ends_at or was not renewed in time: get a new one from whoever issued it"))

// lacks says what a refused request was missing. Viewers are not listed: their tokens expire all the time.
var lacks = map[credential]string{
	meterKey: "no key of meter_key_file", operatorKey: "no key of operator_key_file", accountKey: "no key of an account", streamKey: "no key of a stream",
	ownerKey: "no key of an account or of operator_key_file", accountCall: "no key of an account or of operator_key_file", relayAccess: "neither the token of this node nor a client certificate",
}

// logRefused logs a refused credential, once a minute for each address. Requests without a credential, which browsers
// send, are not logged.
func (s gate) logRefused(r *http.Request, who credential) {
	reason := lacks[who]
	if reason == "" || bearer(r) == "" && who != relayAccess {
		return
	}
	from := s.proxies.Client(r).String()
	if _, ok := s.refused.Allow(time.Now(), from, ""); ok {
		s.log.Warn("credential refused", "peer", from, "reason", reason)
	}
}

// account checks an account key.
func (s gate) account(ctx context.Context, key string) (c caller, err error) {
	ctx, cancel := context.WithTimeout(ctx, storeTime)
	defer cancel()
	c.scope, c.keyID, err = access.Account(ctx, s.store, key)
	return c, err
}

// encoder checks a stream key. Calls are limited by account and not by address, because one ingest makes them for
// many encoders.
func (s gate) encoder(ctx context.Context, key string) (c caller, err error) {
	ctx, cancel := context.WithTimeout(ctx, storeTime)
	defer cancel()
	c.key, err = access.StreamKey(ctx, s.store, key)
	return c, err
}

// errRole refuses an operator whose role does not suffice.
func errRole(o access.Operator, needed Role) error {
	return problem(http.StatusForbidden, fmt.Sprintf("this takes the role %s; %s has the role %s", needed, o.Name, o.Role))
}

// operator checks an operator's key and role.
func (s gate) operator(key string, needed Role) (c caller, err error) {
	var ok bool
	if c.operator, ok = s.operators.Find(key); !ok {
		return c, access.ErrDenied
	}
	if !c.operator.Role.Includes(needed) {
		return c, errRole(c.operator, needed)
	}
	return c, nil
}
