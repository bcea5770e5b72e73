package certs

import (
	"cmp"
	"context"
	"crypto/hkdf"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
)

// Config configures the certificates of a listener.
type Config struct {
	// Certs and Keys are PEM files, paired by position. Each certificate file contains its chain, leaf first.
	Certs, Keys []string
	// Generate lists DNS names and IP addresses for a self-signed certificate, which comes after those from files.
	// Empty means none.
	Generate []string
	// Managed are certificates that renew themselves. They come after those from files. Nil means none.
	Managed Managed
	// Roots are PEM files with authorities for client certificates. With them, clients may present a certificate, and
	// an invalid one fails the handshake.
	Roots []string
	// Web selects the log messages of an HTTPS listener instead of a QUIC listener.
	Web bool
	// Period is the interval at which files are checked in addition to notifications. Zero means 30 s.
	Period time.Duration
	// Log receives events; nil means discard.
	Log *slog.Logger
}

// Store holds the certificates of a listener. It is safe for concurrent use.
type Store struct {
	log       *slog.Logger
	web       bool
	inUse     *replaceable[*serverCerts]
	renewing  sync.Mutex // held while generated certificates change
	unmatched atomic.Uint64
}

// New validates cfg. It reads and generates nothing yet.
func New(cfg Config) (*Store, error) {
	cfg.Log = cmp.Or(cfg.Log, slog.New(slog.DiscardHandler))
	first, err := newServerCerts(cfg)
	if err != nil {
		return nil, err
	}
	return &Store{log: cfg.Log, web: cfg.Web, inUse: newReplaceable(first)}, nil
}

// Load reads all files now, and generates the self-signed certificate if there is none yet. After an error at the start
// the program cannot run; later the current certificates stay in use.
func (s *Store) Load(ctx context.Context) error {
	return errors.Join(s.inUse.get().load(ctx), s.advance(time.Now()))
}

// Prepare reads the files of another configuration. commit puts it in force for all later handshakes; until then
// nothing changes. A generated certificate is kept if the hosts are the same; otherwise the old one is listed until it
// expires. Commit or drop one configuration before preparing the next.
func (s *Store) Prepare(ctx context.Context, cfg Config) (commit func(), err error) {
	cfg.Log = s.log
	next, err := newServerCerts(cfg)
	if err != nil {
		return nil, err
	}
	var made *x509.Certificate
	if !slices.Equal(next.hosts, s.inUse.get().hosts) {
		made, err = next.advance(time.Now())
	}
	if err := errors.Join(next.load(ctx), err); err != nil {
		return nil, err
	}
	return func() {
		s.renewing.Lock()
		defer s.renewing.Unlock()
		next.inherit(s.inUse.get())
		s.inUse.put(next)
		s.logGenerated(made)
	}, nil
}

// Run watches the files and renews the generated certificate until ctx ends, and returns its cause. Run it once, after
// Load.
func (s *Store) Run(ctx context.Context) error {
	var g errgroup.Group
	g.Go(func() error { return s.inUse.run(ctx) })
	g.Go(func() error { return s.renew(ctx) })
	return g.Wait()
}

// renew waits for at most an hour at a time, because timers stop while a machine sleeps.
func (s *Store) renew(ctx context.Context) error {
	for {
		wait := time.Hour
		if own := s.inUse.get().own.Load(); own != nil {
			wait = min(max(time.Until(own.next()), time.Second), time.Hour)
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(wait):
		}
		if err := s.advance(time.Now()); err != nil {
			s.log.Error("failed to renew the generated certificate", "err", err)
		}
	}
}

// advance updates the generated certificates.
func (s *Store) advance(now time.Time) error {
	s.renewing.Lock()
	defer s.renewing.Unlock()
	made, err := s.inUse.get().advance(now)
	s.logGenerated(made)
	return err
}

func (s *Store) logGenerated(leaf *x509.Certificate) {
	if leaf != nil {
		s.log.Info("certificate generated", "sha256", Fingerprint(leaf.Raw), "until", leaf.NotAfter)
	}
}

// GetCertificate implements tls.Config.GetCertificate: it returns the first certificate that is valid for the server
// name, or else the first of all. Without a server name it prefers one that was issued for an IP address.
func (s *Store) GetCertificate(hello *tls.ClientHelloInfo) (*tls.Certificate, error) {
	if managed := s.inUse.get().managed; managed != nil && isCheck(hello) {
		if cert := managed.Answer(hello.ServerName); cert != nil {
			return cert, nil
		}
		return nil, errors.New("no authority was asked about this name")
	}
	serving := s.inUse.get().serving()
	if hello.ServerName == "" {
		if cert := pickByAddress(serving, hello.Conn); cert != nil {
			return cert, nil
		}
	}
	cert, matched := pick(serving, hello.ServerName)
	if cert == nil {
		return nil, errors.New("no certificate loaded")
	}
	if !matched {
		s.unmatched.Add(1)
		s.log.Debug("no SNI certificate found", "name", hello.ServerName[:min(len(hello.ServerName), 255)])
	}
	return cert, nil
}

// Unmatched returns the number of handshakes without a matching certificate or without a server name.
func (s *Store) Unmatched() uint64 { return s.unmatched.Load() }

// TLS returns a configuration for QUIC and HTTPS listeners that always uses the current certificates and roots. protos
// are the ALPN names in order of preference; HTTPS listeners also answer authorities. With roots, session resumption is off, because a resumed session could
// outlive its authority.
func (s *Store) TLS(protos ...string) *tls.Config {
	if s.web {
		protos = append(slices.Clone(protos), checks)
	}
	plain := &tls.Config{GetCertificate: s.GetCertificate, NextProtos: protos, MinVersion: tls.VersionTLS12}
	asking := plain.Clone()
	asking.ClientAuth = tls.VerifyClientCertIfGiven
	asking.SessionTicketsDisabled = true
	plain.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) {
		roots := s.inUse.get().roots
		if roots == nil {
			return nil, nil // use plain
		}
		now := asking.Clone()
		now.ClientCAs = current(roots)
		return now, nil
	}
	return plain
}

// Secret derives 32 bytes from the first private key that was read from a file. They are the same for the same purpose
// and key, also after a restart. It returns nil if there is no such key.
func (s *Store) Secret(purpose string) []byte {
	pairs := s.inUse.get().pairs
	if pairs == nil {
		return nil
	}
	list := pairs.Get()
	if len(list) == 0 {
		return nil
	}
	key, err := x509.MarshalPKCS8PrivateKey(list[0].PrivateKey)
	if err != nil {
		return nil
	}
	secret, err := hkdf.Key(sha256.New, key, nil, purpose, sha256.Size)
	if err != nil {
		return nil
	}
	return secret
}
