package up

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// sharePeriod is the interval at which the front looks for new certificates to pass on.
const sharePeriod = 250 * time.Millisecond

// certificateFiles returns the files in which the parts find certificates and their keys, in the order of the names. There is one for
// each name that a server can have, so that dropping a name does not restart the ingest, which reads all of them.
func (s Settings) certificateFiles() []string {
	const maxNames = maxEarlierNames + 2 // with name and own_name
	files := []string{state.Certificate}
	for n := 2; n <= maxNames && !s.local(); n++ {
		files = append(files, fmt.Sprintf("run/certificate-%d.pem", n))
	}
	return files
}

func (p *layout) certificatePaths() (paths []string) {
	for _, file := range p.certificateFiles() {
		paths = append(paths, p.folder.Path(file))
	}
	return paths
}

// usedCertificatePaths returns those of the present names. The operator's own certificate is one file for all of them.
func (p *layout) usedCertificatePaths() []string {
	return p.certificatePaths()[:max(len(p.tls().ACME), 1)]
}

// certificateFor returns the certificate that is valid for a name; nil = there is none.
func (p *layout) certificateFor(name string) *tls.Certificate {
	cert, err := p.certs.Store.GetCertificate(&tls.ClientHelloInfo{ServerName: name})
	if err != nil || cert.Leaf.VerifyHostname(name) != nil {
		return nil
	}
	return cert
}

// followCertificate passes each new certificate on to the parts, and closes m.certified once they have one for public addresses.
func (m *machine) followCertificate(ctx context.Context) error {
	var shared, failed []certs.Entry
	announced := false
	for range timing.Ticks(ctx, sharePeriod) {
		named := m.certificateFor(m.host()) != nil && m.certificateFor(m.own().host()) != nil // first, so that the listing has it
		current := m.certs.Store.Listing().Certificates
		if !slices.Equal(current, shared) {
			if err := m.shareCertificate(); err != nil {
				if !slices.Equal(current, failed) {
					m.say("The relay cannot be given the new certificate: %v.", err)
				}
				failed = current
				continue
			}
			shared = current
		}
		if named && !announced {
			announced = true
			close(m.certified)
		}
	}
	return context.Cause(ctx)
}

// writingCertificates orders the front and a change of the layout, which write the same files through the same temporary ones.
var writingCertificates sync.Mutex

// shareCertificate writes the certificates and their keys into the files that the parts watch. Until one has been issued for
// the name they get an earlier name's, or a self-signed one. All other files without a certificate repeat the first.
func (m *machine) shareCertificate() error {
	writingCertificates.Lock()
	defer writingCertificates.Unlock()
	first, err := m.firstCertificate()
	if err != nil {
		return err
	}
	contents := slices.Repeat([]string{first}, len(m.certificateFiles()))
	for i, name := range m.tls().ACME {
		if cert := m.certificateFor(name); cert != nil {
			if contents[i], err = encodePair(cert); err != nil {
				return err
			}
		}
	}
	for i, file := range m.certificateFiles() {
		if err := m.folder.Write(file, contents[i]); err != nil {
			return err
		}
	}
	return nil
}

// checkCertificateNames reports a name in public addresses that the operator's own certificate lacks.
func (p *layout) checkCertificateNames() error {
	for _, name := range []string{p.OwnName, p.Name} {
		if p.Cert != "" && name != "" && p.certificateFor(name) == nil {
			return fmt.Errorf("tls.cert: the certificate is valid for %v, not %s", p.certs.Store.Names(), name)
		}
	}
	return nil
}

func (m *machine) firstCertificate() (string, error) {
	if err := m.checkCertificateNames(); err != nil {
		return "", err
	}
	if cert := m.certificateFor(m.Name); cert != nil {
		return encodePair(cert)
	}
	if cert := m.certificateFor(m.host()); cert != nil {
		return encodePair(cert)
	}
	cert, key, err := certs.SelfSigned([]string{m.Name}, time.Now())
	return string(cert) + string(key), err
}

// encodePair returns a certificate chain and its key in PEM form.
func encodePair(cert *tls.Certificate) (string, error) {
	key, err := x509.MarshalPKCS8PrivateKey(cert.PrivateKey)
	if err != nil {
		return "", err
	}
	var chain []byte
	for _, der := range cert.Certificate {
		chain = append(chain, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	}
	return string(chain) + string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})), nil
}
