package up

import (
	"crypto/x509"
	"fmt"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/condition"
	"github.com/moqmesh/moqmesh/internal/test/testcert"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// A new certificate makes both the front and a change of the layout write the files.
func TestCertificateIsSharedTwiceAtOnce(t *testing.T) {
	o := Options{Folder: state.Folder(t.TempDir()), Flags: map[string]string{"name": "live.example"}}
	check(t, o.Folder.MakeSubfolders())
	_, p, err := load(o)
	check(t, err)
	m := newMachine(o).with(p)
	check(t, m.openCertificate(t.Context(), p, nil)) // it orders none, so each call writes a new self-signed one
	var sharing sync.WaitGroup
	for range 16 {
		sharing.Go(func() {
			if err := m.shareCertificate(); err != nil {
				t.Error(err)
			}
		})
	}
	sharing.Wait()
}

// wantCertificateConditions checks the codes and keys that a server reports at a time.
func wantCertificateConditions(t *testing.T, m *machine, at time.Time, want string) {
	t.Helper()
	report, got := m.certificateReport(at), ""
	for _, c := range report.Conditions {
		got += fmt.Sprint(c.Code, " ", c.Key)
	}
	if got != want {
		t.Errorf("the conditions are %v, want %q", report.Conditions, want)
	}
}

func TestCertificateThatCannotBeUsedIsReported(t *testing.T) {
	ca, dir := testcert.NewCA(t, "authority"), t.TempDir()
	cert, key := ca.Server(t, "live.example").Write(t, dir, "server")
	m := serverWith(t, fmt.Sprintf("name = 'live.example'\ntls = { cert = %q, key = %q }", cert, key))
	const unusable = string(condition.CertificateUnusable) + " tls.cert"
	for name, spoil := range map[string]func(){
		"without its key":  func() { check(t, os.WriteFile(cert, ca.Server(t, "live.example").CertPEM, 0o600)) },
		"deleted":          func() { check(t, os.Remove(key)) },
		"for another name": func() { ca.Server(t, "other.example").Write(t, dir, "server") },
	} {
		spoil()
		if failed := m.certs.Store.Load(t.Context()); failed != nil { // the other file may be about to follow
			wantCertificateConditions(t, m, m.certs.Store.Files().FailingSince, "")
		}
		wantCertificateConditions(t, m, time.Now().Add(time.Minute), unusable)
		if CheckSettings(t.Context(), m.folder) == nil {
			t.Errorf("a certificate that is %s passes the check", name)
		}
		ca.Server(t, "live.example").Write(t, dir, "server")
		check(t, m.certs.Store.Load(t.Context()))
		wantCertificateConditions(t, m, time.Now().Add(time.Minute), "")
		check(t, CheckSettings(t.Context(), m.folder))
	}
}

func TestEarlierNameThatIsNotRenewed(t *testing.T) {
	const day = 24 * time.Hour
	ca, dir, now := testcert.NewCA(t, "authority"), t.TempDir(), time.Now()
	for name, left := range map[string]time.Duration{"live.example": 60 * day, "old.example": 10 * day} {
		pair := ca.Issue(t, testcert.Request{Names: []string{name}, NotBefore: now.Add(left - 90*day), NotAfter: now.Add(left), Usage: x509.ExtKeyUsageServerAuth})
		check(t, os.WriteFile(dir+"/"+name+".pem", append(pair.KeyPEM, pair.CertPEM...), 0o600))
	}
	server := func(name, earlier string) *machine {
		m := serverWith(t, fmt.Sprintf("name = %q\nearlier_names = [%s]\nacme = { folder = %q, directory = 'https://127.0.0.1:1/' }", name, earlier, dir))
		m.chooseInterimName()
		return m
	}
	late := now.Add(8 * day)
	wantCertificateConditions(t, server("live.example", "'old.example'"), now, "")
	wantCertificateConditions(t, server("live.example", "'old.example'"), late, "name.lapsing old.example")
	wantCertificateConditions(t, server("live.example", ""), late, "")
	wantCertificateConditions(t, server("new.example", "'old.example'"), late, "certificate.not_renewed tls.acme") // addresses still have it
}
