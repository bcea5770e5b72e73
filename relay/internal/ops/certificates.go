package ops

import (
	"context"
	"slices"
	"strconv"
	"time"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/throttle"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// Warnings begin when a certificate has less than expirySoon left, or less than a third of its life if that
// is shorter: by then it should have been renewed.
const (
	expirySoon   = 3 * 24 * time.Hour
	expiryPeriod = time.Hour      // between two checks
	expiryRepeat = 24 * time.Hour // between two warnings about one certificate
)

// certificate is one whose expiry cuts somebody off.
type certificate struct {
	certs.Entry
	key     string // the setting that names it; "" = it is a peer's
	peer    string // the peer's address
	subject string // the peer's name
}

// expires reports whether it is time to warn.
func (c certificate) expires(now time.Time) bool {
	return c.NotAfter.Sub(now) < min(expirySoon, c.NotAfter.Sub(c.NotBefore)/3)
}

// watchedCerts returns the configured certificates of this relay, and the client certificates of connected peers.
// Generated ones are left out: they are renewed in time.
func (r *Relay) watchedCerts() (all []certificate) {
	c := r.Config()
	for _, own := range []struct {
		key     string
		store   *certs.Store
		files   int
		managed int
	}{
		{"listen.tls.cert", r.Certs, len(c.Listen.TLS.Cert), len(c.Listen.TLS.ACME)},
		{"web.https.cert", r.WebCerts, len(c.Web.HTTPS.Cert), len(c.Listen.TLS.ACME)},
		{"admin.cert", r.AdminCerts, 1, 0},
	} {
		if own.store == nil {
			continue
		}
		list := own.store.Listing().Certificates
		for i, e := range list[:min(own.files+own.managed, len(list))] {
			if i >= own.files {
				own.key = "listen.tls.acme"
			}
			all = append(all, certificate{Entry: e, key: own.key})
		}
	}
	if e, ok := r.Dials.Shown(); ok {
		all = append(all, certificate{Entry: e, key: "connect.tls.cert"})
	}
	return append(all, r.peerCerts()...)
}

func (r *Relay) peerCerts() (all []certificate) {
	for _, e := range r.Sessions.List() {
		leaf := e.Request.Certificate
		if g := e.Status().Grant; g.Peer && leaf != nil {
			entry := certs.Entry{SHA256: certs.Fingerprint(leaf.Raw), NotBefore: leaf.NotBefore, NotAfter: leaf.NotAfter}
			all = append(all, certificate{Entry: entry, peer: e.From(), subject: g.Subject})
		}
	}
	return all
}

// firstToExpire returns the certificate that expires first; its times are zero if there is none.
func firstToExpire(all []certs.Entry) (first certs.Entry) {
	for _, c := range all {
		if first.NotAfter.IsZero() || c.NotAfter.Before(first.NotAfter) {
			first = c
		}
	}
	return first
}

// peerCertExpiry is the first of the peers' certificates to expire.
func (r *Relay) peerCertExpiry() certs.Entry {
	var all []certs.Entry
	for _, c := range r.peerCerts() {
		all = append(all, c.Entry)
	}
	return firstToExpire(all)
}

// serving returns the certificates that a store uses for handshakes.
func serving(s *certs.Store) []certs.Entry {
	return slices.DeleteFunc(s.Listing().Certificates, func(c certs.Entry) bool { return !c.Current })
}

// WatchCerts warns about certificates that expire soon, until ctx ends.
func (r *Relay) WatchCerts(ctx context.Context) error {
	lines := &throttle.Lines{Every: expiryRepeat}
	r.WarnOfExpiry(time.Now(), lines)
	for now := range timing.Ticks(ctx, expiryPeriod) {
		r.WarnOfExpiry(now, lines)
	}
	return context.Cause(ctx)
}

// WarnOfExpiry warns about each certificate as often as lines allows, and again as soon as it has expired.
func (r *Relay) WarnOfExpiry(now time.Time, lines *throttle.Lines) {
	for _, c := range r.watchedCerts() {
		if !c.expires(now) {
			continue
		}
		ended := now.After(c.NotAfter)
		if _, ok := lines.Allow(now, c.SHA256, strconv.FormatBool(ended)); !ok {
			continue
		}
		switch {
		case ended && c.key == "":
			r.Log.Warn("the certificate of a peer has expired: the peer is turned away when it connects again", "peer", c.peer, "subject", c.subject, "until", c.NotAfter, "sha256", c.SHA256)
		case ended:
			r.Log.Warn("a certificate has expired: others refuse it", "key", c.key, "until", c.NotAfter, "sha256", c.SHA256)
		case c.key == "":
			r.Log.Warn("the certificate of a peer expires soon: the peer is turned away then", "peer", c.peer, "subject", c.subject, "until", c.NotAfter, "sha256", c.SHA256)
		default:
			r.Log.Warn("a certificate expires soon: others refuse it then", "key", c.key, "until", c.NotAfter, "sha256", c.SHA256)
		}
	}
}
