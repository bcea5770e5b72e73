package certs

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"sync"

	"github.com/moqmesh/moqmesh/internal/source"
)

// trust is the content of one client configuration.
type trust struct {
	files
	cfg    ClientConfig
	pins   pins                             // empty = validate the chain
	warned sync.Map                         // fingerprints for which a warning was logged
	roots  *source.Source[*x509.CertPool]   // nil = the system's
	pair   *source.Source[*tls.Certificate] // nil = no client certificate
}

// newTrust validates cfg. It reads no files yet.
func newTrust(cfg ClientConfig) (*trust, error) {
	t := &trust{cfg: cfg}
	var pinErr error
	t.pins, pinErr = parsePins(cfg.Fingerprints)
	if err := errors.Join(cfg.conflicts(), pinErr); err != nil {
		return nil, err
	}
	if err := t.openRoots(); err != nil {
		return nil, err
	}
	if err := t.openPair(); err != nil {
		return nil, err
	}
	return t, nil
}

func (t *trust) openRoots() (err error) {
	if len(t.cfg.Roots) == 0 {
		return nil
	}
	base := noRoots
	if t.cfg.SystemRoots != nil && *t.cfg.SystemRoots {
		base = x509.SystemCertPool
	}
	t.roots, err = newRoots(t.cfg.Roots, base, t.cfg.Log, t.cfg.Period)
	t.files = append(t.files, t.roots)
	return err
}

func (t *trust) openPair() (err error) {
	if t.cfg.Cert == "" {
		return nil
	}
	const failed = "failed to reload client certificate"
	t.pair, err = source.New(source.Config[*tls.Certificate]{
		Locations: []string{t.cfg.Cert, t.cfg.Key},
		Parse: func(docs [][]byte) (*tls.Certificate, error) {
			return parsePair(docs[0], docs[1], t.cfg.Cert, t.cfg.Log)
		},
		Period: t.cfg.Period,
		Log:    t.cfg.Log,
		Lines: source.Lines{
			Reloading: "reloading client certificate", Reloaded: "client certificate reloaded",
			Unreadable: failed, Refused: failed, Unwatched: unwatched,
		},
	})
	t.files = append(t.files, t.pair)
	return err
}

// warn logs dangerous settings.
func (t *trust) warn() {
	if t.cfg.Insecure {
		t.cfg.Log.Warn("TLS verification is off: dials are open to a man in the middle")
	}
}

// tls returns the configuration for a dial.
func (t *trust) tls(protos []string) *tls.Config {
	cfg := &tls.Config{ServerName: t.cfg.HostName, NextProtos: protos, MinVersion: tls.VersionTLS12}
	switch {
	case t.cfg.Insecure:
		cfg.InsecureSkipVerify = true
	case len(t.pins) > 0:
		cfg.InsecureSkipVerify = true // verifyPinned decides instead
		cfg.VerifyConnection = t.verifyPinned
	case t.roots != nil:
		cfg.RootCAs = current(t.roots)
	}
	if t.pair != nil {
		cfg.GetClientCertificate = t.certificate
	}
	return cfg
}

// verifyPinned warns about pins of certificates that are soon replaced.
func (t *trust) verifyPinned(cs tls.ConnectionState) error {
	if err := t.pins.verify(cs); err != nil {
		return err
	}
	leaf := cs.PeerCertificates[0]
	if _, known := t.warned.LoadOrStore(Fingerprint(leaf.Raw), true); !known && shortLived(leaf) {
		t.cfg.Log.Warn("a pinned certificate is one that its server makes up and soon replaces", "key", "connect.tls.fingerprint",
			"sha256", Fingerprint(leaf.Raw), "until", leaf.NotAfter, "cure", "set listen.tls.cert there, or connect.tls.root here in place of the fingerprint")
	}
	return nil
}

func (t *trust) certificate(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
	if pair := t.pair.Get(); pair != nil {
		return pair, nil
	}
	return nil, errors.New("client certificate not loaded")
}
