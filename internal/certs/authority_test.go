package certs

import (
	"crypto/tls"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testcert"
)

func TestCheckNames(t *testing.T) {
	if err := CheckNames([]string{"relay.example", "Edge1.EAST.relay.example", "xn--mnchen-3ya.example", "192.0.2.1", "2001:DB8::1"}); err != nil {
		t.Error(err)
	}
	for name, want := range map[string]string{
		"localhost": "host name", "relay.example:443": "host name", "https://relay.example": "host name", "../relay.example": "host name",
		"0.0.0.0": "address", "fe80::1%eth0": "address", "*.relay.example": "wildcards", "-a.example": "host name", "münchen.example": "host name",
	} {
		if err := CheckNames([]string{name}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want an error about the %s", name, err, want)
		}
	}
	if CheckNames(slices.Repeat([]string{"a.example"}, maxNames+1)) == nil {
		t.Error("any number of names is taken")
	}
}

func TestAuthorityCheck(t *testing.T) {
	names := []string{"relay.example"}
	if wrong := DefaultAuthority.Check("acme.", names); len(wrong) > 0 {
		t.Errorf("the default: %v", wrong)
	}
	bad := Authority{Directory: "http://ca.example/dir", Email: "admin", KeyID: "kid"}
	wrong := bad.Check("acme.", names)
	for _, key := range []string{"acme.directory", "acme.folder", "acme.email", "acme.eab_key_id"} {
		if wrong[key] == nil {
			t.Errorf("%s is taken", key)
		}
	}
	if len(wrong) != 4 || len(bad.Check("acme.", nil)) > 0 {
		t.Errorf("found %v, want 4 faults, and none where nothing is asked", wrong)
	}
}

// managed has one certificate, and another one for authorities.
type managed struct{ cert, answer *tls.Certificate }

func (m managed) Certificates() []*tls.Certificate { return []*tls.Certificate{m.cert} }
func (m managed) Answer(name string) *tls.Certificate {
	if name != "relay.example" {
		return nil
	}
	return m.answer
}

// Clients get the certificate of a name, authorities that check it the answer.
func TestManagedCertificates(t *testing.T) {
	ca := testcert.NewCA(t, "authority")
	m := managed{&ca.Server(t, "relay.example").TLS, &ca.Server(t, "relay.example").TLS}
	s, err := New(Config{Managed: m, Web: true})
	if err != nil {
		t.Fatal(err)
	}
	client := &tls.ClientHelloInfo{ServerName: "relay.example", SupportedProtos: []string{"h2", "acme-tls/1"}}
	authority := &tls.ClientHelloInfo{ServerName: "relay.example", SupportedProtos: []string{"acme-tls/1"}}
	if got, err := s.GetCertificate(client); err != nil || got != m.cert {
		t.Errorf("a client does not get the certificate: %v", err)
	}
	if got, err := s.GetCertificate(authority); err != nil || got != m.answer {
		t.Errorf("an authority does not get the answer: %v", err)
	}
	authority.ServerName = "other.example"
	if _, err := s.GetCertificate(authority); err == nil {
		t.Error("an authority gets an answer for a name that it was not asked about")
	}
	if s.SHA256() != Fingerprint(m.cert.Leaf.Raw) {
		t.Error("the certificate is not listed")
	}
}

// waiting has no certificate from its authority yet.
type waiting struct{ managed }

func (waiting) Certificates() []*tls.Certificate { return nil }

// A relay without a certificate says so to its agent, or viewers would be sent to it.
func TestNoCertificateYet(t *testing.T) {
	s, err := New(Config{Managed: waiting{}})
	if err != nil {
		t.Fatal(err)
	}
	if e, ok := s.Shown("relay.example"); !ok || e.Trouble(time.Now()) != "the ACME authority has issued none yet" {
		t.Errorf("Shown = %v, with the trouble %q", ok, e.Trouble(time.Now()))
	}
}
