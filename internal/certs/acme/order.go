package acme

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"os"
	"time"

	"github.com/mholt/acmez/v3"
	"github.com/mholt/acmez/v3/acme"

	"github.com/moqmesh/moqmesh/internal/text"
)

const (
	orderTimeout  = 5 * time.Minute // for one certificate
	adviceTimeout = 20 * time.Second
)

// client returns a client of the authority. The file of its CAs is read again each time.
func (m *Manager) client() (*acmez.Client, func(), error) {
	over := http.DefaultTransport.(*http.Transport).Clone()
	if m.cfg.Root != "" {
		doc, err := os.ReadFile(m.cfg.Root)
		if err != nil {
			return nil, nil, err
		}
		pool := x509.NewCertPool()
		if !pool.AppendCertsFromPEM(text.Decode(doc)) {
			return nil, nil, fmt.Errorf("%s holds no certificate in PEM form", m.cfg.Root)
		}
		over.TLSClientConfig = &tls.Config{RootCAs: pool, MinVersion: tls.VersionTLS12}
	}
	c := &acmez.Client{
		Client: &acme.Client{
			Directory: m.cfg.Directory, UserAgent: "moqmesh",
			HTTPClient: &http.Client{Transport: over, Timeout: 30 * time.Second},
		},
		ChallengeSolvers: map[string]acmez.Solver{
			acme.ChallengeTypeTLSALPN01: &solver{m: m, addr: m.cfg.ListenTLS, tls: true},
			acme.ChallengeTypeHTTP01:    &solver{m: m, addr: m.cfg.ListenHTTP},
		},
	}
	return c, over.CloseIdleConnections, nil
}

// account registers the account, or finds it by its key.
func (m *Manager) account(ctx context.Context, c *acmez.Client) (a acme.Account, err error) {
	key, err := m.folder.accountKey()
	if err != nil {
		return a, err
	}
	a = acme.Account{TermsOfServiceAgreed: true, PrivateKey: key}
	if m.cfg.Email != "" {
		a.Contact = []string{"mailto:" + m.cfg.Email}
	}
	if m.cfg.KeyID != "" {
		doc, err := os.ReadFile(m.cfg.KeyFile)
		if err != nil {
			return a, err
		}
		if err := a.SetExternalAccountBinding(ctx, c.Client, acme.EAB{KeyID: m.cfg.KeyID, MACKey: text.FirstLine(doc)}); err != nil {
			return a, fmt.Errorf("external account binding: %w", err)
		}
	}
	return c.NewAccount(ctx, a)
}

// order gets a certificate for a name and keeps it. The caller holds the lock.
func (m *Manager) order(ctx context.Context, name string, old *tls.Certificate) error {
	ctx, cancel := context.WithTimeout(ctx, orderTimeout)
	defer cancel()
	keep, drop, err := m.folder.reserve(name, m.cfg.Directory)
	if err != nil {
		return err
	}
	defer drop()
	c, done, err := m.client()
	if err != nil {
		return err
	}
	defer done()
	a, err := m.account(ctx, c)
	if err != nil {
		return err
	}
	key, keyPEM, err := newKey()
	if err != nil {
		return err
	}
	csr, err := acmez.NewCSR(key, []string{name})
	if err != nil {
		return err
	}
	params, err := acmez.OrderParametersFromCSR(a, csr)
	if err != nil {
		return err
	}
	if old != nil {
		params.Replaces = old.Leaf
	}
	chains, err := c.ObtainCertificate(ctx, params)
	if err != nil {
		return err
	}
	if len(chains) == 0 {
		return errors.New("the authority sent no certificate")
	}
	return keep(chains[0].ChainPEM, keyPEM)
}

// ask asks the authority when it would like a certificate to be replaced (RFC 9773).
func (m *Manager) ask(ctx context.Context, h *held, now time.Time) {
	ctx, cancel := context.WithTimeout(ctx, adviceTimeout)
	defer cancel()
	h.advise = now.Add(betweenAsks)
	c, done, err := m.client()
	if err != nil {
		return // order will say so
	}
	defer done()
	info, err := c.GetRenewalInfo(ctx, h.cert.Leaf)
	if err != nil {
		m.cfg.Log.Debug("the authority suggests no time to renew", "name", h.name, "err", err)
		return
	}
	again := h.advise
	if info.RetryAfter != nil && info.RetryAfter.After(now) {
		again = *info.RetryAfter
	}
	h.suggested(info.SuggestedWindow.Start, info.SelectedTime, again)
}

var errUnusable = errors.New("the authority sent a certificate that cannot be used")

// refused reports whether the authority was there and said no, or as good as no.
func refused(err error) bool {
	var problem acme.Problem
	return errors.As(err, &problem) || errors.Is(err, errUnusable)
}
