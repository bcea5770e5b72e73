package auth

import (
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"maps"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/token"
)

// certificateName returns the name of a certificate in scopes and logs.
func certificateName(leaf *x509.Certificate) string {
	switch {
	case len(leaf.DNSNames) > 0:
		return leaf.DNSNames[0]
	case leaf.Subject.CommonName != "":
		return leaf.Subject.CommonName
	}
	return fingerprint(leaf)
}

func fingerprint(leaf *x509.Certificate) string {
	sum := sha256.Sum256(leaf.Raw)
	return hex.EncodeToString(sum[:])
}

func (c Config) certificateScopes() (scopes map[string]token.Scope, faults []Fault) {
	scopes = make(map[string]token.Scope)
	for _, name := range slices.Sorted(maps.Keys(c.Scopes)) {
		patterns, err := token.ParsePatterns(c.Scopes[name])
		if err != nil {
			faults = append(faults, fault("listen.tls.scopes", "%s: %w", name, err))
			continue
		}
		scopes[name] = token.Scope{Publish: patterns, Subscribe: patterns}
	}
	return scopes, faults
}

// certificateGrant returns the grant of a certificate at path: everything, unless auth scopes narrow it.
func (a *Authorizer) certificateGrant(now time.Time, leaf *x509.Certificate, path string) (Grant, error) {
	name := certificateName(leaf)
	if !now.Before(leaf.NotAfter) {
		return Grant{}, refuse(CodeCertificate, "certificate %q expired at %s", name, leaf.NotAfter.UTC().Format(time.RFC3339))
	}
	scope, narrowed := a.rules.scopes[name]
	if !narrowed {
		scope = everything
	}
	g, err := peerGrantAt(scope, path, "certificate "+name)
	if err != nil {
		return Grant{}, err
	}
	g.Expires = leaf.NotAfter
	return g, nil
}
