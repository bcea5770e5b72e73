package expiry

import (
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/condition"
)

// serverNotice is how long before the end of a server's certificate its operator is alerted. Somebody may have to buy the next.
const serverNotice = 14 * 24 * time.Hour

// replaceTime is how long a certificate and its key may fail to load, as while one has been replaced and the other has not.
const replaceTime = 5 * time.Second

// Report returns the conditions of a program's own credentials, one of each code for each setting, and the end of its first
// server certificate.
func Report(now time.Time, all []Credential) condition.Report {
	var raised condition.Set
	var ends condition.Report
	latestFirst := func(a, b Credential) int { return b.NotAfter.Compare(a.NotAfter) } // so that the earliest of a setting stays
	for _, c := range slices.SortedFunc(slices.Values(all), latestFirst) {
		if c.Key == "" { // peers report their own
			continue
		}
		if c.Server {
			ends = ends.Join(condition.Report{CertificateEnd: c.NotAfter})
		}
		if code, detail := c.condition(now); code != "" {
			raised.Raise(code, c.Key, detail)
		}
		if c.files.Err != nil && now.Sub(c.files.FailingSince) >= replaceTime {
			raised.Raise(condition.CertificateUnusable, c.Key, c.files.Err.Error())
		}
	}
	return raised.Report(now).Join(ends)
}

// condition returns what is wrong with a credential; "" = nothing. Tools renew one with a third of its life left, and an ACME
// authority may put that off until a tenth is left, so the warnings begin after that.
func (c Credential) condition(now time.Time) (code condition.Code, detail string) {
	life, left := c.NotAfter.Sub(c.NotBefore), c.NotAfter.Sub(now)
	detail = "valid until " + c.NotAfter.UTC().Format(time.RFC3339)
	if c.Failure != nil {
		detail += "; " + c.Failure.Error()
	}
	switch {
	case c.awaited():
		return condition.CertificateNotRenewed, "there is none yet; " + c.Failure.Error()
	case !c.Server && left < min(notice, life/4):
		return condition.CredentialExpiring, detail
	case !c.Server:
	case left < 0:
		return condition.CertificateExpired, detail
	case c.Failure != nil:
		return condition.CertificateNotRenewed, detail
	case c.Overdue(now):
		return condition.CertificateNotRenewed, detail
	case !c.managed && left < min(serverNotice, life/4):
		return condition.CertificateExpiring, detail
	}
	return "", ""
}

// Overdue reports whether the credential is a certificate from an ACME authority that should have been renewed by now.
func (c Credential) Overdue(now time.Time) bool {
	return c.managed && c.NotAfter.Sub(now) < min(notice, c.NotAfter.Sub(c.NotBefore)/12)
}

// awaited reports whether the credential stands for a certificate that the ACME authority has failed to issue so far.
func (c Credential) awaited() bool { return c.NotAfter.IsZero() && c.Failure != nil }
