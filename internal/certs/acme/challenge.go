package acme

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/mholt/acmez/v3"
	"github.com/mholt/acmez/v3/acme"

	"github.com/moqmesh/moqmesh/internal/certs"
)

// Answer returns the certificate for an authority that checks who holds a name over TLS; nil = it has not been asked to.
// Any program that shares the folder can answer.
func (m *Manager) Answer(serverName string) *tls.Certificate {
	name, ok := checkedName(serverName)
	if !ok {
		return nil
	}
	said := m.challenge(name)
	if said == "" {
		return nil
	}
	id := acme.Identifier{Type: "dns", Value: name}
	if certs.IsAddress(name) {
		id.Type = "ip"
	}
	cert, err := acmez.TLSALPN01ChallengeCert(acme.Challenge{Identifier: id, KeyAuthorization: said})
	if err != nil {
		return nil
	}
	return cert
}

// ChallengePath begins the requests with which an authority checks a name over HTTP.
const ChallengePath = "/.well-known/acme-challenge/"

// Handler answers an authority that checks who holds a name over HTTP, and leaves all other requests to next.
func (m *Manager) Handler(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		token, asked := strings.CutPrefix(r.URL.Path, ChallengePath)
		if !asked {
			next.ServeHTTP(w, r)
			return
		}
		name := r.Host
		if host, _, err := net.SplitHostPort(name); err == nil {
			name = host
		}
		if name, ok := certs.Identifier(name); ok {
			if said := m.challenge(name); token != "" && strings.HasPrefix(said, token+".") {
				w.Header().Set("Content-Type", "application/octet-stream")
				fmt.Fprint(w, said)
				return
			}
		}
		http.NotFound(w, r)
	})
}

// solvers returns the challenges that can work. acmez picks one of those that it is given at random, and tries no other
// after an error of Present.
func (m *Manager) solvers() (map[string]acmez.Solver, error) {
	if m.cfg.Proxied {
		return map[string]acmez.Solver{acme.ChallengeTypeHTTP01: &solver{m: m}}, nil
	}
	usable := make(map[string]acmez.Solver)
	var errs []error
	for _, s := range []*solver{{m: m, addr: m.cfg.ListenTLS, tls: true}, {m: m, addr: m.cfg.ListenHTTP}} {
		ln, err := s.listen()
		if ln != nil {
			_ = ln.Close() // Present opens it again
		}
		switch {
		case err != nil:
			errs = append(errs, err)
		case s.tls:
			usable[acme.ChallengeTypeTLSALPN01] = s
		case s.addr != "" && m.sharedStore() != nil && len(usable) > 0: // the other hosts do not open port 80 meanwhile
		default:
			usable[acme.ChallengeTypeHTTP01] = s
		}
	}
	if len(usable) == 0 {
		return nil, fmt.Errorf("no port can be opened for the authority: %w", errors.Join(errs...))
	}
	return usable, nil
}

// solver lets the authority check a name. Without an address, a listener of the program answers.
type solver struct {
	m    *Manager
	addr string // to listen on meanwhile
	tls  bool

	mu  sync.Mutex // guards srv
	srv *http.Server
}

// listen opens the solver's port. Without a listener or an error, another listener answers.
func (s *solver) listen() (net.Listener, error) {
	if s.addr == "" {
		return nil, nil
	}
	ln, err := net.Listen("tcp", s.addr)
	if errors.Is(err, syscall.EADDRINUSE) { // by another program that shares the folder, if all goes well
		return nil, nil
	}
	if s.m.cfg.Forwarded && errors.Is(err, os.ErrPermission) {
		return nil, nil
	}
	return ln, err
}

// Present implements acmez.Solver.
func (s *solver) Present(ctx context.Context, c acme.Challenge) error {
	if err := s.m.present(ctx, c.Identifier.Value, c.KeyAuthorization); err != nil {
		return err
	}
	ln, err := s.listen()
	if ln == nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.srv = &http.Server{
		Handler: s.m.Handler(http.NotFoundHandler()), ReadTimeout: 10 * time.Second, WriteTimeout: 10 * time.Second,
		MaxHeaderBytes: 16 << 10, ErrorLog: slog.NewLogLogger(s.m.cfg.Log.Handler(), slog.LevelDebug),
	}
	if s.tls {
		ln = tls.NewListener(ln, &tls.Config{
			MinVersion: tls.VersionTLS12, NextProtos: []string{acmez.ACMETLS1Protocol},
			GetCertificate: func(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
				if cert := s.m.Answer(hello.ServerName); cert != nil {
					return cert, nil
				}
				return nil, errors.New("only for the authority")
			},
		})
	}
	srv := s.srv
	s.m.serving.Go(func() { srv.Serve(ln) })
	return nil
}

// CleanUp implements acmez.Solver.
func (s *solver) CleanUp(ctx context.Context, c acme.Challenge) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.srv != nil {
		s.srv.Close()
		s.srv = nil
	}
	return s.m.withdraw(ctx, c.Identifier.Value)
}
