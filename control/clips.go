package control

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/access"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/replay/position"
	"github.com/moqmesh/moqmesh/internal/rights"
	"github.com/moqmesh/moqmesh/token"
)

// clipLife is how long the addresses of a clip work by default.
const clipLife = time.Hour

// clipSubject is the holder of a clip's token, in usage and in lists.
const clipSubject = "clip"

type clipRequest struct {
	ID   string    `path:"id" maxLength:"200" doc:"rc_…"`
	Body *clipBody // the whole body is optional
}

type clipBody struct {
	From   string `json:"from,omitempty" maxLength:"64" doc:"from the start of the recording (90, 1m30s), from its end (-5m), or a time (RFC 3339); default: its start"`
	To     string `json:"to,omitempty" maxLength:"64" doc:"in the same forms; default: its end, or now if it is live"`
	OffAir bool   `json:"off_air,omitempty" doc:"for a recording: with what its publisher sent as a standby, which was never on the air"`
	Follow bool   `json:"follow,omitempty" doc:"without to, the clip grows with a live show, until access to the stream narrows"`
	TTL    int64  `json:"ttl_s,omitempty" minimum:"60" maximum:"86400" doc:"lifetime of the addresses in seconds; default: an hour"`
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
	source := clipSource{id: in.ID, scope: scope, stream: r.Stream, broadcast: r.Broadcast, run: r.Run, archives: archives, growing: r.Live, end: atDate(now())}
	source.length, source.last = now().Sub(r.First), r.Last
	return s.issueClip(ctx, source, in.Body)
}

// clipSource is what a clip is cut from: a run or a timeline.
type clipSource struct {
	id                       string // at the API
	scope, stream, broadcast string
	timeline                 string // the archive's id of it; "" = the source is the run
	run                      string
	archives                 []string
	growing                  bool
	length                   time.Duration     // of a timeline, or of a run that is growing
	last                     time.Time         // when its last frame arrived
	end                      position.Position // of a source that is growing: a date, or an offset from its start
}

// checkStart refuses a clip that would begin after the end of a finished source. Only its archive knows the length of a run.
func (c clipSource) checkStart(from position.Position) error {
	var end string
	switch {
	case c.growing || from.FromEnd:
		return nil
	case !from.Date.IsZero() && from.Date.After(c.last):
		end = c.last.UTC().Format(time.RFC3339)
	case c.timeline != "" && from.Offset > 0 && from.Offset >= c.length:
		end = c.length.String()
	default:
		return nil
	}
	return problem(http.StatusBadRequest, "from lies beyond the end of the recording: want a position before "+end)
}

func atDate(date time.Time) position.Position { return position.Position{Set: true, Date: date} }

// countBack returns the position that lies some time before an end, and its text.
func countBack(end position.Position, distance time.Duration) (p position.Position, text string) {
	if end.Date.IsZero() {
		p = position.Position{Set: true, Offset: max(end.Offset-distance, 0)}
		return p, p.Offset.String()
	}
	p = atDate(end.Date.Add(-min(distance, end.Date.Sub(time.Unix(0, 0)))))
	return p, p.Date.Format(time.RFC3339Nano)
}

// path returns what a token has to grant for a range of the source.
func (c clipSource) path(span position.Range) string {
	switch {
	case c.timeline != "":
		return replay.Prefix(c.broadcast) + "/" + span.TimelineSegment(c.timeline)
	case span != (position.Range{}):
		return replay.Prefix(c.broadcast) + "/" + span.Segment(c.run)
	}
	return replay.Path(c.broadcast, c.run)
}

// issueClip returns the addresses of a clip, and saves their token. body may be nil.
func (s recordingAPI) issueClip(ctx context.Context, source clipSource, body *clipBody) (*oneClip, error) {
	asked, directory := cmp.Or(body, new(clipBody)), s.addresses.directory()
	if asked.OffAir && source.timeline != "" {
		return nil, problem(http.StatusBadRequest, "off_air: a timeline has only what was on the air; ask for a clip of one of its recordings")
	}
	span, err := asked.span(source.end, source.growing)
	if err == nil {
		err = source.checkStart(span.From)
	}
	if err != nil {
		return nil, err
	}
	life := rights.NewLifetime(now(), cmp.Or(time.Duration(asked.TTL)*time.Second, clipLife), time.Time{})
	t := store.Token{Scope: source.scope, Stream: source.stream, Issued: life.Issued, Expires: life.Expires}
	deleted := s.docs.Snapshot().IsDeleted(source.scope)
	t.ID, t.Issuer = clipTokenID(source.stream, callerOf(ctx), asked.OffAir, deleted), callerOf(ctx).keyID
	if source.growing && (!span.To.Set || span.To.Date.After(t.Issued) || span.To.Offset > source.length) {
		t.Shows = store.Follows
	} else if !span.To.Set || span.To.FromEnd || span.From.FromEnd {
		t.Shows = store.UntilReturn(source.id)
	}
	jwt, err := s.signClip(t, source.path(span))
	if err != nil {
		return nil, err
	}
	if callerOf(ctx).scope != "" {
		if err := s.limits.CheckTraffic(ctx, source.scope); err != nil {
			return nil, err
		}
	}
	address := directory.Clip(source.archives, source.broadcast)
	if address == "" {
		return nil, problem(http.StatusServiceUnavailable, "the archive of this recording has no public address: the operator has to set its member.id and member.urls").as(codeNotConfigured)
	}
	query, playlist := url.Values{"run": {source.run}, "jwt": {jwt}}, source.run
	if source.timeline != "" {
		query, playlist = url.Values{"timeline": {source.timeline}, "jwt": {jwt}}, "~"+source.timeline
	}
	for name, value := range map[string]string{"from": asked.From, "to": asked.To} {
		if value != "" {
			query.Set(name, value)
		}
	}
	if asked.OffAir {
		query.Set("off_air", "1")
	}
	address += "?" + query.Encode()
	out := apitypes.Clip{URL: address, Download: address + "&download=1", Files: address + "&list=1", TokenID: t.ID, ExpiresAt: t.Expires.Unix()}
	// A playlist cannot be held to a range, has only what was on the air, and needs a replay, which no deleted account has.
	if span == (position.Range{}) && !asked.OffAir && !deleted {
		out.HLS = directory.HLS(replay.Prefix(source.broadcast)+"/"+playlist, jwt)
	}
	if err := promise(ctx, &oneClip{out}); err != nil {
		return nil, err
	}
	if err := s.limits.AddClip(ctx, t); err != nil {
		return nil, err
	}
	return &oneClip{out}, nil
}

// span returns the range that a request names. The end of a live recording moves, so positions that count from it are rewritten
// as fixed ones: the link would otherwise show ever newer parts.
func (b *clipBody) span(end position.Position, live bool) (r position.Range, err error) {
	read := func(name string, written *string) (position.Position, error) {
		p, err := position.Parse(*written)
		if err != nil {
			return p, problem(http.StatusBadRequest, name+": "+err.Error())
		}
		if p.FromEnd && live {
			p, *written = countBack(end, p.Offset)
		}
		return p, nil
	}
	if live && b.To == "" && !b.Follow {
		b.To = "-0"
	}
	r.From, err = read("from", &b.From)
	if err != nil {
		return r, err
	}
	r.To, err = read("to", &b.To)
	if err == nil && r.Reversed() {
		err = problem(http.StatusBadRequest, "from is not before to")
	}
	return r, err
}

// clipTokenID returns a new id for the token of a clip. stream is "" for a recording that belongs to its account.
func clipTokenID(stream string, by caller, offAir, accountDeleted bool) string {
	random := access.NewID("")
	if offAir {
		random = tokenid.WithOffAir(random)
	}
	if by.scope == "" && accountDeleted {
		random = tokenid.ForKept(random)
	}
	if by.scope == "" {
		random = tokenid.ForOperator(random)
	}
	return tokenid.New(stream, tokenid.ForClip(random))
}

// signClip returns the JWT of t, which reads one path and nothing else. It has no seat, and cannot be renewed.
func (s recordingAPI) signClip(t store.Token, path string) (string, error) {
	known := s.docs.Snapshot()
	if known == nil {
		return "", errNotReady
	}
	if known.IsDeleted(t.Scope) && !tokenid.IsKept(t.ID) || known.IsSuspended(t.Scope) {
		return "", problem(http.StatusForbidden, "the account is suspended or deleted").as(codeSuspended)
	}
	pattern, err := token.ParsePattern(strings.TrimPrefix(path, t.Scope+"/"))
	if err != nil || strings.Contains(path, "*") {
		return "", problem(http.StatusConflict, "no token can name this recording alone: its name has a * or is too long")
	}
	return known.Signer(t.Issued).Sign(token.Claims{
		Scope: token.Scope{Root: t.Scope, Subscribe: token.Patterns{pattern}}, ID: t.ID, Subject: clipSubject, IssuedAt: t.Issued, Expires: t.Expires,
	})
}
