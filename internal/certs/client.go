package certs

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net/http"
	"time"

	"github.com/moqmesh/moqmesh/internal/httpclient"
)

// ClientConfig configures the TLS side of dialling.
type ClientConfig struct {
	// Roots are PEM files with certificate authorities.
	Roots []string
	// SystemRoots adds the system's authorities. Nil means: only if nothing else is trusted.
	SystemRoots *bool
	// Fingerprints are the SHA-256 hashes of accepted certificates in hex. They replace the validation of chain and
	// name.
	Fingerprints []string
	// Cert and Key are the PEM files of the client certificate: both or neither.
	Cert, Key string
	// Insecure accepts any certificate, which allows a man in the middle.
	Insecure bool
	// HostName is sent and verified instead of the dialled host. Empty means the dialled host.
	HostName string
	// Period is the interval at which files are checked in addition to notifications. Zero means 30 s.
	Period time.Duration
	// Log receives events; nil means discard.
	Log *slog.Logger
}

// Client is the TLS configuration for dialling. It is safe for concurrent use.
type Client struct {
	log   *slog.Logger
	trust *replaceable[*trust]
}

// ClientTLS reads the files once, for short-lived programs.
func ClientTLS(ctx context.Context, cfg ClientConfig) (*tls.Config, error) {
	c, err := NewClient(cfg)
	if err != nil {
		return nil, err
	}
	if err := c.Load(ctx); err != nil {
		return nil, err
	}
	return c.TLS(), nil
}

// NewClient validates cfg. It reads no files yet.
func NewClient(cfg ClientConfig) (*Client, error) {
	cfg.Log = cmp.Or(cfg.Log, slog.New(slog.DiscardHandler))
	first, err := newTrust(cfg)
	if err != nil {
		return nil, err
	}
	first.warn()
	return &Client{log: cfg.Log, trust: newReplaceable(first)}, nil
}

// conflicts returns an error for settings that exclude each other.
func (cfg ClientConfig) conflicts() error {
	var errs []error
	refuse := func(bad bool, why string) {
		if bad {
			errs = append(errs, errors.New(why))
		}
	}
	system := cfg.SystemRoots != nil && *cfg.SystemRoots
	none := cfg.SystemRoots != nil && !*cfg.SystemRoots
	roots := system || len(cfg.Roots) > 0
	pinned := len(cfg.Fingerprints) > 0
	refuse(cfg.Insecure && (roots || pinned), "insecure cannot be set together with roots, system roots or fingerprints")
	refuse(pinned && roots, "fingerprints replace roots: set one of them")
	refuse(none && !roots && !pinned && !cfg.Insecure, "nobody is trusted: system roots are off, and there are no roots and no fingerprints")
	refuse((cfg.Cert == "") != (cfg.Key == ""), "a client certificate needs both certificate and key")
	return errors.Join(errs...)
}

// Load reads the files now. After an error at the start the program cannot run; later the current files stay in use.
func (c *Client) Load(ctx context.Context) error { return c.trust.get().load(ctx) }

// Prepare reads the files of another configuration. commit puts it in force for all later dials; until then nothing
// changes.
func (c *Client) Prepare(ctx context.Context, cfg ClientConfig) (commit func(), err error) {
	cfg.Log = c.log
	next, err := newTrust(cfg)
	if err != nil {
		return nil, err
	}
	if err := next.load(ctx); err != nil {
		return nil, err
	}
	return func() {
		next.warn()
		c.trust.put(next)
	}, nil
}

// Run watches the files until ctx ends, and returns its cause. Run it once.
func (c *Client) Run(ctx context.Context) error { return c.trust.run(ctx) }

// TLS returns a configuration with the current roots: get a new one for every dial. protos are the ALPN names in order
// of preference. The server name is empty unless HostName is set.
func (c *Client) TLS(protos ...string) *tls.Config { return c.trust.get().tls(protos) }

// Fingerprint returns the hash of the current client certificate; "" = none.
func (c *Client) Fingerprint() string {
	e, _ := c.Shown()
	return e.SHA256
}

// Shown returns the current client certificate; false = none.
func (c *Client) Shown() (Entry, bool) {
	t := c.trust.get()
	if t.pair == nil || t.pair.Get() == nil {
		return Entry{}, false
	}
	return entry(t.pair.Get(), true), true
}

// HTTPClient returns an HTTP client that uses the current certificates and roots for every new connection. Behind a
// proxy it keeps those of now.
func (c *Client) HTTPClient() *http.Client {
	return &http.Client{Transport: httpclient.New(func() *tls.Config { return c.TLS() })}
}
