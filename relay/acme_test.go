package relay

import (
	"crypto/tls"
	"crypto/x509"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/test/testacme"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/relay/conf"
)

// named dials a relay by the name in its certificate.
func named(roots *x509.CertPool) func(*client.Config) {
	return func(c *client.Config) { c.Dial.TLS = &tls.Config{RootCAs: roots, ServerName: "relay.example"} }
}

// A relay comes up while its authority is down. Once that is there QUIC, WebTransport and HTTPS have one certificate, and
// sessions stay when it is renewed.
func TestCertificatesFromAnAuthority(t *testing.T) {
	testtool.Slow(t)
	a := testacme.New(t)
	a.Life = 15 * time.Second
	n := start(t, func(c *conf.Relay) {
		c.Listen.TLS.Generate, c.Listen.TLS.ACME = nil, []string{"relay.example"}
		c.Web.HTTPS.Listen = "127.0.0.1:0"
		c.ACME = certs.Authority{Directory: a.Directory, Root: a.Root, Folder: filepath.Join(t.TempDir(), "acme")}
	})
	if status, _ := get(t, n.url("internal", "/ready")); status != 503 || n.Ready() {
		t.Errorf("/ready = %d without a certificate, want 503", status)
	}
	eventually(t, "the log says why", func() bool {
		return strings.Contains(n.log.String(), "no certificate; will retry") && strings.Contains(n.log.String(), "connection refused")
	})
	a.Start(t, testacme.Port(n.Addrs()["http"]), testacme.Port(n.Addrs()["https"]))
	eventually(t, "ready", n.Ready)

	roots := a.Issuers(t)
	p := dial(t, n.url("moqt", "/"), named(roots))
	write(t, p.publish(t, "cam", "video"), 0, "hello")
	v := dial(t, n.url("https", "/"), named(roots)).view(t, "cam", "video")
	expect(t, v, 0, "hello")
	first := n.certs.SHA256()
	c, err := tls.Dial("tcp", n.Addrs()["https"].String(), &tls.Config{RootCAs: roots, ServerName: "relay.example"})
	if err != nil {
		t.Fatal(err)
	}
	c.Close()
	eventually(t, "another certificate", func() bool { return n.certs.SHA256() != first })
	select {
	case <-p.gone:
		t.Errorf("the session has ended with the certificate: %v", p.why)
	default:
	}
	if end := n.metric(t, `moqmesh_relay_certificate_end_timestamp_seconds{listener="quic"}`); end == "0" {
		t.Error("the metric shows no certificate")
	}
}
