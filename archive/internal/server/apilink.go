package server

import (
	"cmp"
	"errors"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/conf"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/service/apilink"
	"github.com/moqmesh/moqmesh/internal/service/memberconf"
	"github.com/moqmesh/moqmesh/internal/share"
	"github.com/moqmesh/moqmesh/internal/usage"
	"github.com/moqmesh/moqmesh/internal/usage/usagerecord"
)

const (
	// askEvery is how often the control API is asked. Publishers keep more than that, so a stream that is told to be recorded
	// just before it begins loses nothing.
	askEvery = time.Second
	// startWait is how long a start waits for the rules and deletions of the time that the archive was down.
	startWait = 5 * time.Second
)

// asService describes the archive to its link with the control API.
func (s *Server) asService(cfg conf.Config) apilink.Service {
	ready := func() error {
		err := s.ready()
		if err == nil && s.store.Unwritable(time.Now()) { // which /ready ignores, since recordings can still be read
			return errors.New("it cannot write to its folder")
		}
		return err
	}
	return apilink.Service{
		Kind: apitypes.ArchiveService, API: memberconf.API(cfg.API), ScopeFile: cfg.Auth.ScopeFile, SessionLog: cfg.SessionLog.File,
		Ready: ready, Conditions: s.newHealthCheck().report, Sent: s.gate.Sent, Log: s.log,
		Period: askEvery, Apply: s.apply, Inventory: (&reporter{Server: s}).report, Failures: &s.counts.apiFailures,
		HasAccounts: func() bool { return s.rules.Load().hasAccounts() },
		Describe: func(r *apitypes.ServiceReport) {
			r.Archive, r.ScopeRev, r.RulesRev = s.store.ID(), s.gate.ScopeRev(), new(s.applied.Load())
			r.Shortages = s.shortages.Recent(time.Now())
		},
	}
}

func (s *Server) apply(state apitypes.ServiceState) {
	s.gate.SetExhausted(state.Limits.Exhausted)
	doc := state.Recording
	if doc == nil || doc.Owners == nil {
		return
	}
	if known := s.rules.Load(); known == nil || known.Rev != doc.Rev || known.Received.IsZero() {
		s.useRules(known.next(time.Now(), *doc))
	}
	s.applied.Store(doc.Owners.Rev)
}

// awaitAPI returns after the first exchange with the control API, or startWait.
func (s *Server) awaitAPI() {
	if s.api == nil {
		return
	}
	select {
	case <-s.api.Started():
	case <-time.After(startWait):
	}
}

func (s *Server) ready() error { return cmp.Or(s.link.Ready(), s.gate.Ready()) }

// meterRestream bills a restream to the stream that has the broadcast's name.
func (s *Server) meterRestream(broadcast string) (sent func(bytes int), end func()) {
	rule, _ := s.rules.Load().rule(broadcast)
	return s.gate.Transfer(usage.Client{
		Scope: share.Account(broadcast), TokenID: tokenid.New(rule.Owner.ID, "restream"), Kind: usagerecord.Restream, Transport: "rtmp",
	})
}
