package ingest

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/service/expiry"
	"github.com/moqmesh/moqmesh/internal/service/httpserve"
)

// listen opens the listeners, and serves them in g.
func (s *Server) listen(ctx context.Context, g *errgroup.Group) error {
	certificates, err := s.cfg.serverTLS().Open(ctx, s.log)
	if err != nil {
		return err
	}
	store := certificates.Store
	g.Go(func() error { return s.keepRoom(ctx) })
	if err := s.listenTCP(ctx, g, "rtmp", s.cfg.RTMP, s.serveRTMP); err != nil {
		return fmt.Errorf("RTMP: %w", err)
	}
	if s.cfg.RTMPS != "" && store == nil {
		return errors.New("RTMPS needs tls.cert or tls.acme")
	}
	if err := s.listenTCP(ctx, g, "rtmps", s.cfg.RTMPS, func(ctx context.Context, l net.Listener) error {
		return s.serveRTMP(ctx, tls.NewListener(gaugedListener{l}, store.TLS()))
	}); err != nil {
		return fmt.Errorf("RTMPS: %w", err)
	}
	if s.cfg.SRT != "" {
		l, err := listenSRT(s.cfg.SRT)
		if err != nil {
			return fmt.Errorf("SRT: %w", err)
		}
		s.log.Info("listening", "kind", "srt", "addr", l.Addr().String())
		g.Go(func() error { return s.serveSRT(ctx, l) })
	}
	if s.cfg.WHIP != "" {
		if err := s.listenWHIP(ctx, g, store); err != nil {
			return fmt.Errorf("WHIP: %w", err)
		}
	}
	// The internal port comes last: it says that all are open.
	credentials := expiry.Watch{Log: s.log, List: func() []expiry.Credential {
		return append(certificates.Credentials(), s.cfg.tokens()...)
	}}
	internal, err := httpserve.Listen(ctx, s.log, httpserve.InternalPort(config.HostPort(s.cfg.InternalListen), s.inside(ctx, credentials)))
	if err != nil {
		return err
	}
	g.Go(func() error { return internal.Run(ctx, certificates.Run, credentials.Run) })
	if err := s.join(ctx, g, credentials.List); err != nil {
		return err
	}
	for _, src := range s.cfg.sources(func(key, text string) { err = fmt.Errorf("%s: %s", key, text) }) {
		g.Go(func() error {
			s.pull(ctx, src)
			return nil
		})
	}
	for _, relay := range s.cfg.relays() {
		g.Go(func() error {
			s.probe(ctx, relay)
			return nil
		})
	}
	return err
}

// listenTCP opens a listener, if it has an address, and serves it in g.
func (s *Server) listenTCP(ctx context.Context, g *errgroup.Group, kind, addr string, serve func(context.Context, net.Listener) error) error {
	if addr == "" {
		return nil
	}
	l, err := net.Listen("tcp", addr)
	if err != nil {
		return err
	}
	s.log.Info("listening", "kind", kind, "addr", l.Addr().String())
	g.Go(func() error { return serve(ctx, l) })
	return nil
}
