package relay

import (
	"context"
	"errors"
	"fmt"
	"reflect"

	"github.com/moqmesh/moqmesh/relay/conf"
)

// Reload applies the settings that can change while the relay runs, all or none, and logs those that
// need a restart. New certificates, authorities and keys are read first; if anything is wrong,
// everything stays as it is. Open sessions stay, unless the new settings would not give them their rights.
func (r *Relay) Reload(next conf.Relay) error {
	r.reloading.Lock()
	defer r.reloading.Unlock()
	running := *r.cfg.Load()
	applied := withLive(running, next)
	commit, err := r.prepare(running, applied)
	if err != nil {
		return fmt.Errorf("reload: %w", err)
	}
	commit()
	for _, c := range conf.Changes(running, applied) {
		r.log.Info("configuration changed", "key", c.Key)
	}
	for _, c := range conf.Changes(applied, next) {
		r.log.Warn("configuration change needs a restart", "key", c.Key)
	}
	return nil
}

// withLive returns the running configuration with those settings of next that package conf
// marks as live.
func withLive(running, next conf.Relay) conf.Relay {
	c := running
	c.Auth, c.Limits, c.Cache, c.Admission = next.Auth, next.Limits, next.Cache, next.Admission
	c.Listen.TLS, c.Connect.TLS = next.Listen.TLS, next.Connect.TLS
	c.Web.HTTPS, c.Web.Page, c.Web.Ingest = next.Web.HTTPS, next.Web.Page, next.Web.Ingest
	c.Web.TrustedProxies = next.Web.TrustedProxies
	c.Web.HTTPS.Listen = running.Web.HTTPS.Listen
	c.Cluster.Connect, c.Cluster.InternalPeers = next.Cluster.Connect, next.Cluster.InternalPeers
	c.Cluster.Protect, c.Cluster.ConnectAPI = next.Cluster.Protect, next.Cluster.ConnectAPI
	c.Log.Level = next.Log.Level
	return c
}

// prepare reads and checks what differs from the running configuration. commit applies it and
// cannot fail.
func (r *Relay) prepare(running, next conf.Relay) (commit func(), err error) {
	var (
		steps []func()
		errs  []error
		ctx   = context.Background() // only files are read
	)
	add := func(step func(), err error) {
		steps, errs = append(steps, step), append(errs, err)
	}
	if names := next.Listen.TLS.ACME; differ(names, running.Listen.TLS.ACME) {
		add(func() { r.acme.Use(names) }, nil)
	}
	if tls := r.listenCerts(next); r.certs != nil && differ(tls, r.listenCerts(running)) {
		add(r.certs.Prepare(ctx, tls))
	}
	if tls := r.httpsCerts(next); r.webCerts != nil && differ(tls, r.httpsCerts(running)) {
		add(r.webCerts.Prepare(ctx, tls))
	}
	if tls := dialCerts(next.Connect.TLS); differ(tls, dialCerts(running.Connect.TLS)) {
		add(r.dials.Prepare(ctx, tls))
	}
	if next.Auth.ScopeFile != running.Auth.ScopeFile {
		file, err := openScopes(ctx, next.Auth.ScopeFile, r.log)
		add(func() { r.scopes.put(file) }, err)
	}
	if differ(next.Access(), running.Access()) || next.Auth.ScopeFile != running.Auth.ScopeFile {
		authorizer, err := r.newAuth(next)
		add(func() { r.useAuth(authorizer) }, err)
	}
	if differ(next.Cluster.Connect, running.Cluster.Connect) {
		static, err := staticPeers(next, r.log)
		add(func() { r.demand.setStatic(static) }, err)
	}
	if next.Cluster.ConnectAPI != running.Cluster.ConnectAPI {
		add(r.cluster.PrepareConnectAPI(next.Cluster.ConnectAPI))
	}
	if differ(next.Cluster.Protect, running.Cluster.Protect) {
		add(func() { r.protection.configure(next.Cluster) }, nil)
	}
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	return func() {
		for _, step := range steps {
			step()
		}
		r.cfg.Store(&next)
		r.sessions.Configure()
		if r.level != nil {
			r.level.Set(next.Log.Level.Level())
		}
	}, nil
}

func differ(a, b any) bool { return !reflect.DeepEqual(a, b) }
