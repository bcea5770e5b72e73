package control

import (
	"context"
	"errors"
	"net/http"
	"net/netip"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/access"
	"github.com/moqmesh/moqmesh/control/internal/agentdocs"
	"github.com/moqmesh/moqmesh/control/internal/limits"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/control/internal/tracker"
	"github.com/moqmesh/moqmesh/control/selection"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/rights"
)

// viewerAPI has the handlers for viewers: seats and renewals.
type viewerAPI struct {
	store     *store.Store
	docs      *agentdocs.Cache
	tracker   *tracker.Tracker
	limits    *limits.Limiter
	pins      *tracker.Pins
	signer    signer
	locator   locator
	renewals  *renewals
	addresses addressBook
	tokenTTL  time.Duration
	warn      warnFunc
}

type viewerRequest struct {
	Body struct {
		Stream     string `json:"stream" maxLength:"200" doc:"st_…"`
		Subject    string `json:"subject,omitempty" maxLength:"128" doc:"the account's id for the viewer, who gets one seat; default: random"`
		TTL        int64  `json:"ttl_s,omitempty" minimum:"10" maximum:"604800" doc:"lifetime of the token in seconds; with a later ends_at its holder can renew it; default: until ends_at, or without that as the API is set"`
		EndsAt     int64  `json:"ends_at,omitempty" minimum:"1" doc:"the time that no renewal passes, in Unix seconds; default: the end of ttl_s, or without that in a day"`
		Ticket     string `json:"ticket,omitempty" maxLength:"64" doc:"from the last response, if that was to wait"`
		Address    string `json:"address,omitempty" maxLength:"64" doc:"IP address of the viewer, to choose relays nearby; not stored"`
		Rewind     bool   `json:"rewind,omitempty" doc:"this token rewinds the shows that are live while it is valid, even if others do not; its renewals do not"`
		Recordings string `json:"recordings,omitempty" maxLength:"200" doc:"earlier shows that it and its renewals reach: the id of a timeline (tl_…), or all; default: none"`
	}
}

func (s viewerAPI) viewerToken(ctx context.Context, in *viewerRequest) (*seated, error) {
	v, err := ownStream(ctx, s.store, in.Body.Stream)
	if err != nil {
		return nil, err
	}
	about(ctx, "streams", v.ID)
	issued := now()
	length, end, err := requestedTerms(issued, in.Body.TTL, in.Body.EndsAt)
	if err != nil {
		return nil, err
	}
	if err := s.checkShow(ctx, v, in.Body.Recordings); err != nil {
		return nil, err
	}
	terms := viewerTerms{rights.TicketLifetime(issued, length, end, s.tokenTTL), in.Body.Rewind && !v.Rewind, in.Body.Recordings}
	addr, err := netip.ParseAddr(in.Body.Address)
	if err != nil && in.Body.Address != "" {
		return nil, problem(http.StatusBadRequest, "address is no IP address")
	}
	return s.seat(ctx, s.locator.locate(addr), v, in.Body.Subject, terms, in.Body.Ticket)
}

// checkShow returns an error unless a ticket for a stream can be granted the show with a name; "" = none.
func (s viewerAPI) checkShow(ctx context.Context, v store.Stream, show string) error {
	if show == "" || show == tokenid.AllShows {
		return nil
	}
	t, _, err := s.store.Inventory().Timeline(ctx, now(), show)
	if errors.Is(err, store.ErrNotFound) || err == nil && t.Stream != v.ID {
		return problem(http.StatusBadRequest, "recordings: want all, or the id of a timeline of this stream")
	}
	return err
}

type playRequest struct {
	ID   string    `path:"id" maxLength:"200"`
	Body *struct { // the whole body is optional
		Ticket string `json:"ticket,omitempty" maxLength:"64" doc:"from the last response, if that was to wait"`
	}
}

func (s viewerAPI) play(ctx context.Context, in *playRequest) (*seated, error) {
	v, err := s.store.Stream(ctx, in.ID)
	if err == nil && v.Unconfirmed { // a 404 would make players give up
		err = store.ErrUnconfirmed
	} else if err == nil && !v.Public {
		err = store.ErrNotFound
	}
	if err != nil {
		return nil, err
	}
	ticket := ""
	if in.Body != nil {
		ticket = in.Body.Ticket
	}
	out, err := s.seat(ctx, callerOf(ctx).viewer, v, access.NewID(store.AnonymousPrefix), viewerTerms{Lifetime: rights.NewLifetime(now(), s.tokenTTL, time.Time{})}, ticket)
	if err != nil || out.Status != http.StatusOK {
		return out, err
	}
	limited := v.Seats != nil || s.docs.Snapshot().Limited[v.Scope].Viewers != nil
	if limited && !s.tracker.Await(v.Scope, out.Body.(Descriptor).TokenID) {
		s.warn(now(), "no-shows of "+v.Scope, "", "too many viewers of an account have not connected; further seats stay taken until their tokens expire", "scope", v.Scope)
	}
	return out, err
}

type nothing struct{}

type described struct{ Body Descriptor }

func (s viewerAPI) refresh(ctx context.Context, _ *nothing) (*described, error) {
	c := callerOf(ctx)
	life := rights.Renewal(now(), c.claims, s.tokenTTL)
	t := store.Token{Publisher: len(c.claims.Publish) > 0, Issued: life.Issued, Expires: life.Expires}
	if !t.Publisher {
		t.ID = viewerTokenID(s.docs.Snapshot(), c.scope, store.StreamOfToken(c.tokenID), c.claims.Subject, viewerTerms{Lifetime: life, show: tokenid.Show(c.tokenID)})
	}
	// Viewers are counted by the ids of their tokens, and whoever sold a ticket knows only its first.
	if tokenid.SameMarks(t.ID, c.tokenID) {
		t.ID = c.tokenID
	}
	v, t, err := s.renew(ctx, t)
	if err != nil {
		return nil, err
	}
	if t.Publisher {
		return s.describePublisher(t, v)
	}
	t.Since = rights.SpanStart(c.claims)
	out, err := s.describe(callerOf(ctx).viewer, t, v, false)
	if err != nil {
		return nil, err
	}
	return &described{out.Body.(Descriptor)}, nil
}

// describePublisher returns the descriptor of a publisher's renewed token. Its relays are the origins.
func (s viewerAPI) describePublisher(t store.Token, v store.Stream) (*described, error) {
	signed, err := s.signer.sign(t, v)
	if err != nil {
		return nil, err
	}
	origins := selection.Offer{Relays: s.tracker.Origins(v.Region).All}
	return &described{Descriptor{
		Stream: v.ID, Broadcast: v.Namespace, Token: signed, TokenID: t.ID, ExpiresAt: t.Expires.Unix(), EndsAt: rights.FinalEnd(t.ID, true, t.Expires).Unix(),
		Relays: origins.In(v.Scope), RelayCertSHA256: s.pins.Of(origins.Relays...),
	}}, nil
}
