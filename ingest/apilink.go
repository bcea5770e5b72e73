package ingest

import (
	"context"
	"path"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/service/apilink"
	"github.com/moqmesh/moqmesh/internal/service/expiry"
	"github.com/moqmesh/moqmesh/internal/service/memberconf"
	"github.com/moqmesh/moqmesh/internal/service/selfcheck"
)

func (c Config) memberAPI() memberconf.API { return memberconf.API{URL: c.API, KeyFile: c.APIKeyFile} }

// join reports to the control API in g until ctx ends, if the ingest has a member.id.
func (s *Server) join(ctx context.Context, g *errgroup.Group, credentials func() []expiry.Credential) error {
	check := selfcheck.Check{Credentials: credentials}
	link, err := apilink.New(s.cfg.Member, apilink.Service{
		Kind: apitypes.IngestService, API: s.cfg.memberAPI(), Transport: s.api, Log: s.log,
		Ready: func() error { return s.ready(ctx) }, Describe: s.describe, Conditions: check.Report, Apply: s.apply,
		Observe: func() apilink.Observer { return &s.inputs },
	})
	if link == nil || err != nil {
		return err
	}
	g.Go(func() error { return s.pollInputs(ctx) })
	g.Go(func() error {
		leave := link.Start(ctx)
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

func (s *Server) apply(state apitypes.ServiceState) {
	s.room.setRules(state.Limits.Sending)
}

// reportBitrates adds what the encoders send. Relays cannot tell, since they pull only what somebody watches.
func (s *Server) reportBitrates(r *apitypes.ServiceReport) {
	r.Bitrates = make(map[string]int64)
	for _, e := range s.encoders(time.Now()) {
		name := path.Join(e.Root, e.Broadcast)
		r.Bitrates[name] = max(r.Bitrates[name], int64(e.Bitrate))
	}
}
