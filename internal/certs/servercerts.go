package certs

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/source"
)

// serverCerts are the certificates and authorities of one server configuration.
type serverCerts struct {
	files
	pairs   *source.Source[[]*tls.Certificate] // from files; nil = none
	managed Managed                            // nil = none
	roots   *source.Source[*x509.CertPool]     // for client certificates; nil = none are asked for
	hosts   []string                           // of the generated certificate
	own     atomic.Pointer[generated]          // nil before the first advance, and without hosts
}

// newServerCerts validates cfg. It reads and generates nothing yet.
func newServerCerts(cfg Config) (*serverCerts, error) {
	o := &serverCerts{hosts: cfg.Generate, managed: cfg.Managed}
	locations, err := pairLocations(cfg.Certs, cfg.Keys)
	if err != nil {
		return nil, err
	}
	if len(locations) == 0 && len(cfg.Generate) == 0 && cfg.Managed == nil {
		return nil, errors.New("neither certificate files nor hosts to generate a certificate for")
	}
	if len(locations) > 0 {
		if o.pairs, err = newPairs(locations, cfg.Web, cfg.Log, cfg.Period); err != nil {
			return nil, err
		}
		o.files = append(o.files, o.pairs)
	}
	if len(cfg.Roots) > 0 {
		if o.roots, err = newRoots(cfg.Roots, noRoots, cfg.Log, cfg.Period); err != nil {
			return nil, err
		}
		o.files = append(o.files, o.roots)
	}
	return o, nil
}

func newPairs(locations []string, web bool, log *slog.Logger, period time.Duration) (*source.Source[[]*tls.Certificate], error) {
	reloading, failed := "reloading server certificates", "failed to reload server certificates"
	if web {
		reloading, failed = "reloading web certificate", "failed to reload web certificate"
	}
	return source.New(source.Config[[]*tls.Certificate]{
		Locations: locations,
		Parse:     func(docs [][]byte) ([]*tls.Certificate, error) { return parsePairs(locations, docs, log) },
		Period:    period,
		Log:       log,
		Lines: source.Lines{
			Reloading: reloading, Reloaded: "certificates reloaded",
			Unreadable: failed, Refused: failed, Unwatched: unwatched,
		},
	})
}

// advance updates the generated certificates, and returns a new one. Call it from one goroutine at a time.
func (o *serverCerts) advance(now time.Time) (made *x509.Certificate, err error) {
	if len(o.hosts) == 0 {
		return nil, nil
	}
	own := generated{hosts: o.hosts}
	if old := o.own.Load(); old != nil {
		own = *old
	}
	next, renewed, err := own.advance(now)
	if err != nil {
		return nil, err
	}
	o.own.Store(&next)
	if renewed {
		made = next.certs[0].Leaf
	}
	return made, nil
}

// inherit takes over the generated certificates of old: for the same hosts all, otherwise those to be listed until they
// expire.
func (o *serverCerts) inherit(old *serverCerts) {
	was := old.own.Load()
	switch {
	case was == nil || len(o.hosts) == 0:
	case slices.Equal(o.hosts, old.hosts):
		o.own.Store(was)
	default:
		own := *o.own.Load()
		own.certs = append(own.certs[:1:1], was.certs...)
		o.own.Store(&own)
	}
}

// serving returns the certificates used for handshakes, in the order of the configuration.
func (o *serverCerts) serving() []*tls.Certificate {
	var all []*tls.Certificate
	if o.pairs != nil {
		all = o.pairs.Get()
	}
	if o.managed != nil {
		all = append(all[:len(all):len(all)], o.managed.Certificates()...)
	}
	if own := o.own.Load(); own != nil {
		all = append(all[:len(all):len(all)], own.certs[0])
	}
	return all
}

// retired returns replaced generated certificates that have not expired, newest first.
func (o *serverCerts) retired() []*tls.Certificate {
	if own := o.own.Load(); own != nil {
		return own.certs[1:]
	}
	return nil
}
