package testfleet

import (
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testcert"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

const caFile = "run/ca.pem"

// CertificateKind tells the two certificates of a part apart.
type CertificateKind string

// The certificates of a part in a fleet with [Options.TLS].
const (
	ServerCertificate CertificateKind = "server"
	ClientCertificate CertificateKind = "client"
)

// addAuthority creates the authority that the fleet's programs and its client trust as they would a public one.
func (f *Fleet) addAuthority(t *testing.T) {
	f.CA = testcert.NewCA(t, "test fleet")
	f.Write(t, caFile, string(f.CA.PEM()))
	f.Client.Transport.(*http.Transport).TLSClientConfig = &tls.Config{RootCAs: f.CA.Pool()}
	f.plan.Fingerprint = ""
}

// CAFile returns the path of the authority's certificate.
func (f *Fleet) CAFile() string { return f.Folder.Path(caFile) }

// useCertificates replaces the plan's plain HTTP and tokens with certificates of the fleet's authority.
func (f *Fleet) useCertificates(t *testing.T) {
	f.Control.useCertificate(t, ServerCertificate, "tls")
	f.Control.Set(Settings{"tls.root": f.CAFile()})
	for _, r := range f.Relays {
		r.useCertificates(t)
	}
	for _, reader := range []*Part{f.Archive, f.HLS, f.Transcoder} {
		reader.useCertificate(t, ClientCertificate, "connect.tls")
		reader.Set(Settings{"connect.token_file": nil})
	}
	f.Archive.https = true
	f.Archive.useCertificate(t, ServerCertificate, "tls")
	f.Archive.Set(Settings{"member.urls": []string{f.Archive.URL("/")}})
	f.HLS.Set(Settings{"archive.url": f.Archive.URL("/")})
}

func (r *Relay) useCertificates(t *testing.T) {
	r.https = true
	r.useCertificate(t, ServerCertificate, "listen.tls", "web.https")
	r.useCertificate(t, ClientCertificate, "connect.tls")
	r.Set(Settings{
		"listen.tls.root": r.fleet.CAFile(), "web.https.listen": r.Addr, "web.http.listen": nil,
		"cluster.connect_api": r.fleet.API + "/v1/cluster/connect", "cluster.token": nil, "auth.key": nil,
	})
	// Tests block the public port and let its certificate expire, so the admin port tells that the relay runs.
	r.ready = func() error {
		_, err := r.admin().State(t.Context())
		return err
	}
}

// useCertificate issues a certificate, and names its files in tables of the part's settings.
func (p *Part) useCertificate(t *testing.T, kind CertificateKind, tables ...string) {
	p.IssueCertificate(t, kind, time.Now().AddDate(1, 0, 0)) // some tests shift the programs' clock by months
	stem := p.fleet.Folder.Path(p.certificateStem(kind))
	for _, table := range tables {
		p.Set(Settings{table + ".cert": stem + ".pem", table + ".key": stem + ".key"})
	}
}

// IssueCertificate replaces a certificate of the part, and returns the new one.
func (p *Part) IssueCertificate(t *testing.T, kind CertificateKind, expires time.Time) *x509.Certificate {
	t.Helper()
	name, usage := "127.0.0.1", x509.ExtKeyUsageServerAuth
	if kind == ClientCertificate {
		name, usage = p.name, x509.ExtKeyUsageClientAuth
	}
	cert := p.fleet.CA.Issue(t, testcert.Request{CommonName: name, Names: []string{name}, NotAfter: expires, Usage: usage})
	p.fleet.Write(t, p.certificateStem(kind)+".key", string(cert.KeyPEM))
	p.fleet.Write(t, p.certificateStem(kind)+".pem", string(cert.CertPEM))
	return cert.TLS.Leaf
}

// certificateStem returns the name of a certificate's two files, without ".pem" or ".key".
func (p *Part) certificateStem(kind CertificateKind) string {
	return "secrets/" + p.name + "-" + string(kind)
}

// Rebind moves the QUIC and HTTPS listeners of a relay to a new address, so that a proxy can take its public one.
func (r *Relay) Rebind(t *testing.T) (addr string) {
	t.Helper()
	addr = testproc.FreeAddr(t)
	r.Set(Settings{"listen.bind": addr, "web.https.listen": addr})
	return addr
}
