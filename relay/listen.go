package relay

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
	"syscall"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/relay/admin"
	"github.com/moqmesh/moqmesh/relay/conf"
	"github.com/moqmesh/moqmesh/relay/internal/listener"
	"github.com/moqmesh/moqmesh/relay/internal/ops"
	"github.com/moqmesh/moqmesh/relay/internal/web"
)

// Listen reads the certificates and opens all sockets, or none.
func (r *Relay) Listen(ctx context.Context) error {
	if err := r.listen(ctx); err != nil {
		r.closeSockets()
		return err
	}
	return nil
}

func (r *Relay) listen(ctx context.Context) error {
	cfg := r.cfg.Load()
	if err := r.acme.Load(); err != nil {
		return fmt.Errorf("acme.folder: %w", err)
	}
	for _, store := range []*certs.Store{r.certs, r.webCerts, r.adminCerts} {
		if store == nil {
			continue
		}
		if err := store.Load(ctx); err != nil {
			return err
		}
	}
	if err := r.dials.Load(ctx); err != nil {
		return err
	}
	if err := r.listenQUIC(cfg); err != nil {
		return err
	}
	if err := r.listenSockets(cfg); err != nil {
		return err
	}
	if err := r.openSessionLog(cfg.SessionLog); err != nil {
		return err
	}
	r.ops = &ops.Relay{
		Config: r.cfg.Load, Log: r.log, Started: r.started, Draining: r.draining.Load,
		Sessions: r.sessions, SessionLog: r.sessionLog, Origin: r.origin, Cluster: r.cluster, Links: &r.links,
		ScopeFile: r.scopes.get, Addrs: r.Addrs, Listeners: r.accepting,
		Certs: r.certs, WebCerts: r.webCerts, AdminCerts: r.adminCerts, Dials: r.dials,
		Tally: r.tally, Accounts: r.accounts, Source: r.collector,
	}
	return r.listenWeb(cfg)
}

func (r *Relay) listenWeb(cfg *conf.Relay) error {
	public, internal := r.public(), http.NewServeMux()
	public.HandleHealth(internal)
	r.ops.Handle(internal)
	for _, l := range []struct {
		name, key, addr string
		tls             *certs.Store
		handler         http.Handler
	}{
		{"http", "web.http.listen", string(cfg.Web.HTTP.Listen), nil, r.acme.Handler(public.Handler())},
		{"https", "web.https.listen", string(cfg.Web.HTTPS.Listen), r.webCerts, public.Handler()},
		{"internal", "internal.listen", string(cfg.Internal.Listen), nil, internal},
		{"admin", "admin.listen", string(cfg.Admin.Listen), r.adminCerts, admin.Handler(r.ops, r.adminKey.Get)},
	} {
		if l.addr == "" {
			continue
		}
		forClients := l.name == "http" || l.name == "https"
		s, err := listener.ListenHTTP(l.name, l.addr, forClients, l.tls, l.handler, cfg.Listen.Timeout, r.log)
		if err != nil {
			return bindError(l.key, l.addr, err)
		}
		if l.name == "https" {
			s.Refuse = public.Flooded
		}
		r.http = append(r.http, s)
		r.log.Info("listening", "addr", s.Addr().String(), "kind", l.name)
	}
	return nil
}

// public is what clients reach over HTTP.
func (r *Relay) public() *web.Relay {
	var quic net.Addr
	if r.quic != nil {
		quic = r.quic.Addr()
	}
	return &web.Relay{
		Config: r.cfg.Load, Log: r.log, Versions: r.versions, Draining: r.draining.Load, Ready: r.serves,
		QUIC: quic, Certs: r.certs, Authorize: r.authorize, Closed: r.scopes.closed, Origin: r.origin, Sessions: r.sessions,
		Usage: r.usage, Serve: r.serveSession, Handlers: &r.handlers,
	}
}

// bindError names the setting whose address could not be opened, and suggests an IPv4 address if the
// machine has no IPv6.
func bindError(key, addr string, err error) error {
	if host, port, _ := net.SplitHostPort(addr); errors.Is(err, syscall.EAFNOSUPPORT) && strings.Contains(host, ":") {
		return fmt.Errorf("%s: this machine has no IPv6; an IPv4 address such as 0.0.0.0:%s would do: %w", key, port, err)
	}
	return fmt.Errorf("%s: %w", key, err)
}

func (r *Relay) closeSockets() {
	if r.quic != nil {
		ctx, cancel := context.WithCancel(context.Background())
		cancel()
		r.quic.Serve(ctx, nil)
	}
	for _, l := range r.accepting() {
		l.Close()
	}
	r.writeSessions()()
}

// Addrs returns the addresses that Listen opened, by kind: quic, http, https, internal,
// admin, tls, tcp, unix.
func (r *Relay) Addrs() map[string]net.Addr {
	addrs := make(map[string]net.Addr)
	if r.quic != nil {
		addrs["quic"] = r.quic.Addr()
	}
	for _, l := range r.accepting() {
		addrs[l.Name] = l.Addr()
	}
	return addrs
}

// accepting returns the open TCP and Unix listeners.
func (r *Relay) accepting() (all []*listener.Listener) {
	for _, s := range r.http {
		all = append(all, s.Listener)
	}
	for _, l := range r.sockets {
		all = append(all, l.Listener)
	}
	return all
}
