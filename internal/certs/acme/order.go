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
func (m *Manager) client() (*acmez.Client, *answers, error) {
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
	seen := &answers{Transport: over}
	return &acmez.Client{Client: &acme.Client{
		Directory: m.cfg.Directory, UserAgent: "moqmesh",
		HTTPClient: &http.Client{Transport: seen, Timeout: 30 * time.Second},
	}}, seen, nil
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
func (m *Manager) order(ctx context.Context, h *held) (err error) {
	ctx, cancel := context.WithTimeout(ctx, orderTimeout)
	defer cancel()
	keep, drop, err := m.folder.reserve(h.name, m.cfg.Directory)
	if err != nil {
		return err
	}
	defer drop()
	c, seen, err := m.client()
	if err != nil {
		return err
	}
	defer seen.CloseIdleConnections()
	defer func() { err = seen.explain(err) }()
	if c.ChallengeSolvers, err = m.solvers(); err != nil {
		return err
	}
	a, err := m.account(ctx, c)
	if err != nil {
		return err
	}
	chains, err := resume(ctx, c, a, h)
	if h.placed == nil {
		chains, err = m.place(ctx, c, a, h, seen)
	}
	if err != nil {
		return err
	}
	if len(chains) == 0 {
		return errors.New("the authority sent no certificate")
	}
	if err = keep(chains[0].ChainPEM, h.placed.key); err == nil || errors.Is(err, errUnusable) {
		h.placed = nil
	}
	return err
}

// placed is an order for which the authority may have issued a certificate that we do not have yet. Another order would
// count against the limit on certificates.
type placed struct {
	url string
	key []byte // in PEM form
}

// place makes a new order, and notes it in h once its names are validated.
func (m *Manager) place(ctx context.Context, c *acmez.Client, a acme.Account, h *held, seen *answers) ([]acme.Certificate, error) {
	key, keyPEM, err := newKey()
	if err != nil {
		return nil, err
	}
	csr, err := acmez.NewCSR(key, []string{h.name})
	if err != nil {
		return nil, err
	}
	params, err := acmez.OrderParametersFromCSR(a, csr)
	if err != nil {
		return nil, err
	}
	params.Profile, err = m.profile(ctx, c, h.name)
	if err != nil {
		return nil, err
	}
	if old := h.replaces(); old != nil {
		params.Replaces = old.Leaf
	}
	params.CSR = csrFunc(func() *x509.CertificateRequest { // acmez asks for it just before it finalizes
		h.placed = &placed{seen.lastCreated(), keyPEM}
		return csr
	})
	return c.ObtainCertificate(ctx, params)
}

type csrFunc func() *x509.CertificateRequest

// CSR implements acmez.CSRSource.
func (f csrFunc) CSR(context.Context, []acme.Identifier) (*x509.CertificateRequest, error) {
	return f(), nil
}

// resume fetches the certificate of the order that h has noted, and forgets an order that will have none.
func resume(ctx context.Context, c *acmez.Client, a acme.Account, h *held) ([]acme.Certificate, error) {
	if h.placed == nil {
		return nil, nil
	}
	var chains []acme.Certificate
	order, err := c.GetOrder(ctx, a, acme.Order{Location: h.placed.url})
	switch {
	case err != nil:
	case order.Status == acme.StatusValid:
		chains, err = c.GetCertificateChain(ctx, a, order.Certificate)
	case order.Status == acme.StatusProcessing:
		err = errors.New("the authority has not issued the certificate yet")
	default:
		h.placed = nil
	}
	if problem, ok := errors.AsType[acme.Problem](err); ok && problem.Status/100 == 4 && problem.Status != http.StatusTooManyRequests {
		h.placed = nil
	}
	return chains, err
}

// ask asks the authority when it would like a certificate to be replaced (RFC 9773).
func (m *Manager) ask(ctx context.Context, h *held, now time.Time) {
	ctx, cancel := context.WithTimeout(ctx, adviceTimeout)
	defer cancel()
	h.advise = now.Add(betweenAsks)
	c, seen, err := m.client()
	if err != nil {
		return // order will say so
	}
	defer seen.CloseIdleConnections()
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
	if answer, ok := errors.AsType[*answerError](err); ok && answer.status >= http.StatusInternalServerError {
		return false
	}
	var problem acme.Problem
	return errors.As(err, &problem) || errors.Is(err, errUnusable)
}
