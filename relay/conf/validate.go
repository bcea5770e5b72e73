package conf

import (
	"cmp"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/source"
	"github.com/moqmesh/moqmesh/relay/auth"
	"github.com/moqmesh/moqmesh/token"
)

// Validate reports everything that is wrong with r as one error, a
// [config.Problems] in which each problem names its key. It looks at nothing
// but r: whether files exist and fit together is for [CheckMain] and for
// those who read them.
func (r Relay) Validate() error { return r.problems().Err() }

func (r Relay) problems() config.Problems {
	var c checker
	c.listen(r.Listen)
	c.connect(r.Connect)
	c.quic(r.QUIC)
	c.cluster(r.Cluster)
	c.auth(r)
	c.web(r)
	c.acme(r)
	c.admin(r.Admin)
	c.sessionLog(r.SessionLog)
	c.cache(r.Cache)
	c.limits(r.Limits)
	c.admission(r.Admission)
	c.notNegative("drain_timeout", r.DrainTimeout)
	return c.found
}

// checker collects problems.
type checker struct{ found config.Problems }

// fail records a problem with key when it holds.
func (c *checker) fail(holds bool, key, format string, args ...any) {
	if holds {
		c.found = append(c.found, config.Problem{Key: key, Text: fmt.Sprintf(format, args...)})
	}
}

func (c *checker) notNegative(key string, d time.Duration) {
	c.fail(d < 0, key, "must not be negative")
}

func (c *checker) pairs(table string, certs, keys []string) {
	c.fail(len(certs) != len(keys), table+".cert",
		"%d certificates but %d keys in %s.key: they are paired by position", len(certs), len(keys), table)
}

func (c *checker) versions(key string, list []Version) {
	for _, v := range list {
		c.fail(v.lacking(), key, "%s is not supported by moqmesh", v)
	}
}

func (t ListenTLS) certified() bool { return len(t.Cert)+len(t.Generate)+len(t.ACME) > 0 }

func (c *checker) listen(l Listen) {
	c.pairs("listen.tls", l.TLS.Cert, l.TLS.Key)
	c.versions("listen.version", l.Version)
	c.fail(l.TCP.TLS == tlsOnBind, "listen.tcp.tls", "true needs listen.tcp.bind")
	certified := l.TLS.certified()
	c.fail(l.Bind != "" && !certified, "listen.bind",
		"QUIC needs a certificate: set listen.tls.cert and listen.tls.key, listen.tls.acme, or listen.tls.generate")
	c.fail(l.TCP.TLS != "" && !certified, "listen.tcp.tls", "needs a certificate: set listen.tls.cert and listen.tls.key, listen.tls.acme, or listen.tls.generate")
	c.fail(len(l.TLS.Scopes) > 0 && len(l.TLS.Root) == 0, "listen.tls.scopes", "needs listen.tls.root")
	c.fail(l.Bind == "" && l.TCP == ListenTCP{} && l.Unix.Bind == "", "listen.bind",
		"nothing to listen on: set it, listen.tcp.bind or listen.unix.bind")
	c.notNegative("listen.timeout", l.Timeout)
}

func (c *checker) connect(o Connect) {
	c.versions("connect.version", o.Version)
	t := o.TLS
	trusts := len(t.Root) > 0 || len(t.Fingerprint) > 0 || t.SystemRoots != nil && *t.SystemRoots
	c.fail(t.Insecure && trusts, "connect.tls.insecure",
		"verifies nothing, so it excludes root, fingerprint and system_roots")
	c.fail(len(t.Fingerprint) > 0 && (len(t.Root) > 0 || t.SystemRoots != nil && *t.SystemRoots), "connect.tls.fingerprint",
		"replaces the check of the chain, so it excludes root and system_roots")
	noRoots := t.SystemRoots != nil && !*t.SystemRoots && len(t.Root) == 0
	c.fail(noRoots && len(t.Fingerprint) == 0 && !t.Insecure, "connect.tls.system_roots",
		"leaves nothing to trust: set connect.tls.root or connect.tls.fingerprint")
	c.fail((t.Cert == "") != (t.Key == ""), "connect.tls.cert", "needs connect.tls.key, and the other way round")
	for _, f := range t.Fingerprint {
		_, err := certs.ParseFingerprint(f)
		c.fail(err != nil, "connect.tls.fingerprint", "%v", err)
	}
	c.backoff(o.Backoff)
	c.notNegative("connect.goaway.handover", o.Goaway.Handover)
}

func (c *checker) backoff(b Backoff) {
	c.fail(b.Multiplier < 1, "connect.backoff.multiplier", "must be at least 1")
	c.fail(b.Max < b.Initial, "connect.backoff.max", "must not be below connect.backoff.initial")
}

func (c *checker) quic(q QUIC) {
	c.fail(q.MaxStreams == 0 || q.MaxStreams > 1<<60, "quic.max_streams", "must be from 1 to 2^60")
	c.fail(q.Sockets > 64, "quic.sockets", "must be from 1 to 64, or 0 for a number that fits the cores")
	c.fail(q.IdleTimeout > 0 && q.KeepAlive >= q.IdleTimeout, "quic.keep_alive",
		"must be below quic.idle_timeout, or idle connections die in between")
	c.fail(q.ReceiveWindow > 0 && q.StreamReceiveWindow > q.ReceiveWindow, "quic.stream_receive_window",
		"must not be above quic.receive_window")
}

func (c *checker) cluster(l Cluster) {
	if l.ID != nil {
		c.fail(*l.ID == 0, "cluster.id", "--cluster-id must be non-zero")
		c.fail(*l.ID >= 1<<62, "cluster.id", "--cluster-id must be below 2^62 (wire varint limit), got %d", *l.ID)
	}
	c.fail(l.MaxHops < 1 || l.MaxHops > 32, "cluster.max_hops", "--cluster-max-hops must be from 1 to 32")
	node := l.NodeURL()
	if node != "" {
		_, err := peers.ParseNode(node)
		c.fail(err != nil, "cluster.node", "%v", err)
	}
	c.fail(l.Mesh.On && node == "", "cluster.mesh", "--cluster-mesh needs --cluster-node")
	c.fail(l.Mesh.Node != "" && l.Mesh.Node != node, "cluster.mesh",
		"the released form with a URL conflicts with cluster.node: set cluster.mesh to true")
	if l.ConnectAPI != "" {
		err := source.Check(l.ConnectAPI)
		c.fail(err != nil, "cluster.connect_api", "%v", err)
	}
	_, _, errs := l.Entries()
	for _, err := range errs {
		c.fail(true, "cluster.connect", "%v", err)
	}
	c.notNegative("cluster.linger", l.Linger)
	c.clusterDNS(l)
}

func (c *checker) clusterDNS(l Cluster) {
	d := l.DNS
	if d.URL == "" {
		c.fail(d.TLSName != "" || d.Server != "", "cluster.dns.url", "is needed for cluster.dns.tls_name and cluster.dns.server")
		return
	}
	_, err := peers.ParseDNSName(d.URL, d.TLSName)
	c.fail(err != nil, "cluster.dns.url", "%v", err)
	c.fail(l.Mesh.On, "cluster.dns.url", "cannot be combined with cluster.mesh, which would dial the same relays again")
	c.fail(strings.ContainsAny(d.TLSName, ":/* "), "cluster.dns.tls_name", "want a host name such as relay.example")
	_, err = netip.ParseAddrPort(string(d.Server))
	c.fail(d.Server != "" && err != nil, "cluster.dns.server", "found %q, want an IP address and a port such as 10.96.0.10:53", d.Server)
	c.fail(d.Interval < 100*time.Millisecond, "cluster.dns.interval", "must be at least 100ms")
}

// acme looks at the names and the authority of certificates that renew themselves.
func (c *checker) acme(r Relay) {
	names := r.Listen.TLS.ACME
	err := certs.CheckNames(names)
	c.fail(err != nil, "listen.tls.acme", "%v", err)
	for key, err := range r.ACME.Check("acme.", names) {
		c.fail(true, key, "%v", err)
	}
}

func (c *checker) web(r Relay) {
	w := r.Web
	c.pairs("web.https", w.HTTPS.Cert, w.HTTPS.Key)
	c.fail(w.HTTPS.Listen != "" && len(w.HTTPS.Cert) == 0 && !r.Listen.TLS.certified(), "web.https.listen",
		"needs web.https.cert and web.https.key, or a certificate in listen.tls")
	for _, at := range w.Ingest {
		u, err := url.Parse(at)
		ok := err == nil && u.Host != "" && slices.Contains([]string{"rtmp", "rtmps", "srt"}, u.Scheme)
		c.fail(!ok, "web.ingest", "found %q, want an address such as rtmp://ingest.example.com/live or srt://ingest.example.com:8890", at)
	}
}

func (c *checker) admin(a Admin) {
	c.fail(a.Listen != "" && a.KeyFile == "", "admin.listen", "needs admin.key_file")
	c.fail((a.Cert == "") != (a.Key == ""), "admin.cert", "needs admin.key, and the other way round")
	c.fail(a.Listen != "" && a.Cert == "" && !loopback(a.Listen), "admin.listen",
		"%s can be reached from other machines, so it needs admin.cert and admin.key; or listen on 127.0.0.1", a.Listen)
}

// loopback reports whether only this machine reaches an address.
func loopback(at config.HostPort) bool {
	host, _, _ := net.SplitHostPort(string(at))
	ip := net.ParseIP(host)
	return ip != nil && ip.IsLoopback() || host == "localhost"
}

func (c *checker) sessionLog(s SessionLog) {
	c.fail(s.MaxSize < 64<<10, "session_log.max_size", "must be at least 64KiB")
	c.fail(s.Keep < 0 || s.Keep > 1000, "session_log.keep", "must be from 0 to 1000")
}

func (c *checker) cache(h Cache) {
	c.fail(h.Headroom.Percent >= 100, "cache.headroom", "leaves nothing for the cache")
	c.notNegative("cache.duration", h.Duration)
}

func (c *checker) limits(l Limits) {
	c.fail(l.OpenGroupsPerSubscription == 0, "limits.open_groups_per_subscription", "must be at least 1")
	c.fail(l.QueuePerSession < 64<<10, "limits.queue_per_session", "must be at least 64KiB")
}

func (c *checker) admission(a Admission) {
	c.fail(!(a.Busy > 0 && a.Busy <= 1), "admission.busy", "found %v, want a share above 0 and up to 1", a.Busy)
	c.fail(!(a.Clear > 0 && a.Clear < a.Busy), "admission.clear", "found %v, want a share above 0 and below admission.busy", a.Clear)
	c.notNegative("admission.busy_for", a.BusyFor)
	c.notNegative("admission.clear_for", a.ClearFor)
}

// Access says the settings of access in the words of package auth. What files say is for
// the relay to add.
func (r Relay) Access() auth.Config {
	a := auth.Config{
		Key: r.Auth.Key, KeyDir: r.Auth.KeyDir, RequireExp: r.Auth.RequireExp, Prefixes: r.Auth.Prefixes,
		Public: r.Auth.Public, PublicPublish: r.Auth.PublicPublish, PublicSubscribe: r.Auth.PublicSubscribe,
		API: r.Auth.API, URL: r.Auth.URL, Node: cmp.Or(r.Stats.Node, r.Cluster.NodeURL()), Domains: r.Auth.Domains, MTLSTier: r.Auth.MTLSTier,
		ClientRoots: len(r.Listen.TLS.Root) > 0 || len(r.Web.HTTPS.Root) > 0,
		Scopes:      r.Listen.TLS.Scopes,
	}
	for _, p := range r.Cluster.InternalPeers {
		a.InternalPeers = append(a.InternalPeers, p.Prefix)
	}
	return a
}

func (c *checker) auth(r Relay) {
	a := r.Access()
	if r.Auth.ScopeFile != "" {
		a.ScopeFile = func() *token.ScopeFile { return nil } // there will be one
	}
	for _, f := range a.Check() {
		c.fail(true, f.Key, "%v", f.Err)
	}
}
