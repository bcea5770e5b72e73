package server

import (
	"cmp"
	"errors"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/conf"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/service/member"
	"github.com/moqmesh/moqmesh/internal/service/member/memberconf"
	"github.com/moqmesh/moqmesh/internal/share"
	"github.com/moqmesh/moqmesh/internal/usage"
	"github.com/moqmesh/moqmesh/internal/usage/usagerecord"
)

// asMember describes the archive as a member of a fleet.
func (s *Server) asMember(cfg conf.Config) member.Service {
	var disk diskWatch
	ready := func() error { return cmp.Or(s.ready(), disk.check(time.Now(), s.store.Counters.WriteErrors.Load())) }
	return member.Service{
		Kind: apitypes.ArchiveService, API: memberconf.API(cfg.API), ScopeFile: cfg.Auth.ScopeFile, SessionLog: cfg.SessionLog.File,
		Ready: ready, Sent: s.gate.Sent, Log: s.log,
		Obey: func(orders apitypes.ServiceOrders) { s.gate.SetExhausted(orders.Exhausted) },
		Describe: func(r *apitypes.ServiceReport) {
			r.Archive, r.ScopeRev, r.RulesRev = s.store.ID(), s.gate.ScopeRev(), new(s.applied.Load())
			r.Shortages = s.shortages.Recent(time.Now())
		},
	}
}

func (s *Server) ready() error { return cmp.Or(s.link.Ready(), s.gate.Ready()) }

// writeErrorMemory is how long a failed write makes a member unready. One failure alone is over before the API raises an alert.
const writeErrorMemory = 6 * time.Second

// diskWatch tells the control API of a full or broken disk. /ready ignores that, since recordings can still be read.
type diskWatch struct {
	errors uint64
	failed time.Time
}

// check takes the number of failed writes so far.
func (w *diskWatch) check(now time.Time, writeErrors uint64) error {
	if writeErrors != w.errors {
		w.errors, w.failed = writeErrors, now
	}
	if now.Sub(w.failed) < writeErrorMemory {
		return errors.New("it cannot write to its folder")
	}
	return nil
}

// meterRestream bills a restream to the stream that has the broadcast's name.
func (s *Server) meterRestream(broadcast string) (sent func(bytes int), end func()) {
	rule, _ := s.rules.Load().rule(broadcast)
	return s.gate.Transfer(usage.Client{
		Scope: share.Account(broadcast), TokenID: tokenid.New(rule.Owner.ID, "restream"), Kind: usagerecord.Restream, Transport: "rtmp",
	})
}
