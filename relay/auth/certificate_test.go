package auth

import (
	"context"
	"crypto/x509"
	"crypto/x509/pkix"
	"testing"
	"time"
)

func TestCertificates(t *testing.T) {
	leaf := func(name string) *x509.Certificate {
		return &x509.Certificate{DNSNames: []string{name}, NotAfter: noon.Add(time.Hour)}
	}
	a := mustNew(t, Config{ClientRoots: true, MTLSTier: "internal", Scopes: map[string][]string{"leaf-a": {"a/**"}, "leaf-none": {}}})
	tests := []struct {
		name string
		cert *x509.Certificate
		path string
		want string // "" = refused
	}{
		{"full", leaf("edge"), "/", ": ** | **"},
		{"below the dialled path", leaf("edge"), "/b", "b: ** | **"},
		{"narrowed, inside", leaf("leaf-a"), "/a", "a: ** | **"},
		{"narrowed, from the root", leaf("leaf-a"), "/", ": a/** | a/**"},
		{"narrowed, outside", leaf("leaf-a"), "/b", ""},
		{"narrowed to nothing", leaf("leaf-none"), "/", ""},
	}
	for _, tt := range tests {
		g, err := a.Authorize(context.Background(), noon, Request{Path: tt.path, Certificate: tt.cert})
		if tt.want == "" {
			wantRefusal(t, tt.name, err, 401, CodePath)
			continue
		}
		if err != nil || access(g) != tt.want || !g.Peer || g.Tier != "internal" || !g.Expires.Equal(noon.Add(time.Hour)) {
			t.Errorf("%s = %q %+v, %v, want %q", tt.name, access(g), g, err, tt.want)
		}
	}
	_, err := a.Authorize(context.Background(), noon.Add(time.Hour), Request{Certificate: leaf("edge")})
	wantRefusal(t, "ended", err, 401, CodeCertificate)
}

func TestCertificateName(t *testing.T) {
	for want, leaf := range map[string]*x509.Certificate{
		"a.example": {DNSNames: []string{"a.example", "b.example"}, Subject: pkix.Name{CommonName: "c"}},
		"c":         {Subject: pkix.Name{CommonName: "c"}},
		"e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855": {},
	} {
		if got := certificateName(leaf); got != want {
			t.Errorf("name %q, want %q", got, want)
		}
	}
}
