// Package servertls turns the tables "tls" and "acme" of a program's settings into the certificates of its listeners.
package servertls

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"sync"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/certs/acme"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/service/expiry"
)

// Where an ACME authority connects to check a name. Only tests change them.
var ChallengeTLS, ChallengeHTTP = ":443", ":80"

// Config holds the settings of the table "tls" by their names, and the table "acme".
type Config struct {
	Cert, Key, ACME, Generate, Root []string
	Authority                       certs.Authority

	// Optional and Proxied are the fields of [acme.Config].
	Optional []string
	Proxied  bool
}

// Enabled reports whether there is a source of certificates.
func (c Config) Enabled() bool { return len(c.Cert)+len(c.ACME)+len(c.Generate) > 0 }

// Validate reports everything that is wrong with c. It reads no files.
func (c Config) Validate() (found config.Problems) {
	found.AddIf(len(c.Cert) != len(c.Key), "tls.cert", "%d certificates and %d keys", len(c.Cert), len(c.Key))
	found.Add("tls.acme", certs.CheckNames(c.ACME))
	for key, err := range c.Authority.Check("acme.", c.ACME) {
		found.Add(key, err)
	}
	return found
}

// CheckFiles reads the files that c names, and reports those that cannot be used.
func (c Config) CheckFiles() (found config.Problems) {
	found.Add("tls.cert", certs.CheckPairs(c.Cert, c.Key)...)
	found.Add("tls.root", certs.CheckRoots(c.Root)...)
	return found
}

// Advice reports certificates that make handshakes expensive.
func (c Config) Advice() (found config.Problems) {
	found.Add("tls.cert", certs.CheckRSA(c.Cert...)...)
	return found
}

// Certificates are those of a program's listeners. The zero value has none.
type Certificates struct {
	Store *certs.Store // nil = the listeners speak plain text

	cfg     Config
	managed *acme.Manager // nil without tls.acme
}

// Open reads the files of a valid configuration.
func (c Config) Open(ctx context.Context, log *slog.Logger) (own Certificates, err error) {
	if !c.Enabled() {
		return own, nil
	}
	own.cfg = c
	sources := certs.Config{Certs: c.Cert, Keys: c.Key, Generate: c.Generate, Roots: c.Root, Web: true, Log: log}
	if len(c.ACME) > 0 {
		own.managed = acme.New(acme.Config{
			Authority: c.Authority, Names: c.ACME, ListenTLS: ChallengeTLS, ListenHTTP: ChallengeHTTP, Forwarded: true,
			Optional: c.Optional, Proxied: c.Proxied, Log: log,
		})
		if err := own.managed.Load(); err != nil {
			return own, fmt.Errorf("tls.acme: %w", err)
		}
		sources.Managed = own.managed
	}
	if own.Store, err = certs.New(sources); err == nil {
		err = own.Store.Load(ctx)
	}
	if err != nil {
		return own, fmt.Errorf("tls.cert: %w", err)
	}
	return own, nil
}

// SetPrecheck sets [acme.Manager.Precheck]. Call it before Run.
func (c Certificates) SetPrecheck(check func(ctx context.Context, name string) error) {
	if c.managed != nil {
		c.managed.Precheck = check
	}
}

// Share calls [acme.Manager.Share].
func (c Certificates) Share(s acme.Shared) {
	if c.managed != nil {
		c.managed.Share(s)
	}
}

// Challenges answers an ACME authority that checks a name over HTTP, and leaves all other requests to next.
func (c Certificates) Challenges(next http.Handler) http.Handler {
	if c.managed == nil {
		return next
	}
	return c.managed.Handler(next)
}

// Run follows the files and renews certificates until ctx ends, and returns its cause.
func (c Certificates) Run(ctx context.Context) error {
	var running sync.WaitGroup
	defer running.Wait()
	if c.managed != nil {
		running.Go(func() { _ = c.managed.Run(ctx) }) // until ctx ends
	}
	if c.Store != nil {
		return c.Store.Run(ctx)
	}
	<-ctx.Done()
	return context.Cause(ctx)
}

// Credentials lists the certificates for an [expiry.Watch].
func (c Certificates) Credentials() []expiry.Credential {
	return expiry.ServerCertificates(c.Store, "tls.cert", len(c.cfg.Cert), "tls.acme", len(c.cfg.ACME))
}
