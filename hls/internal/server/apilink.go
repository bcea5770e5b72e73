package server

import (
	"cmp"
	"context"
	"errors"
	"hash/maphash"
	"net/http"
	"net/netip"
	"time"

	"github.com/moqmesh/moqmesh/hls/internal/audience"
	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/evidence"
	"github.com/moqmesh/moqmesh/internal/forwarded"
	"github.com/moqmesh/moqmesh/internal/observe"
	"github.com/moqmesh/moqmesh/internal/rights"
	"github.com/moqmesh/moqmesh/internal/service/apilink"
	"github.com/moqmesh/moqmesh/internal/service/expiry"
	"github.com/moqmesh/moqmesh/internal/service/httpgate"
	"github.com/moqmesh/moqmesh/internal/service/selfcheck"
	"github.com/moqmesh/moqmesh/internal/share"
	"github.com/moqmesh/moqmesh/relay/auth"
)

// asService describes the service to its link with the control API.
func (s *Service) asService(credentials func() []expiry.Credential) apilink.Service {
	check := selfcheck.Check{Credentials: credentials, Folder: selfcheck.FolderOf(s.cfg.SessionLog.File, s.cfg.Auth.ScopeFile), Holds: "session log"}
	return apilink.Service{
		Kind: apitypes.HLSService, API: s.cfg.API, ScopeFile: s.cfg.Auth.ScopeFile, SessionLog: s.cfg.SessionLog.File,
		Ready: s.readiness, Describe: s.describe, Conditions: check.Report, Apply: s.apply, Sent: s.gate.Sent, Log: s.host.Log,
		Observe: func() apilink.Observer { return observe.WatchBroadcasts(s.host.Origin, evidence.HLS) },
	}
}

// readiness returns why the service cannot serve, or nil.
func (s *Service) readiness() error { return cmp.Or(s.host.Ready(), s.gate.Ready()) }

func (s *Service) describe(r *apitypes.ServiceReport) {
	r.ScopeRev = s.gate.ScopeRev()
	r.Shortages = s.shortages.Recent(time.Now())
	s.audience.Describe(time.Now(), r)
}

func (s *Service) apply(state apitypes.ServiceState) {
	s.gate.SetExhausted(state.Limits.Exhausted)
	s.several.Store(state.SeveralHLS)
	if state.Public != nil {
		rules := *state.Public
		rules.Full = state.Limits.Full
		s.audience.Follow(time.Now(), rules)
	}
}

// publicHolder stands in the session log for all viewers of a stream who have no token.
const publicHolder = rights.NoToken

// authorizeLive decides about a request for a live broadcast. A public stream of the control API needs no token.
func (s *Service) authorizeLive(ctx context.Context, q *message.Request) (auth.Grant, error) {
	if now := time.Now(); q.Token == "" && s.gate.Ready() == nil {
		if stream, since := s.audience.Public(now, q.Broadcast); stream != "" {
			grant := auth.Grant{
				Root: q.Broadcast, Scope: share.Account(q.Broadcast), Public: true, Issued: now, From: since,
				TokenID: tokenid.New(stream, publicHolder), Holder: publicHolder,
			}
			if s.gate.Holds(now, grant) { // the account is not suspended
				return grant, nil
			}
		}
	}
	return s.gate.Watch(ctx, q.Token, q.Broadcast)
}

// countViewer notes a request for a stream of the control API. It refuses viewers without a token whose account is at a limit.
func (s *Service) countViewer(r *http.Request, grant auth.Grant) error {
	if !s.cfg.Member.Enabled() || grant.Scope == "" || tokenid.IsClip(grant.TokenID) {
		return nil
	}
	v := audience.Viewer{Scope: grant.Scope, Stream: tokenid.Stream(grant.TokenID), Token: grant.TokenID}
	if grant.Public {
		v.Token, v.Client = "", clientOf(r)
	}
	err := s.audience.Admit(time.Now(), v)
	if errors.Is(err, audience.ErrFull) {
		return &auth.Refusal{Status: http.StatusForbidden, Code: httpgate.CodeAccountLimit, Err: err}
	}
	if err != nil {
		s.host.Warn("audience", "viewer not counted", "scope", v.Scope, "err", err, "cure", "add a server")
	}
	return nil
}

var clientSeed = maphash.MakeSeed()

// clientOf tells viewers without a token apart, without keeping their addresses.
func clientOf(r *http.Request) uint64 {
	type client struct {
		address netip.Addr
		agent   string
	}
	return maphash.Comparable(clientSeed, client{forwarded.Peer(r.RemoteAddr), r.UserAgent()})
}
