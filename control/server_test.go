package control

import (
	"crypto/tls"
	"net/http"
	"net/netip"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/service/httpserve"
	"github.com/moqmesh/moqmesh/internal/test/testacme"
	"github.com/moqmesh/moqmesh/internal/test/testcert"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// TestTLS: the API serves HTTPS. With a client certificate a relay can read its peers, but nothing else.
func TestTLS(t *testing.T) {
	cfg, dir := fleetSettings(t), t.TempDir()
	ca := testcert.NewCA(t, "fleet")
	cert, key := ca.Server(t, "127.0.0.1").Write(t, dir, "api")
	cfg.TLSCert, cfg.TLSKey, cfg.TLSRoots = []string{cert}, []string{key}, []string{ca.Write(t, dir, "ca")}
	i := start(t, cfg)
	dial := func(cert, key string) *http.Client {
		t.Helper()
		c, err := certs.ClientTLS(t.Context(), certs.ClientConfig{Roots: cfg.TLSRoots, Cert: cert, Key: key})
		if err != nil {
			t.Fatal(err)
		}
		transport := &http.Transport{TLSClientConfig: c, ForceAttemptHTTP2: true}
		t.Cleanup(transport.CloseIdleConnections)
		return &http.Client{Transport: transport}
	}
	const ask = "/v1/cluster/connect?node=https://edge1.west.example"
	i.client = dial("", "")
	i.call("GET", "/health", "", "").want(200)
	i.call("GET", ask, "", "").want(401)
	i.client = dial(ca.Client(t, "edge1").Write(t, dir, "relay"))
	if a := i.call("GET", ask, "", "").want(200); !strings.Contains(a.body, "origin.west.example") {
		t.Errorf("peers: %s", a.body)
	}
	i.call("GET", "/v1/fleet", "", "").want(401)
}

// TestCertificateFromAnAuthority: an ACME authority checks the name at the API's own port, and the API then serves HTTPS.
func TestCertificateFromAnAuthority(t *testing.T) {
	testtool.Slow(t)
	a, cfg := testacme.New(t), settings(t)
	cfg.TLSACME = []string{"api.example"}
	cfg.ACME = certs.Authority{Directory: a.Directory, Root: a.Root, Folder: t.TempDir()}
	i := start(t, cfg)
	a.Start(t, 1, int(netip.MustParseAddrPort(i.s.Addrs()["public"]).Port()))
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: a.Issuers(t), ServerName: "api.example"}, DisableKeepAlives: true}
	client := &http.Client{Transport: transport}
	eventually(t, "HTTPS", func() bool {
		res, err := client.Get("https://" + i.s.Addrs()["public"] + "/health")
		if err != nil {
			return false
		}
		res.Body.Close()
		return res.StatusCode == http.StatusOK
	})
}

// TestHeadersAreBounded: headers over httpserve.MaxHeaderBytes are rejected.
func TestHeadersAreBounded(t *testing.T) {
	i := start(t, settings(t))
	i.call("GET", "/health", "", "", "X-Long", strings.Repeat("x", httpserve.MaxHeaderBytes+8<<10)).want(431)
}
