package certs

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testcert"
	"github.com/moqmesh/moqmesh/internal/test/testlog"
)

// TestRSAIsLogged: a server warns whenever it reads an RSA certificate, and of no other.
func TestRSAIsLogged(t *testing.T) {
	ca, dir := testcert.NewCA(t, "ca"), t.TempDir()
	cert, key := ca.Server(t, "a.test").Write(t, dir, "a")
	var l testlog.Log
	cfg := Config{Certs: []string{cert}, Keys: []string{key}, Log: l.Logger()}
	warned := func(when string, want int) {
		t.Helper()
		if l.Count("an RSA key") != want || want > 0 && !strings.Contains(l.String(), "source="+cert) {
			t.Fatalf("%s: want %d warnings that name the file:\n%s", when, want, l.String())
		}
	}
	s := loaded(t, cfg)
	warned("with ECDSA", 0)
	ca.Issue(t, testcert.Request{Names: []string{"a.test"}, RSA: true}).Write(t, dir, "a")
	if err := s.Load(t.Context()); err != nil {
		t.Fatal(err)
	}
	warned("after the files have changed", 1)
	loaded(t, cfg)
	warned("at the next start", 2)
	loadedClient(t, ClientConfig{Cert: cert, Key: key, Log: l.Logger()})
	warned("as a client's certificate", 2)
}

// TestCheckRSA: only the key of the leaf counts, also in a file that begins with the private key.
func TestCheckRSA(t *testing.T) {
	ca := testcert.NewCA(t, "ca")
	slow, fast := ca.Issue(t, testcert.Request{Names: []string{"a.test"}, RSA: true}), ca.Server(t, "a.test")
	file := filepath.Join(t.TempDir(), "cert.pem")
	for i, c := range []struct {
		content []byte
		want    int
	}{{slices.Concat(slow.KeyPEM, slow.CertPEM), 1}, {slices.Concat(fast.CertPEM, slow.CertPEM), 0}, {slow.KeyPEM, 0}} {
		write(t, file, c.content)
		if errs := CheckRSA(file, "", file+".missing"); len(errs) != c.want {
			t.Errorf("file %d: %v, want %d", i, errs, c.want)
		}
	}
}
