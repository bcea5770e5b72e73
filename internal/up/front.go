package up

import (
	"context"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/forwarded"
	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/internal/service/expiry"
	"github.com/moqmesh/moqmesh/internal/service/httpserve"
	"github.com/moqmesh/moqmesh/internal/up/parts"
	"github.com/moqmesh/moqmesh/internal/up/plan"
)

// maxConnections keeps the connections to the API and the archive within the 28,232 ports that Linux has for them by default.
const maxConnections = 25_000

// router forwards each request on the public port to its part. The first segment of a broadcast's name is a scope
// such as tn_x, so it cannot be one of these.
func (p *layout) router(secret string, holds *parts.Holds) http.Handler {
	to := func(path, scheme, addr, name string) http.Handler {
		return parts.Forward(path, &url.URL{Scheme: scheme, Host: addr, Path: "/"}, "The "+name+" is not answering.")
	}
	// Viewers of live streams get the same data at the same moment, so a trunk makes one write of many.
	live := func(path, addr, name string) http.Handler {
		return parts.ForwardOverTrunk(path, addr, secret, "The "+name+" is not answering.")
	}
	relay := live("/", p.inner.relayWeb, "relay")
	if p.member != nil { // its viewers have other relays to go to, so they are not kept waiting
		return relay
	}
	relay = holds.Guard(plan.RelayPart, relay)
	whip := "http"
	if p.RTMPSPort != 0 { // an ingest with a certificate uses it for WHIP too
		whip = "https"
	}
	api := holds.Guard(plan.ControlPart, to("/", "http", p.inner.api, "control API"))
	byPath := map[string]http.Handler{
		"hls":     holds.Guard(plan.HLSPart, live("/hls/", p.inner.hls, "HLS server")),
		"archive": holds.Guard(plan.ArchivePart, to("/archive/", "http", p.inner.archive, "archive")),
		"fetch":   relay, "announced": relay, "ready": relay, "certificate.sha256": relay, "certificates.json": relay,
	}
	if p.database != nil {
		byPath["up"] = http.HandlerFunc(p.serveJoin)
	}
	if p.WHIPPort != 0 {
		byPath["whip"] = holds.Guard(plan.IngestPart, routeWHIP(to("/", whip, p.inner.whip, "ingest"), to("/whip/", whip, p.inner.whip, "ingest")))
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

// serveFront serves the public TCP port and keeps the certificates, until ctx ends. It takes the port from kept if that has it,
// and leaves it there.
func (m *machine) serveFront(ctx context.Context, handler http.Handler, kept *keptPort) error {
	limit := newFrontLimit(httpserve.ConnectionsWithin(proc.Budget(), maxConnections), m.log)
	check := newNameCheck(m.Settings)
	m.certs.SetPrecheck(m.precheck(check))
	server := httpserve.Server{
		Handler: check.watchRequests(m.certs.Challenges(httpserve.Front(handler))), OnHello: check.watchHello,
		Proxies: forwarded.Trust(m.TrustedProxies), HTTP1ForProxies: true, ReadHeaderTimeout: 10 * time.Second,
		FirstRequestGrace: time.Second, Grace: time.Second,
	}
	if !m.local() && !m.behindProxy() {
		server.TLS = m.certs.Store
	}
	ports, err := httpserve.Listen(ctx, m.log, httpserve.Port{
		Key: m.publicPorts(true)[0].key, Kind: "web", Addr: m.webListen(), Server: server, Clients: limit.clients, Gather: true,
		Open: kept.socket,
	}, httpserve.InternalPort(m.FrontListen, limit.monitoring()))
	if err != nil {
		return err
	}
	if err := kept.keep(ports.Socket("web")); err != nil {
		ports.Close()
		return err
	}
	return ports.Run(ctx, m.certs.Run, m.followCertificate, expiry.Watch{List: m.certs.Credentials, Log: m.log}.Run,
		func(ctx context.Context) error { return m.keepReporting(ctx, &limit.shortages) })
}
