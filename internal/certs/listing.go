package certs

import (
	"crypto/tls"
	"time"
)

// Listing is the body of /certificates.json.
type Listing struct {
	// Certificates are in the order of the configuration; generated ones are last, newest first.
	Certificates []Entry `json:"certificates"`
}

// Entry describes a certificate for clients that pin it.
type Entry struct {
	// SHA256 is the fingerprint.
	SHA256 string `json:"sha256"`
	// NotBefore and NotAfter are its validity.
	NotBefore time.Time `json:"notBefore"`
	NotAfter  time.Time `json:"notAfter"`
	// Current: the certificate is used for handshakes. A replaced generated certificate is listed until it expires.
	Current bool `json:"current"`
}

// Listing returns all certificates that open connections may use.
func (s *Store) Listing() Listing {
	all := Listing{Certificates: []Entry{}}
	serverCerts := s.inUse.get()
	for _, cert := range serverCerts.serving() {
		all.Certificates = append(all.Certificates, entry(cert, true))
	}
	for _, cert := range serverCerts.retired() {
		all.Certificates = append(all.Certificates, entry(cert, false))
	}
	return all
}

// End returns the earliest expiry of the certificates in use, or the zero time.
func (s *Store) End() (first time.Time) {
	for _, cert := range s.inUse.get().serving() {
		if end := cert.Leaf.NotAfter; first.IsZero() || end.Before(first) {
			first = end
		}
	}
	return first
}

// Shown returns the certificate for a server name; false = none. While the first one from an authority is awaited, it is
// the zero Entry, whose Trouble says so.
func (s *Store) Shown(name string) (Entry, bool) {
	cert, _ := pick(s.inUse.get().serving(), name)
	if cert == nil {
		return Entry{}, s.inUse.get().managed != nil
	}
	return entry(cert, true), true
}

// Names returns the names in the certificates; nil = any, because clients may pin a generated certificate.
func (s *Store) Names() (names []string) {
	for _, cert := range s.inUse.get().serving() {
		if shortLived(cert.Leaf) {
			return nil
		}
		names = append(names, cert.Leaf.DNSNames...)
		for _, ip := range cert.Leaf.IPAddresses {
			names = append(names, ip.String())
		}
	}
	return names
}

// Trouble returns why the certificate is not valid at now; "" = it is.
func (e Entry) Trouble(now time.Time) string {
	switch {
	case e.NotAfter.IsZero():
		return "the ACME authority has issued none yet"
	case now.After(e.NotAfter):
		return "expired at " + e.NotAfter.UTC().Format(time.RFC3339)
	case now.Before(e.NotBefore):
		return "not valid before " + e.NotBefore.UTC().Format(time.RFC3339)
	}
	return ""
}

func entry(cert *tls.Certificate, current bool) Entry {
	return Entry{
		SHA256:    Fingerprint(cert.Leaf.Raw),
		NotBefore: cert.Leaf.NotBefore,
		NotAfter:  cert.Leaf.NotAfter,
		Current:   current,
	}
}

// SHA256 is the body of /certificate.sha256: the fingerprint of the first certificate in use, or empty.
func (s *Store) SHA256() string {
	if serving := s.inUse.get().serving(); len(serving) > 0 {
		return Fingerprint(serving[0].Leaf.Raw)
	}
	return ""
}
