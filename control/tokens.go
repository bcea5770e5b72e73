package control

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/access"
	"github.com/moqmesh/moqmesh/control/internal/agentdocs"
	"github.com/moqmesh/moqmesh/control/internal/limits"
	"github.com/moqmesh/moqmesh/control/internal/params"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/control/internal/tracker"
	"github.com/moqmesh/moqmesh/control/selection"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/rights"
)

// tokenAPI has the handlers for publishers' tokens, and the list of all tokens.
type tokenAPI struct {
	store   *store.Store
	docs    *agentdocs.Cache
	tracker *tracker.Tracker
	limits  *limits.Limiter
	pins    *tracker.Pins
	signer  signer
}

type publisherRequest struct {
	Body struct {
		Stream  string `json:"stream" maxLength:"200" doc:"st_…"`
		TTL     int64  `json:"ttl_s,omitempty" minimum:"10" maximum:"604800" doc:"lifetime of the token in seconds; default: a day"`
		EndsAt  int64  `json:"ends_at,omitempty" minimum:"1" doc:"until when its holder can renew it, in Unix seconds; default: it ends with its first lifetime"`
		Encoder string `json:"encoder,omitempty" maxLength:"100" doc:"a name for the encoder, the same when its token is renewed; the status of the stream and webhooks tell encoders apart by it"`
		Region  string `json:"region,omitempty" maxLength:"63" doc:"id of the region whose origin comes first; default: that of the stream"`
	}
}

// publisherLife is the default lifetime of a publisher's token.
const publisherLife = 24 * time.Hour

type publisherAnswer struct{ Body apitypes.PublisherAnswerBody }

func (s tokenAPI) publisherToken(ctx context.Context, in *publisherRequest) (*publisherAnswer, error) {
	v, err := ownStream(ctx, s.store, in.Body.Stream)
	if err != nil {
		return nil, err
	}
	if err := checkName("encoder", in.Body.Encoder); err != nil {
		return nil, err
	}
	about(ctx, "streams", v.ID)
	v.Region = cmp.Or(in.Body.Region, v.Region)
	length, end, err := requestedTerms(now(), in.Body.TTL, in.Body.EndsAt)
	if err != nil {
		return nil, err
	}
	t := newPublisher(v, rights.NewLifetime(now(), cmp.Or(length, publisherLife), end))
	t.Issuer = callerOf(ctx).keyID
	if in.Body.Encoder != "" {
		t.Subject = encoderMark + in.Body.Encoder
	}
	return s.publish(ctx, v, t, func(ctx context.Context, t store.Token) (store.Token, error) {
		return t, s.limits.AddPublisher(ctx, v.Scope, func() error { return s.store.AddToken(ctx, t) })
	})
}

// ingestToken is publisherToken for the holder of a stream key.
func (s tokenAPI) ingestToken(ctx context.Context, _ *nothing) (*publisherAnswer, error) {
	key := callerOf(ctx).key
	v, err := s.store.Stream(ctx, key.Stream)
	if err != nil {
		return nil, withdrawn(err)
	}
	if err := s.limits.AllowCall(v.Scope, true); err != nil {
		return nil, err
	}
	t := newPublisher(v, rights.NewLifetime(now(), publisherLife, time.Time{}))
	t.Subject = key.ID
	return s.publish(ctx, v, t, func(ctx context.Context, t store.Token) (store.Token, error) {
		err := s.limits.AddPublisher(ctx, v.Scope, func() (err error) {
			t, err = s.store.AddKeyToken(store.WithAccount(ctx, v.Scope), t)
			return err
		})
		return t, withdrawn(err)
	})
}

// withdrawn turns the absence of a key's stream, or of the key, into the answer to an unknown key.
func withdrawn(err error) error {
	if errors.Is(err, store.ErrNotFound) {
		return access.ErrDenied
	}
	return err
}

func newPublisher(v store.Stream, life rights.Lifetime) store.Token {
	id := tokenid.New(v.ID, tokenid.ForPublisher(tokenid.WithEnd(access.NewID(""), life.End)))
	return store.Token{ID: id, Scope: v.Scope, Stream: v.ID, Publisher: true, Issued: life.Issued, Expires: life.Expires}
}

// publish saves a publisher's token and returns what its holder needs. In calls that take no
// Idempotency-Key, save may return another token instead.
func (s tokenAPI) publish(
	ctx context.Context, v store.Stream, t store.Token, save func(context.Context, store.Token) (store.Token, error),
) (*publisherAnswer, error) {
	known := s.docs.Snapshot()
	if known == nil {
		return nil, errNotReady
	}
	if known.IsSuspended(v.Scope) {
		return nil, problem(http.StatusForbidden, errSuspended.Error()).as(codeSuspended)
	}
	ctx, cancel, err := s.signer.beforeSaving(ctx, v)
	defer cancel()
	if err != nil {
		return nil, err
	}
	if attemptOf(ctx) == nil {
		t, err = save(ctx, t)
		if err != nil {
			return nil, err
		}
		return s.describe(v, t)
	}
	out, err := s.describe(v, t)
	if err == nil {
		err = promise(ctx, out)
	}
	if err == nil {
		_, err = save(ctx, t)
	}
	return out, err
}

// describe returns a publisher's token with the origins to use it at.
func (s tokenAPI) describe(v store.Stream, t store.Token) (*publisherAnswer, error) {
	signed, err := s.signer.sign(t, v)
	if err != nil {
		return nil, err
	}
	out := new(publisherAnswer)
	origins := s.tracker.Origins(v.Region)
	out.Body.RegionIgnored = origins.Ignored
	out.Body.Stream, out.Body.Broadcast, out.Body.URL = v.ID, v.Namespace, origins.One.URL+v.Scope
	for _, r := range origins.All {
		out.Body.URLs = append(out.Body.URLs, r.URL+v.Scope)
	}
	out.Body.Token, out.Body.TokenID, out.Body.ExpiresAt = signed, t.ID, t.Expires.Unix()
	out.Body.EndsAt = rights.FinalEnd(t.ID, true, t.Expires).Unix()
	out.Body.RelayCertSHA256 = s.pins.Of(append([]selection.Relay{origins.One}, origins.All...)...)
	return out, nil
}

// Token is a valid token without its secret.
type Token = apitypes.Token

type tokenFilter struct {
	Scope  string `query:"scope" maxLength:"200" doc:"account to ask about, for operators"`
	Stream string `query:"stream" maxLength:"200"`
	params.Paging
}

type tokenList struct {
	Body struct {
		Tokens []Token `json:"tokens" nullable:"false"`
		Next   string  `json:"next,omitempty" doc:"the parameter after for the next page; absent = this is the last"`
	}
}

func (s tokenAPI) listTokens(ctx context.Context, in *tokenFilter) (*tokenList, error) {
	scope := in.Scope
	if own := callerOf(ctx).scope; own != "" {
		scope = own
	}
	all, err := s.store.Tokens(ctx, now(), scope, in.Stream, in.After, in.Lookahead())
	out := new(tokenList)
	all, out.Body.Next = params.Cut(in.Paging, all, func(t store.Token) string { return t.ID })
	out.Body.Tokens = make([]Token, len(all))
	names := s.docs.Snapshot().Namespaces()
	for i, t := range all {
		out.Body.Tokens[i] = Token{
			ID: t.ID, Scope: t.Scope, Stream: t.Stream, Namespace: names[t.Stream], Subject: t.Subject,
			Publisher: t.Publisher, Issued: t.Issued, Expires: t.Expires, Ends: tokenid.End(t.ID),
			Nodes: append([]string{}, s.tracker.Places(t.ID)...),
		}
		if tokenid.IsClip(t.ID) {
			out.Body.Tokens[i].Subject, out.Body.Tokens[i].Clip = clipSubject, true
		}
	}
	return out, err
}

type tokenPath struct {
	ID string `path:"id" maxLength:"200"`
}

func (s tokenAPI) kick(ctx context.Context, in *tokenPath) (*struct{}, error) {
	err := s.store.Kick(ctx, now(), callerOf(ctx).scope, in.ID)
	if errors.Is(err, store.ErrNotFound) {
		return nil, problem(http.StatusNotFound, "no such token, or it holds no more; if a viewer has renewed it, the list of tokens has the new id under the same subject")
	}
	if err != nil {
		return nil, err
	}
	s.docs.RefreshNow(ctx)
	return nil, nil
}

func (s tokenAPI) kickViewers(ctx context.Context, in *streamPath) (*struct{}, error) {
	v, err := ownStream(ctx, s.store, in.ID)
	if err != nil {
		return nil, err
	}
	if err := s.store.KickViewers(ctx, now(), v.Scope, v.ID); err != nil {
		return nil, err
	}
	s.docs.RefreshNow(ctx)
	return nil, nil
}
