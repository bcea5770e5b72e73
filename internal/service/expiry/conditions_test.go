package expiry

import (
	"errors"
	"os"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/condition"
	"github.com/moqmesh/moqmesh/internal/test/testcert"
)

func TestConditionsOfCredentials(t *testing.T) {
	const day = 24 * time.Hour
	now, refused := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC), errors.New("refused")
	valid := func(life, left time.Duration) certs.Entry {
		return certs.Entry{NotBefore: now.Add(left - life), NotAfter: now.Add(left)}
	}
	for name, c := range map[string]struct {
		Credential
		want condition.Code
	}{
		"own, when certbot renews":       {Credential{Server: true, Entry: valid(90*day, 29*day)}, ""},
		"own, 13 days left":              {Credential{Server: true, Entry: valid(90*day, 13*day)}, condition.CertificateExpiring},
		"own, expired":                   {Credential{Server: true, Entry: valid(90*day, -time.Second)}, condition.CertificateExpired},
		"ACME, first failure":            {Credential{Server: true, managed: true, Entry: valid(90*day, 29*day), Failure: refused}, condition.CertificateNotRenewed},
		"ACME, renewal put off":          {Credential{Server: true, managed: true, Entry: valid(90*day, 10*day)}, ""},
		"ACME for six days, before that": {Credential{Server: true, managed: true, Entry: valid(6*day, 2*day)}, ""},
		"ACME, overdue without a try":    {Credential{Server: true, managed: true, Entry: valid(90*day, day)}, condition.CertificateNotRenewed},
		"ACME, expired":                  {Credential{Server: true, managed: true, Entry: valid(90*day, -day), Failure: refused}, condition.CertificateExpired},
		"ACME, none yet":                 {Credential{Server: true, managed: true, Failure: refused}, condition.CertificateNotRenewed},
		"a token that is renewed":        {Credential{Entry: valid(3*time.Hour, time.Hour)}, ""},
		"a token, two days left":         {Credential{Entry: valid(365*day, 2*day)}, condition.CredentialExpiring},
	} {
		c.Key = "setting"
		r := Report(now, []Credential{c.Credential, {Entry: valid(day, -day)}}) // the second is a peer's
		var got condition.Code
		for _, raised := range r.Conditions {
			got += raised.Code
		}
		if got != c.want || c.Server && !r.CertificateEnd.Equal(c.NotAfter) {
			t.Errorf("%s: %+v, want %q", name, r, c.want)
		}
	}
}

func TestClientCertificateWithoutItsKey(t *testing.T) {
	ca := testcert.NewCA(t, "authority")
	cert, key := ca.Client(t, "edge").Write(t, t.TempDir(), "client")
	client, err := certs.NewClient(certs.ClientConfig{Cert: cert, Key: key})
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(client.Load(t.Context()), os.Remove(key)); err != nil {
		t.Fatal(err)
	}
	failure := client.Load(t.Context())
	got := Report(time.Now().Add(replaceTime), ClientCertificate(client)).Conditions
	if len(got) != 1 || got[0].Code != condition.CertificateUnusable || got[0].Key != "connect.tls.cert" {
		t.Errorf("after %v the conditions are %v", failure, got)
	}
}
