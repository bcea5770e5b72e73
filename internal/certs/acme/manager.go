// Package acme obtains certificates from an ACME authority (RFC 8555), keeps them in a folder and renews them.
//
// A [Manager] is the [certs.Managed] of one or more stores. It asks for one certificate a name, so that a name that the
// authority refuses costs the others nothing, and proves by TLS-ALPN-01 or HTTP-01 that the host answers to it. Programs
// that share the folder, or a [Shared] store, take turns, answer for each other and use the same certificates.
//
// The protocol is that of the library acmez, on which Caddy's certmagic builds. Certmagic itself makes a relay 11 % larger
// (acmez 1 %), most of it for DNS providers and a second log. Autocert, of the same size as acmez, does not ask the authority
// when to renew (RFC 9773), hides why it refuses, and asks again and again when the disk is full.
package acme

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/singleflight"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/fsutil"
)

// Config configures a Manager.
type Config struct {
	certs.Authority
	// Names are the host names and IP addresses to get certificates for.
	Names []string
	// Optional are those of the names that may no longer lead here. Once the certificate of one has expired it is not served,
	// and failing to get another is no error.
	Optional []string
	// ListenTLS and ListenHTTP are opened while the authority checks a name, for its connections to ports 443 and 80.
	// Empty means that a listener of the program gets them, and uses Answer or Handler.
	ListenTLS, ListenHTTP string
	// Forwarded says that the program also has a listener that uses Answer, to which port 443 may be forwarded. The
	// authority is then asked even if the program may not open the two ports.
	Forwarded bool
	// Proxied says that a proxy has ports 443 and 80, and passes requests for ChallengePath on to Handler. No port is opened.
	Proxied bool
	// Period is the interval at which the folder is read. Zero means a minute.
	Period time.Duration
	// Log receives events; nil means discard.
	Log *slog.Logger
}

// Manager has the certificates of some names. Its methods may be called concurrently, but for Load and Run.
type Manager struct {
	cfg     Config
	folder  folder
	names   atomic.Pointer[[]string]
	renamed chan struct{} // signals Run that there are other names, or another shared store
	certs   atomic.Pointer[[]*tls.Certificate]
	failure atomic.Pointer[error] // see Failure
	serving sync.WaitGroup        // listeners for the authority
	held    map[string]*held      // of Load, and then of Run

	shared     atomic.Pointer[Shared]
	challenges singleflight.Group // queries of the shared store, by name

	// Precheck is called before an order for a name without a valid certificate, and postpones it with an error; nil = none.
	// Set it before Run.
	Precheck func(ctx context.Context, name string) error
}

// New prepares a Manager. It reads no files yet.
func New(cfg Config) *Manager {
	cfg.Log = cmp.Or(cfg.Log, slog.New(slog.DiscardHandler))
	cfg.Period = cmp.Or(cfg.Period, time.Minute)
	m := &Manager{cfg: cfg, folder: folder(cfg.Folder), renamed: make(chan struct{}, 1), held: make(map[string]*held)}
	m.certs.Store(new([]*tls.Certificate))
	m.setNames(cfg.Names)
	return m
}

// Certificates returns those that there are now, in the order of the names.
func (m *Manager) Certificates() []*tls.Certificate { return *m.certs.Load() }

// Failure returns why the last attempt to obtain or renew a certificate has failed; nil = all names that are not optional are
// in order.
func (m *Manager) Failure() error { return *cmp.Or(m.failure.Load(), new(error)) }

// Load reads the certificates that are kept. It asks nobody, and fails only if there can be no folder.
func (m *Manager) Load() error {
	if len(*m.names.Load()) == 0 {
		return nil
	}
	if err := m.folder.open(); err != nil {
		return fmt.Errorf("folder for certificates: %w", err)
	}
	m.readAll()
	return nil
}

// Use replaces the names.
func (m *Manager) Use(names []string) {
	m.setNames(names)
	m.wake()
}

// wake has Run begin its next round now.
func (m *Manager) wake() {
	select {
	case m.renamed <- struct{}{}:
	default:
	}
}

func (m *Manager) setNames(names []string) {
	lower := make([]string, len(names))
	for i, name := range names {
		lower[i], _ = certs.Identifier(name)
	}
	m.names.Store(&lower)
}

// Run obtains and renews certificates until ctx ends, and returns its cause. Run it once, after Load.
func (m *Manager) Run(ctx context.Context) error {
	defer m.serving.Wait()
	for {
		wait := m.round(ctx)
		select {
		case <-m.renamed:
		case <-time.After(wait):
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// round does what is due and returns how long to wait for the next one.
func (m *Manager) round(ctx context.Context) time.Duration {
	wait := m.cfg.Period
	if len(*m.names.Load()) == 0 {
		m.readAll()
		return 24 * time.Hour // until there are names
	}
	if err := m.folder.open(); err != nil {
		m.cfg.Log.Error("no folder for certificates", "err", err)
		m.failure.Store(&err)
		return wait
	}
	m.exchangeAll(ctx)
	for _, h := range m.readAll() {
		now := time.Now()
		if h.cert != nil && !now.Before(h.advise) {
			m.ask(ctx, h, now)
		}
		if h.due(now) && m.passesPrecheck(ctx, h) {
			m.obtain(ctx, h)
		}
		if next := h.next(); next.After(now) {
			wait = min(wait, time.Until(next))
		}
		m.show()
	}
	return max(wait, 10*time.Millisecond)
}

// passesPrecheck reports whether an order may be placed, and otherwise postpones it.
func (m *Manager) passesPrecheck(ctx context.Context, h *held) bool {
	if m.Precheck == nil || h.valid(time.Now()) {
		return true
	}
	err := m.Precheck(ctx, h.name)
	if err == nil {
		return true
	}
	h.err = err
	h.postpone(time.Now())
	return false
}

// readAll takes over certificates that are new in the folder, and returns all names.
func (m *Manager) readAll() (all []*held) {
	known := make(map[string]*held)
	for _, name := range *m.names.Load() {
		h := m.held[name]
		if h == nil {
			h = &held{name: name, optional: slices.Contains(m.cfg.Optional, name)}
			h.refusedBefore(m.folder.refused(name))
		}
		known[name], all = h, append(all, h)
		m.read(h)
	}
	m.held = known
	m.show()
	return all
}

// read takes over a certificate that is new in the folder.
func (m *Manager) read(h *held) {
	cert, kept, err := m.folder.read(h.name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
	case err != nil:
		if h.cert == nil && h.failed == 0 {
			m.cfg.Log.Warn("a kept certificate cannot be used", "name", h.name, "err", err)
		}
	case h.cert == nil:
		wait := h.wait
		h.has(cert, kept)
		// Only the first time: programs with different authorities would replace each other's certificate for ever.
		if from := m.folder.issuer(h.name); from != "" && from != m.cfg.Directory {
			h.renew, h.wait, h.advise = time.Time{}, wait, cert.Leaf.NotAfter
		}
	case !kept.Equal(h.kept):
		h.has(cert, kept)
	}
}

// show puts the certificates in force.
func (m *Manager) show() {
	var all []*tls.Certificate
	var failure error
	for _, name := range *m.names.Load() {
		h := m.held[name]
		if h != nil && h.cert != nil && !h.lapsed(time.Now()) {
			all = append(all, h.cert)
		}
		if h != nil && h.err != nil && !h.optional && failure == nil {
			failure = fmt.Errorf("%s: %w", name, h.err)
		}
	}
	m.failure.Store(&failure)
	m.certs.Store(&all)
}

// turn is how soon to look again while another program asks the authority.
const turn = 2 * time.Second

// obtain asks for a certificate, if it is our turn and no other program has got one.
func (m *Manager) obtain(ctx context.Context, h *held) {
	unlock, err := m.lock(ctx, h.name)
	if errors.Is(err, fsutil.ErrLocked) {
		h.wait = time.Now().Add(turn)
		return
	}
	if err == nil {
		defer unlock()
		if m.read(h); !h.due(time.Now()) {
			return
		}
		err = m.order(ctx, h)
	}
	if err == nil {
		if m.read(h); h.cert != nil {
			m.obtained(h)
			return
		}
		err = errUnusable
	}
	if ctx.Err() != nil {
		return
	}
	now := time.Now()
	h.err = err
	no := refused(err)
	if no {
		_ = m.folder.refuse(h.name, now) // it counts for restarts alone
	}
	wait := h.fail(now, no)
	if answer, ok := errors.AsType[*answerError](err); ok {
		wait = h.retryAfter(now, answer.retry)
	}
	if h.lapsed(now) {
		m.cfg.Log.Info("no certificate for an earlier name; will retry", "name", h.name, "err", err, "wait", wait)
		return
	}
	if h.valid(now) {
		m.cfg.Log.Warn("certificate not renewed; will retry", "name", h.name, "source", m.cfg.Directory, "err", err, "wait", wait, "until", h.cert.Leaf.NotAfter)
		return
	}
	m.cfg.Log.Error("no certificate; will retry", "name", h.name, "source", m.cfg.Directory, "err", err, "wait", wait)
}

// obtained logs a new certificate, and if it is not valid now by our clock.
func (m *Manager) obtained(h *held) {
	leaf := h.cert.Leaf
	m.cfg.Log.Info("certificate obtained", "name", h.name, "sha256", certs.Fingerprint(leaf.Raw), "until", leaf.NotAfter)
	entry := certs.Entry{NotBefore: leaf.NotBefore, NotAfter: leaf.NotAfter}
	if trouble := entry.Trouble(time.Now()); trouble != "" {
		m.cfg.Log.Error("a new certificate is not valid: is the clock off?", "name", h.name, "err", trouble)
	}
}
