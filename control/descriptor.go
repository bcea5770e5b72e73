package control

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/access"
	"github.com/moqmesh/moqmesh/control/internal/agentdocs"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/control/internal/tracker"
	"github.com/moqmesh/moqmesh/control/selection"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/rights"
	"github.com/moqmesh/moqmesh/token"
)

// Descriptor is everything a player needs to watch a stream.
type Descriptor struct {
	Stream          string            `json:"stream"`
	Broadcast       string            `json:"broadcast" doc:"path of the broadcast below the relay's URL"`
	Token           string            `json:"token" doc:"JWT for the relay"`
	TokenID         string            `json:"token_id"`
	ExpiresAt       int64             `json:"expires_at" doc:"expiry of the token, in Unix seconds"`
	EndsAt          int64             `json:"ends_at,omitempty" doc:"the time that no renewal passes, in Unix seconds; absent = the viewer is anonymous"`
	Relays          []selection.Relay `json:"relays" nullable:"false" doc:"relays to watch from, in the order to try them"`
	Ahead           int               `json:"ahead,omitempty" doc:"number of relays to connect to at once; the others are for when these fail; absent = all"`
	RelayCertSHA256 string            `json:"relay_cert_sha256,omitempty" doc:"SHA-256 fingerprints of certificates to trust, in hex, separated by commas"`
	Degraded        bool              `json:"degraded,omitempty" doc:"no relay is known to work"`
	Thumbnail       string            `json:"thumbnail,omitempty" doc:"URL of a recent JPEG of the stream while it is live, for a poster; absent = the stream gets no HLS, or the fleet lacks an HLS server or a transcoder"`
	Watch           string            `json:"watch,omitempty" doc:"link to the watch page with this token; only from POST /v1/tokens/viewer, and if public_url is set"`
	Reports         string            `json:"reports,omitempty" doc:"URL to which a player posts CMCD version 2, with the token; only its path if the API has no public_url"`

	Steering *selection.Steering `json:"steering,omitempty" doc:"prefer earlier relays that are nearly as fast; absent = take the first that answers"`
}

// Waiting is the response while all seats are taken.
type Waiting struct {
	Waiting  bool   `json:"waiting"`
	Position int    `json:"position" doc:"position in the waiting room, from 1"`
	RetryMs  int64  `json:"retry_ms" doc:"when to ask again"`
	Ticket   string `json:"ticket" doc:"keeps the place; send it when asking again"`
}

// waitingRetry returns when a waiting viewer is to ask again: later for those far behind, but well within
// store.Patience.
func waitingRetry(position int) time.Duration {
	return min(2*time.Second+time.Duration(position-1)*10*time.Millisecond, store.Patience/3)
}

// seated is a Descriptor, or a Waiting with status 202.
type seated struct {
	Status int
	Body   any
}

func (s *seated) provisional() bool { return s.Status == http.StatusAccepted }

// UnmarshalJSON reads an answer that was kept for retries, which is always a Descriptor.
func (s *seated) UnmarshalJSON(doc []byte) error {
	var kept described
	err := json.Unmarshal(doc, &kept)
	s.Status, s.Body = http.StatusOK, kept.Body
	return err
}

// viewerTerms are what a viewer's token gets beyond the settings of its stream.
type viewerTerms struct {
	rights.Lifetime
	rewind bool   // it may rewind, although the stream's other viewers may not
	show   string // that it is granted by name, see [tokenid.WithShow]
}

// viewerTokenID returns a new id for a token of a seat.
func viewerTokenID(known *agentdocs.Snapshot, scope, stream, subject string, terms viewerTerms) string {
	random := tokenid.WithShow(tokenid.WithEnd(access.NewID(""), terms.End), terms.show)
	if terms.rewind {
		random = tokenid.WithRewind(random)
	}
	if known.StreamsWithoutHLS()[stream] {
		random = tokenid.WithoutHLS(random)
	}
	id := tokenid.New(stream, random)
	if known.OneViewer(scope, stream) {
		return tokenid.ForOneViewer(id, stream, subject)
	}
	return id
}

// signer signs the tokens of viewers and publishers.
type signer struct {
	docs      *agentdocs.Cache
	enforcers *agentdocs.Enforcers
}

// beforeSaving fails if no token of a stream can be signed soon. A call with an Idempotency-Key signs its token before it
// saves that, so it waits here for the stream to open. The caller continues with the returned context.
func (s signer) beforeSaving(ctx context.Context, v store.Stream) (context.Context, context.CancelFunc, error) {
	open, err := s.checkOpening(v)
	if err != nil || attemptOf(ctx) == nil || open && time.Now().After(v.Opens) {
		return ctx, func() {}, err
	}
	err = s.awaitOpening(v)
	ctx, cancel := moreStoreTime(ctx)
	return ctx, cancel, err
}

// sign returns the JWT of t for a stream, once that is open.
func (s signer) sign(t store.Token, v store.Stream) (string, error) {
	if replay.Within(v.Namespace) {
		return "", errReservedName
	}
	if err := s.awaitOpening(v); err != nil {
		return "", err
	}
	snapshot := s.docs.Snapshot()
	if snapshot == nil {
		return "", errNotReady
	}
	below, err := token.Below(v.Namespace)
	if err != nil {
		return "", err
	}
	claims := token.Claims{Scope: token.Scope{Root: v.Scope}, Expires: t.Expires, IssuedAt: t.Issued, ID: t.ID, Subject: t.Subject}
	if t.Publisher {
		claims.Publish = token.Patterns{below}
	} else {
		claims.Subscribe = token.Patterns{below}
		if tokenid.Anonymous(t.Subject) { // see rights.SpanStart
			claims.NotBefore = rights.Opening(v.PublicSince)
		} else if t.Since.Unix() < t.Issued.Unix() {
			claims.NotBefore = t.Since
		}
		rewinds := v.Rewind && (!v.Restricted || !tokenid.Anonymous(t.Subject)) // see rights.WithPublicRecordings
		rewinds = rewinds || tokenid.Show(t.ID) != ""
		if recordings, err := rights.Rewind(below); rewinds && err == nil { // else the name is too deep to have any
			claims.Subscribe = append(claims.Subscribe, recordings)
		}
	}
	return snapshot.Signer(t.Issued).Sign(claims)
}

// describe returns the descriptor for a viewer who has a seat.
func (s viewerAPI) describe(at selection.Viewer, t store.Token, v store.Stream, fresh bool) (*seated, error) {
	signed, err := s.signer.sign(t, v)
	if err != nil {
		return nil, err
	}
	offer := s.tracker.Offer(at, tracker.Viewing{Stream: v.ID, Path: v.Scope + "/" + v.Namespace, Region: v.Region, Token: t.ID}, fresh)
	watch := ""
	if fresh && !t.Anonymous {
		watch = s.addresses.watchPage(v.ID, signed)
	}
	return &seated{Status: http.StatusOK, Body: Descriptor{
		Stream: v.ID, Broadcast: v.Namespace, Token: signed, TokenID: t.ID, ExpiresAt: t.Expires.Unix(), EndsAt: unixOrZero(tokenid.End(t.ID)),
		Relays: offer.In(v.Scope), Ahead: offer.Ahead, RelayCertSHA256: s.pins.Of(offer.Relays...), Degraded: offer.Degraded, Steering: offer.Steering,
		Thumbnail: s.addresses.poster(v, t.ID, signed), Watch: watch, Reports: s.addresses.reports(v.ID, signed),
	}}, nil
}

// seat gives a viewer a seat, or a place in the waiting room.
func (s viewerAPI) seat(ctx context.Context, at selection.Viewer, v store.Stream, subject string, terms viewerTerms, ticket string) (*seated, error) {
	t := store.Token{Subject: subject, Anonymous: callerOf(ctx).anonymous(), Issued: terms.Issued, Expires: terms.Expires}
	if !t.Anonymous {
		t.Issuer, t.Since, t.Shows = callerOf(ctx).keyID, t.Issued.Truncate(time.Second), terms.show
	}
	if terms.rewind {
		t.Shows = cmp.Or(t.Shows, store.LiveShows)
	}
	known := s.docs.Snapshot()
	if known == nil {
		return nil, errNotReady
	}
	if known.IsSuspended(v.Scope) {
		return nil, errSuspended
	}
	ctx, cancel, err := s.signer.beforeSaving(ctx, v)
	defer cancel()
	if err != nil {
		return nil, err
	}
	settle, err := s.limits.ReserveViewer(ctx, v, t.Subject)
	if err != nil {
		return nil, err
	}
	if t.Subject == "" {
		t.Subject = access.NewID("vw_")
	}
	if ticket == "" {
		ticket = newTicket(ctx)
	}
	t.ID, t.Scope, t.Stream = viewerTokenID(known, v.Scope, v.ID, t.Subject, terms), v.Scope, v.ID
	var out *seated
	describe := func(place store.Place) (err error) {
		t, v := t, v
		t.Expires, v.Rewind = place.Expires, v.Rewind || terms.rewind
		out, err = s.describe(at, t, v, true)
		if err != nil {
			return err
		}
		return promise(ctx, out)
	}
	if attemptOf(ctx) != nil {
		ctx = store.OnSeated(ctx, describe)
	}
	place, err := s.limits.Seat(ctx, v, t, ticket)
	settle(err == nil && place.Seated)
	if err != nil {
		return nil, err
	}
	if !place.Seated {
		return &seated{Status: http.StatusAccepted, Body: Waiting{true, place.Position, waitingRetry(place.Position).Milliseconds(), ticket}}, nil
	}
	if out == nil {
		err = describe(place)
	}
	return out, err
}

// newTicket returns a ticket for the waiting room. A retry gets the same, and so keeps the place.
func newTicket(ctx context.Context) string {
	if a := attemptOf(ctx); a != nil {
		return "tk_" + a.receipt.ID[:32]
	}
	return access.NewID("tk_")
}
