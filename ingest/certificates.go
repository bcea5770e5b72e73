package ingest

import (
	"context"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/certs/acme"
)

// Where an ACME authority connects to check a name.
var challengeTLS, challengeHTTP = ":443", ":80"

// certificates loads those of WHIP and RTMPS, and keeps them current in g; nil = none are configured.
func (s *Server) certificates(ctx context.Context, g *errgroup.Group) (*certs.Store, error) {
	if len(s.cfg.TLS.Cert)+len(s.cfg.TLS.ACME) == 0 {
		return nil, nil
	}
	c := certs.Config{Certs: s.cfg.TLS.Cert, Keys: s.cfg.TLS.Key, Web: true, Log: s.log}
	if names := s.cfg.TLS.ACME; len(names) > 0 {
		own := acme.New(acme.Config{Authority: s.cfg.ACME, Names: names, ListenTLS: challengeTLS, ListenHTTP: challengeHTTP, Forwarded: true, Log: s.log})
		if err := own.Load(); err != nil {
			return nil, err
		}
		c.Managed = own
		g.Go(func() error {
			_ = own.Run(ctx) // until ctx ends
			return nil
		})
	}
	store, err := certs.New(c)
	if err != nil {
		return nil, err
	}
	if err := store.Load(ctx); err != nil {
		return nil, err
	}
	g.Go(func() error {
		_ = store.Run(ctx) // until ctx ends
		return nil
	})
	return store, nil
}
