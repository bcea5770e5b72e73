package server

import (
	"cmp"
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/service/httpgate"
	"github.com/moqmesh/moqmesh/internal/source"
	"github.com/moqmesh/moqmesh/relay/auth"
)

const (
	// secretHeader has the secret of a CDN that verifies tokens itself.
	secretHeader = "Moqmesh-Cdn-Secret"
	minSecret    = 16
)

// secrets are the hashes of those that CDNs may present.
type secrets [][sha256.Size]byte

// openSecrets reads a file of secrets; "" = none.
func openSecrets(ctx context.Context, name string, log *slog.Logger) (*source.Source[secrets], error) {
	if name == "" {
		return nil, nil
	}
	file, err := source.New(source.Config[secrets]{Locations: []string{name}, Parse: source.One(parseSecrets), MaxBytes: 64 << 10, Log: log})
	if err != nil {
		return nil, err
	}
	return file, file.Load(ctx)
}

func parseSecrets(content []byte) (all secrets, err error) {
	for _, secret := range strings.Fields(string(content)) {
		if len(secret) < minSecret {
			return nil, fmt.Errorf("want secrets of at least %d characters, one a line", minSecret)
		}
		all = append(all, sha256.Sum256([]byte(secret)))
	}
	if all == nil {
		return nil, errors.New("it has no secret: want the output of 'openssl rand -hex 32'")
	}
	return all, nil
}

func (all secrets) has(secret string) (found bool) {
	sum := sha256.Sum256([]byte(secret))
	for _, s := range all {
		found = subtle.ConstantTimeCompare(s[:], sum[:]) == 1 || found
	}
	return found
}

// authorize decides about a request, by the secret of a CDN if it has one. In a public grant, any cache may keep the answer.
func (s *Service) authorize(r *http.Request, q *message.Request) (auth.Grant, error) {
	secret := r.Header[secretHeader]
	if len(secret) == 0 {
		return s.authorizeViewer(r, q)
	}
	if s.secrets == nil || !s.secrets.Get().has(secret[0]) {
		return auth.Grant{}, &auth.Refusal{Status: http.StatusForbidden, Code: "cdn-secret", Err: errors.New("the secret is not in cdn.secret_file")}
	}
	q.FromCDN = true
	_, q.Since = s.audience.Public(time.Now(), q.Broadcast)
	return auth.Grant{Root: q.Broadcast, Holder: "cdn", Public: true}, nil
}

func (s *Service) authorizeViewer(r *http.Request, q *message.Request) (grant auth.Grant, err error) {
	if q.Token == "" && r.Header["Authorization"] != nil { // not ?jwt=, which players drop from the URIs in a playlist
		q.Token = httpgate.Token(r)
	}
	switch {
	case q.Timeline: // it lists other runs as well
		grant, err = s.authorizeTimeline(r.Context(), q)
	case q.Recorded:
		grant, err = s.gate.Rewind(r.Context(), q.Token, q.Broadcast, q.Run)
	default:
		grant, err = s.authorizeLive(r.Context(), q)
	}
	if err != nil && q.Kind == message.ThumbnailFile {
		if only, ok := s.gate.ThumbnailOnly(r.Context(), q.Token, q.Broadcast); ok {
			grant, err = only, nil
		}
	}
	if err != nil && q.NamesRecording() {
		// A playlist cannot be held to a range. What the URL names is checked against the timeline once it is open.
		if t, refusal := s.gate.Timeline(r.Context(), q.Token, q.Broadcast); t.Whole() {
			grant, q.Within, err = t.Grant, t.ID, refusal
		}
	}
	if err == nil {
		err = s.checkOffered(grant)
	}
	if err == nil && q.Kind == message.ThumbnailFile {
		err = s.checkTraffic(grant)
	} else if err == nil {
		err = s.countViewer(r, grant)
	}
	q.Since = grant.Credential().LiveSince()
	if grant.Scope != "" { // tokens that name no stream count as one stream of their account
		q.Stream = cmp.Or(tokenid.Stream(grant.TokenID), grant.Scope)
	}
	return grant, err
}

// mayWatch is the [live.Access] of a request. A CDN that has the secret counts as a viewer without a token, since it
// checks only the name in the URL.
func (s *Service) mayWatch(ctx context.Context, q message.Request, other string) (ok, private bool) {
	if _, err := s.authorizeLive(ctx, &message.Request{Broadcast: other}); err == nil {
		return true, false
	}
	_, err := s.authorizeLive(ctx, &message.Request{Broadcast: other, Token: q.Token})
	return err == nil && !q.FromCDN, true
}

// authorizeTimeline decides about a request for the playlists of a timeline.
func (s *Service) authorizeTimeline(ctx context.Context, q *message.Request) (auth.Grant, error) {
	all, refusal := s.gate.Rewind(ctx, q.Token, q.Broadcast, "")
	if refusal == nil {
		return all, nil
	}
	some, ok := s.gate.SomeRuns(ctx, q.Token, q.Broadcast)
	switch {
	case !ok:
		return all, refusal
	case tokenid.Anonymous(some.Holder): // a timeline may have private runs beside public ones
		if q.NamesRecording() || !s.narrowToPublicRun(some, q) {
			return all, refusal
		}
	case q.Run == "": // a ticket reaches whole shows, but which one this is shows only once it is open
		q.Span = &ticketSpan{s.gate, some, q.Broadcast}
		if !s.gate.Reaches(some, replay.Prefix(q.Broadcast)) {
			return all, refusal
		}
		return some, nil
	}
	return s.gate.Rewind(ctx, q.Token, q.Broadcast, q.Run)
}

// ticketSpan is the runs of a broadcast that a ticket reaches.
type ticketSpan struct {
	gate      *httpgate.Gate
	grant     auth.Grant
	broadcast string
}

// Hides reports whether a run is not among them.
func (t *ticketSpan) Hides(run string) bool { return t.gate.Hides(t.grant, t.broadcast, run) }

// narrowToPublicRun turns the request of an anonymous viewer for the newest timeline into one for the newest public run. It reports
// whether there is one.
func (s *Service) narrowToPublicRun(grant auth.Grant, q *message.Request) bool {
	for run := range s.host.AnnouncedRuns(q.Broadcast) {
		if !s.gate.Hides(grant, q.Broadcast, run) {
			q.Run, q.Timeline, q.Narrowed = run, false, true
			return true
		}
	}
	return false
}

// checkOffered refuses the viewers of a stream that gets no HLS. The link to a clip is its owner's own choice.
func (s *Service) checkOffered(grant auth.Grant) error {
	if grant.Scope == "" || tokenid.IsClip(grant.TokenID) || !s.audience.Refuses(grant.TokenID, grant.Issued) {
		return nil
	}
	return &auth.Refusal{Status: http.StatusForbidden, Code: "no-hls", Err: errors.New("the hls_access of the stream does not allow HLS")}
}

// reauthorize decides again about a request that has waited since began.
func (s *Service) reauthorize(r *http.Request, q message.Request, grant auth.Grant, began time.Time) error {
	now := time.Now()
	if now.Sub(began) < time.Millisecond && s.gate.Holds(now, grant) {
		return nil
	}
	_, err := s.authorize(r, &q)
	return err
}
