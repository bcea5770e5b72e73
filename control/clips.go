package control

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/access"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/token"
)

// clipLife is how long the addresses of a clip work by default.
const clipLife = time.Hour

type clipRequest struct {
	ID   string    `path:"id" maxLength:"200" doc:"rc_…"`
	Body *clipBody // the whole body is optional
}

type clipBody struct {
	From string `json:"from,omitempty" maxLength:"64" doc:"from the start of the recording (90, 1m30s), from its end (-5m), or a time (RFC 3339); default: its start"`
	To   string `json:"to,omitempty" maxLength:"64" doc:"in the same forms; default: its end"`
	TTL  int64  `json:"ttl_s,omitempty" minimum:"60" maximum:"86400" doc:"lifetime of the addresses in seconds; default: an hour"`
}

type oneClip struct{ Body apitypes.Clip }

func (s recordingAPI) clip(ctx context.Context, in *clipRequest) (*oneClip, error) {
	scope, err := s.ownScope(ctx, "rc_", in.ID)
	if err != nil {
		return nil, err
	}
	r, archives, err := s.store.Inventory().Locate(ctx, in.ID)
	if err != nil {
		return nil, err
	}
	about(ctx, "recordings", in.ID)
	asked, directory := cmp.Or(in.Body, new(clipBody)), s.addresses.directory()
	jwt, expires, err := s.signClip(scope, r, asked.TTL)
	if err != nil {
		return nil, err
	}
	if callerOf(ctx).scope != "" {
		if err := s.limits.CheckTraffic(ctx, scope); err != nil {
			return nil, err
		}
	}
	address := directory.Clip(archives, r.Broadcast)
	if address == "" {
		return nil, problem(http.StatusServiceUnavailable, "the archive of this recording has no public address: the operator has to set its member.id and member.urls")
	}
	query := url.Values{"run": {r.Run}, "jwt": {jwt}}
	for name, value := range map[string]string{"from": asked.From, "to": asked.To} {
		if value != "" {
			query.Set(name, value)
		}
	}
	address += "?" + query.Encode()
	return &oneClip{apitypes.Clip{
		URL: address, Download: address + "&download=1", HLS: directory.HLS(replay.Prefix(r.Broadcast)+"/"+r.Run, jwt), ExpiresAt: expires.Unix(),
	}}, nil
}

// signClip returns a token that reads one recording and nothing else. It is not stored: it has no seat, and cannot be renewed.
func (s recordingAPI) signClip(scope string, r apitypes.ListedRecording, ttl int64) (jwt string, expires time.Time, err error) {
	known := s.docs.Snapshot()
	if known == nil {
		return "", expires, errNotReady
	}
	if _, deleted := known.Deleted[scope]; deleted || known.IsSuspended(scope) {
		return "", expires, problem(http.StatusForbidden, "the account is suspended or deleted")
	}
	path := strings.TrimPrefix(replay.Path(r.Broadcast, r.Run), scope+"/")
	pattern, err := token.ParsePattern(path)
	if err != nil || strings.Contains(path, "*") {
		return "", expires, problem(http.StatusConflict, "no token can name this recording alone: its name has a * or is too long")
	}
	claims := token.Claims{
		Scope: token.Scope{Root: scope, Subscribe: token.Patterns{pattern}},
		ID:    tokenid.New(r.Stream, tokenid.ForClip(access.NewID(""))), Subject: "clip",
	}
	life, err := requestedLifetime(ttl, 0, clipLife)
	if err != nil {
		return "", expires, err
	}
	claims.IssuedAt, claims.Expires = life.issued, life.expires
	jwt, err = known.Signer(claims.IssuedAt).Sign(claims)
	return jwt, claims.Expires, err
}
