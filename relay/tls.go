package relay

import (
	"context"
	"errors"
	"fmt"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/certs/acme"
	"github.com/moqmesh/moqmesh/internal/source"
	"github.com/moqmesh/moqmesh/relay/admin"
	"github.com/moqmesh/moqmesh/relay/conf"
)

// Settings of TLS, as package certs takes them.

func (r *Relay) listenCerts(cfg conf.Relay) certs.Config {
	c := cfg.Listen.TLS
	return certs.Config{Certs: c.Cert, Keys: c.Key, Managed: r.managed(cfg), Generate: c.Generate, Roots: c.Root}
}

func (r *Relay) httpsCerts(cfg conf.Relay) certs.Config {
	c := cfg.Web.HTTPS
	managed := r.managed(cfg)
	if len(c.Cert) == 0 && managed == nil && r.certs != nil {
		managed = r.certs.Shared()
	}
	return certs.Config{Certs: c.Cert, Keys: c.Key, Managed: managed, Roots: c.Root, Web: true}
}

// managed returns the certificates of listen.tls.acme; nil = there are to be none.
func (r *Relay) managed(cfg conf.Relay) certs.Managed {
	if len(cfg.Listen.TLS.ACME) == 0 {
		return nil
	}
	return r.acme
}

// makeACME prepares the certificates that renew themselves. The authority connects to ports 80 and 443, which our own
// listeners for HTTP and HTTPS get if there are any.
func (r *Relay) makeACME(cfg conf.Relay) {
	c := acme.Config{Authority: cfg.ACME, Names: cfg.Listen.TLS.ACME, Log: r.log}
	if cfg.Web.HTTP.Listen == "" {
		c.ListenHTTP = ":80"
	}
	if cfg.Web.HTTPS.Listen == "" {
		c.ListenTLS = ":443"
	}
	r.acme = acme.New(c)
}

// certified reports whether clients can be shown a certificate.
func (r *Relay) certified() bool { return r.certs == nil || r.certs.SHA256() != "" }

func dialCerts(c conf.ConnectTLS) certs.ClientConfig {
	return certs.ClientConfig{
		Roots: c.Root, SystemRoots: c.SystemRoots, Fingerprints: c.Fingerprint,
		Cert: c.Cert, Key: c.Key, Insecure: c.Insecure, HostName: c.HostName,
	}
}

// makeCerts prepares the certificates of listeners and dials.
func (r *Relay) makeCerts(cfg conf.Relay) (err error) {
	var errs []error
	r.makeACME(cfg)
	forHTTPS := cfg.Web.HTTPS.Listen != "" && len(cfg.Web.HTTPS.Cert)+len(cfg.Listen.TLS.ACME) == 0
	if cfg.Listen.Bind != "" || cfg.Listen.TCP.TLS != "" || forHTTPS {
		c := r.listenCerts(cfg)
		c.Log = r.log
		r.certs, err = certs.New(c)
		errs = append(errs, err)
	}
	if cfg.Web.HTTPS.Listen != "" {
		c := r.httpsCerts(cfg)
		c.Log = r.log
		r.webCerts, err = certs.New(c)
		errs = append(errs, err)
	}
	c := dialCerts(cfg.Connect.TLS)
	c.Log = r.log
	r.dials, err = certs.NewClient(c)
	return errors.Join(append(errs, err)...)
}

// makeAdmin reads the key of the admin port and prepares its certificates.
func (r *Relay) makeAdmin(ctx context.Context, c conf.Admin) (err error) {
	if c.Listen == "" {
		return nil
	}
	r.adminKey, err = source.New(source.Config[string]{
		Locations: []string{c.KeyFile}, Parse: source.One(admin.ParseKey), MaxBytes: 64 << 10, Log: r.log,
	})
	if err == nil {
		err = r.adminKey.Load(ctx)
	}
	if err != nil {
		return fmt.Errorf("admin.key_file: %w", err)
	}
	if c.Cert != "" {
		r.adminCerts, err = certs.New(certs.Config{Certs: []string{c.Cert}, Keys: []string{c.Key}, Web: true, Log: r.log})
	}
	return err
}
