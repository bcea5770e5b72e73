package up

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/internal/service/expiry"
	"github.com/moqmesh/moqmesh/internal/service/httpserve"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/internal/up/parts"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

const (
	// maxConnections keeps the connections to the API and the archive within the 28,232 ports that Linux has for them by default.
	maxConnections = 25_000
	dnsPeriod      = 5 * time.Second
	sharePeriod    = 250 * time.Millisecond
)

// router forwards each request on the public port to its part. The first segment of a broadcast's name is a scope
// such as tn_x, so it cannot be one of these.
func (p *layout) router(secret string) http.Handler {
	to := func(path, scheme, addr, name string) http.Handler {
		return parts.Forward(path, &url.URL{Scheme: scheme, Host: addr, Path: "/"}, "The "+name+" is not answering.")
	}
	// Viewers of live streams get the same data at the same moment, so a trunk makes one write of many.
	live := func(path, addr, name string) http.Handler {
		return parts.ForwardOverTrunk(path, addr, secret, "The "+name+" is not answering.")
	}
	relay := live("/", p.inner.relayWeb, "relay")
	if p.member != nil {
		return relay
	}
	whip := "http"
	if p.RTMPSPort != 0 { // an ingest with a certificate uses it for WHIP too
		whip = "https"
	}
	api := to("/", "http", p.inner.api, "control API")
	byPath := map[string]http.Handler{
		"hls": live("/hls/", p.inner.hls, "HLS server"), "archive": to("/archive/", "http", p.inner.archive, "archive"),
		"fetch": relay, "announced": relay, "ready": relay, "certificate.sha256": relay, "certificates.json": relay,
	}
	if p.WHIPPort != 0 {
		byPath["whip"] = routeWHIP(to("/", whip, p.inner.whip, "ingest"), to("/whip/", whip, p.inner.whip, "ingest"))
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		first, _, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
		switch {
		case strings.EqualFold(r.Header.Get("Upgrade"), "websocket"):
			relay.ServeHTTP(w, r)
		case byPath[first] != nil:
			byPath[first].ServeHTTP(w, r)
		default:
			api.ServeHTTP(w, r)
		}
	})
}

// routeWHIP forwards a path as it is, since the ingest's own endpoints begin with /whip. Up to 0.4.0 that segment was
// stripped, so encoders were set to /whip/whip/NAME or /whip/NAME/whip. Those are still stripped.
func routeWHIP(unchanged, stripped http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		rest := strings.Trim(strings.TrimPrefix(r.URL.Path, "/whip"), "/")
		if strings.HasPrefix(rest+"/", "whip/") || strings.HasSuffix(rest, "/whip") {
			stripped.ServeHTTP(w, r)
		} else {
			unchanged.ServeHTTP(w, r)
		}
	})
}

// serveFront serves the public TCP port and keeps the certificate, until ctx ends. It takes the port from kept if that has it,
// and leaves it there.
func (m *machine) serveFront(ctx context.Context, handler http.Handler, kept *keptPort) error {
	limit := newFrontLimit(httpserve.ConnectionsWithin(proc.Budget(), maxConnections), m.log)
	server := httpserve.Server{Handler: httpserve.Front(handler), ReadHeaderTimeout: 10 * time.Second, Grace: time.Second}
	if !m.local() {
		server.TLS = m.certs.Store
	}
	ports, err := httpserve.Listen(ctx, m.log, httpserve.Port{
		Key: "port", Kind: "web", Addr: config.HostPort(m.listen(m.Port)), Server: server, Clients: limit.clients, Gather: true,
		Open: kept.socket,
	}, httpserve.InternalPort(m.FrontListen, limit.monitoring()))
	if err != nil {
		return err
	}
	if err := kept.keep(ports.Socket("web")); err != nil {
		ports.Close()
		return err
	}
	// The check uses the socket that is served afterwards. A second one might fail to bind, because parts are starting,
	// and each holds a copy of the first between fork and exec.
	if err := m.awaitName(ctx, ports.Socket("web")); err != nil {
		ports.Close()
		return err
	}
	return ports.Run(ctx, m.certs.Run, m.followCertificate, expiry.Watch{List: m.certs.Credentials, Log: m.log}.Run,
		func(ctx context.Context) error { return m.reportShortages(ctx, &limit.shortages) })
}

// awaitName holds the first order of a certificate back while the name is known to lead elsewhere: after a refused
// order the next one waits for half an hour.
func (m *machine) awaitName(ctx context.Context, ln *net.TCPListener) error {
	if m.certs.Store.SHA256() != "" {
		return nil
	}
	for said := ""; ; {
		doubt, err := checkName(ctx, m.Name, ln)
		if err == nil {
			if doubt != nil {
				m.say("%v.", doubt)
			}
			m.say("Requesting a certificate for %s.", m.Name)
			return nil
		}
		if err.Error() != said && ctx.Err() == nil {
			said = err.Error()
			m.say("%s. The certificate will be requested as soon as that is done.", said)
		}
		if err := timing.Sleep(ctx, dnsPeriod); err != nil {
			return err
		}
	}
}

// followCertificate passes each new certificate on to the parts, and closes m.certified after the first.
func (m *machine) followCertificate(ctx context.Context) error {
	shared, failed := "", ""
	for range timing.Ticks(ctx, sharePeriod) {
		current := m.certs.Store.SHA256()
		if current == shared || current == "" {
			continue
		}
		if err := m.shareCertificate(); err != nil {
			if failed != current {
				m.say("The relay cannot be given the new certificate: %v.", err)
			}
			failed = current
			continue
		}
		if shared == "" {
			close(m.certified)
		}
		shared = current
	}
	return context.Cause(ctx)
}

// shareCertificate writes the certificate and its key into the file that the parts watch. Until the first one has
// been issued they get a self-signed one.
func (m *machine) shareCertificate() error {
	if m.certs.Store.SHA256() == "" {
		cert, key, err := certs.SelfSigned([]string{m.Name}, time.Now())
		if err != nil {
			return err
		}
		return m.folder.Write(state.Certificate, string(cert)+string(key))
	}
	cert, err := m.certs.Store.GetCertificate(&tls.ClientHelloInfo{ServerName: m.Name})
	if err != nil {
		return err
	}
	if err := cert.Leaf.VerifyHostname(m.Name); err != nil {
		return fmt.Errorf("tls.cert: %w", err)
	}
	key, err := x509.MarshalPKCS8PrivateKey(cert.PrivateKey)
	if err != nil {
		return err
	}
	var chain []byte
	for _, der := range cert.Certificate {
		chain = append(chain, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	}
	return m.folder.Write(state.Certificate, string(chain)+string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})))
}
