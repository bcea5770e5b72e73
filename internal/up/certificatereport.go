package up

import (
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/condition"
	"github.com/moqmesh/moqmesh/internal/service/expiry"
)

// certificateReport returns the conditions of the certificates. That of an earlier name is reported apart, unless the name is
// still in public addresses: its loss breaks only old links, and dropping the name is a cure.
func (p *layout) certificateReport(now time.Time) condition.Report {
	var own condition.Set
	all := p.certs.Credentials()
	for _, name := range p.EarlierNames {
		cert := p.certificateFor(name)
		if p.Cert != "" || cert == nil || name == p.host() {
			continue
		}
		i := slices.IndexFunc(all, func(c expiry.Credential) bool { return c.SHA256 == certs.Fingerprint(cert.Leaf.Raw) })
		if i >= 0 && all[i].Overdue(now) {
			own.Raise(condition.NameLapsing, name, "valid until "+all[i].NotAfter.UTC().Format(time.RFC3339))
			all = slices.Delete(all, i, i+1)
		}
	}
	own.Note(condition.CertificateUnusable, "tls.cert", p.checkCertificateNames())
	return expiry.Report(now, all).Join(own.Report(now))
}
