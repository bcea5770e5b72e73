package control

import (
	"context"
	"net/http"
	"net/netip"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/access"
	"github.com/moqmesh/moqmesh/control/internal/agentdocs"
	"github.com/moqmesh/moqmesh/control/internal/limits"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/control/internal/tracker"
)

// viewerAPI has the handlers for viewers: seats and renewals.
type viewerAPI struct {
	store    *store.Store
	docs     *agentdocs.Cache
	tracker  *tracker.Tracker
	limits   *limits.Limiter
	pins     *tracker.Pins
	signer   signer
	locator  locator
	renewals *renewals
	tokenTTL time.Duration
	warn     warnFunc
}

type viewerRequest struct {
	Body struct {
		Stream  string `json:"stream" maxLength:"200" doc:"st_…"`
		Subject string `json:"subject,omitempty" maxLength:"128" doc:"the account's id for the viewer, who gets one seat; default: random"`
		TTL     int64  `json:"ttl_s,omitempty" minimum:"60" maximum:"86400" doc:"lifetime of the token in seconds"`
		Ticket  string `json:"ticket,omitempty" maxLength:"64" doc:"from the last response, if that was to wait"`
		Address string `json:"address,omitempty" maxLength:"64" doc:"IP address of the viewer, to choose relays nearby; not stored"`
		Rewind  bool   `json:"rewind,omitempty" doc:"this token covers the stream's recordings even if others do not; its renewals do not"`
	}
}

func (s viewerAPI) viewerToken(ctx context.Context, in *viewerRequest) (*seated, error) {
	v, err := ownStream(ctx, s.store, in.Body.Stream)
	if err != nil {
		return nil, err
	}
	v.Rewind = v.Rewind || in.Body.Rewind
	t := store.Token{Subject: in.Body.Subject}
	t.Issued, t.Expires = tokenTimes(in.Body.TTL, s.tokenTTL)
	addr, err := netip.ParseAddr(in.Body.Address)
	if err != nil && in.Body.Address != "" {
		return nil, problem(http.StatusBadRequest, "address is no IP address")
	}
	return s.seat(ctx, s.locator.locate(addr), v, t, in.Body.Ticket)
}

type playRequest struct {
	ID   string    `path:"id" maxLength:"200"`
	Body *struct { // the whole body is optional
		Ticket string `json:"ticket,omitempty" maxLength:"64" doc:"from the last response, if that was to wait"`
	}
}

func (s viewerAPI) play(ctx context.Context, in *playRequest) (*seated, error) {
	v, err := s.store.Stream(ctx, in.ID)
	if err == nil && !v.Public {
		err = store.ErrNotFound
	}
	if err != nil {
		return nil, err
	}
	t := store.Token{Subject: access.NewID(store.AnonymousPrefix)}
	t.Issued, t.Expires = tokenTimes(0, s.tokenTTL)
	ticket := ""
	if in.Body != nil {
		ticket = in.Body.Ticket
	}
	out, err := s.seat(ctx, callerOf(ctx).viewer, v, t, ticket)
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
	t := store.Token{ID: viewerTokenID(s.docs.Snapshot(), store.StreamOfToken(c.tokenID), c.claims.Subject)}
	t.Issued, t.Expires = tokenTimes(0, s.tokenTTL)
	v, t, err := s.renew(ctx, t)
	if err != nil {
		return nil, err
	}
	out, err := s.describe(callerOf(ctx).viewer, t, v, false)
	if err != nil {
		return nil, err
	}
	return &described{out.Body.(Descriptor)}, nil
}
