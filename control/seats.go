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
	"github.com/moqmesh/moqmesh/control/selection"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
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
		Stream  string `json:"stream" maxLength:"200" doc:"st_…"`
		Subject string `json:"subject,omitempty" maxLength:"128" doc:"the account's id for the viewer, who gets one seat; default: random"`
		TTL     int64  `json:"ttl_s,omitempty" minimum:"10" maximum:"604800" doc:"lifetime of the token in seconds; its holder can renew it until ends_at"`
		EndsAt  int64  `json:"ends_at,omitempty" minimum:"1" maximum:"99999999999" doc:"the time that no renewal passes, in Unix seconds; default: there is none"`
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
	about(ctx, "streams", v.ID)
	life, err := requestedLifetime(in.Body.TTL, in.Body.EndsAt, s.tokenTTL)
	if err != nil {
		return nil, err
	}
	if in.Body.TTL != 0 && in.Body.EndsAt == 0 {
		s.warn(now(), "endless tokens of "+v.Scope, "", "viewers can renew a token beyond its ttl_s, without end", "scope", v.Scope, "cure", "send ends_at too")
	}
	addr, err := netip.ParseAddr(in.Body.Address)
	if err != nil && in.Body.Address != "" {
		return nil, problem(http.StatusBadRequest, "address is no IP address")
	}
	return s.seat(ctx, s.locator.locate(addr), v, in.Body.Subject, viewerTerms{life, in.Body.Rewind && !v.Rewind}, in.Body.Ticket)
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
	ticket := ""
	if in.Body != nil {
		ticket = in.Body.Ticket
	}
	out, err := s.seat(ctx, callerOf(ctx).viewer, v, access.NewID(store.AnonymousPrefix), viewerTerms{lifetime: newLifetime(s.tokenTTL, time.Time{})}, ticket)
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
	life := renewedLifetime(c.claims, s.tokenTTL)
	t := store.Token{Publisher: len(c.claims.Publish) > 0, Issued: life.issued, Expires: life.expires}
	if !t.Publisher {
		t.ID = viewerTokenID(s.docs.Snapshot(), store.StreamOfToken(c.tokenID), c.claims.Subject, viewerTerms{lifetime: life})
	}
	if !life.end.IsZero() && tokenid.SameMarks(t.ID, c.tokenID) { // whoever sold the ticket knows only its first id
		t.ID = c.tokenID
	}
	v, t, err := s.renew(ctx, t)
	if err != nil {
		return nil, err
	}
	if t.Publisher {
		return s.describePublisher(t, v)
	}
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
		Stream: v.ID, Broadcast: v.Namespace, Token: signed, TokenID: t.ID, ExpiresAt: t.Expires.Unix(), EndsAt: finalEnd(t.ID, true, t.Expires).Unix(),
		Relays: origins.In(v.Scope), RelayCertSHA256: s.pins.Of(origins.Relays...),
	}}, nil
}
