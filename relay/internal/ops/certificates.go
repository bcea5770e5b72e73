package ops

import (
	"slices"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/service/expiry"
)

// Expiry watches the tokens and certificates of this relay, and the client certificates of connected peers.
func (r *Relay) Expiry() expiry.Watch { return expiry.Watch{List: r.credentials, Log: r.Log} }

func (r *Relay) credentials() []expiry.Credential {
	return append(r.ownCredentials(), r.peerCerts()...)
}

func (r *Relay) ownCredentials() []expiry.Credential {
	c := r.Config()
	managed := len(c.Listen.TLS.ACME)
	all := slices.Concat(
		expiry.ServerCertificates(r.Certs, "listen.tls.cert", len(c.Listen.TLS.Cert), "listen.tls.acme", managed),
		expiry.ServerCertificates(r.WebCerts, "web.https.cert", len(c.Web.HTTPS.Cert), "listen.tls.acme", managed),
		expiry.ServerCertificates(r.AdminCerts, "admin.cert", 1, "", 0),
		expiry.ClientCertificate(r.Dials),
		expiry.TokenFile("cluster.token", c.Cluster.Token),
		expiry.Tokens("connect.url", c.Connect.URL),
		expiry.Tokens("cluster.dns.url", c.Cluster.DNS.URL),
	)
	for _, peer := range c.Cluster.Connect {
		all = append(all, expiry.Tokens("cluster.connect", peer.URL, peer.Token)...)
	}
	return all
}

func (r *Relay) peerCerts() (all []expiry.Credential) {
	for _, e := range r.Sessions.List() {
		leaf := e.Request.Certificate
		if g := e.Status().Grant; g.Peer && leaf != nil {
			entry := certs.Entry{SHA256: certs.Fingerprint(leaf.Raw), NotBefore: leaf.NotBefore, NotAfter: leaf.NotAfter}
			all = append(all, expiry.Credential{Entry: entry, Peer: e.From(), Subject: g.Subject})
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
