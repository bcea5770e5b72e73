package ingest

import (
	"context"
	"path"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/service/member"
	"github.com/moqmesh/moqmesh/internal/service/member/memberconf"
)

func (c Config) memberAPI() memberconf.API { return memberconf.API{URL: c.API, KeyFile: c.APIKeyFile} }

// join reports to the control API in g until ctx ends, if the ingest is a member of a fleet.
func (s *Server) join(ctx context.Context, g *errgroup.Group) error {
	m, err := member.New(ctx, s.cfg.Member, member.Service{
		Kind: apitypes.IngestService, API: s.cfg.memberAPI(), Transport: s.api, Log: s.log,
		Ready: func() error { return s.ready(ctx) }, Describe: s.describe, Obey: s.obey,
	})
	if m == nil || err != nil {
		return err
	}
	g.Go(func() error {
		leave := m.Start(ctx)
		<-ctx.Done()
		leave()
		return nil
	})
	return nil
}

func (s *Server) describe(r *apitypes.ServiceReport) {
	r.Shortages = s.room.shortages.Recent(time.Now())
	s.reportBitrates(r)
}

func (s *Server) obey(orders apitypes.ServiceOrders) {
	if orders.Sending != nil {
		s.room.setRules(orders.Sending.Accounts)
	}
}

// reportBitrates adds what the encoders send. Relays cannot tell, since they pull only what somebody watches.
func (s *Server) reportBitrates(r *apitypes.ServiceReport) {
	r.Bitrates = make(map[string]int64)
	for _, e := range s.encoders(time.Now()) {
		name := path.Join(e.Root, e.Broadcast)
		r.Bitrates[name] = max(r.Bitrates[name], int64(e.Bitrate))
	}
}
