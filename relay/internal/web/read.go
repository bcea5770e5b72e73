package web

import (
	"context"
	"net/http"
	"sync"

	"github.com/moqmesh/moqmesh/internal/usage"
	"github.com/moqmesh/moqmesh/relay/auth"
	"github.com/moqmesh/moqmesh/relay/internal/sessions"
	"github.com/moqmesh/moqmesh/relay/sessionlog"
)

// read is the response to an authorised request. It meters the body from its first byte on.
type read struct {
	http.ResponseWriter
	relay   *Relay
	req     *http.Request
	grant   auth.Grant
	metered *usage.Request
	sent    uint64
}

// beginRead wraps a response. The caller must call end.
func (r *Relay) beginRead(w http.ResponseWriter, req *http.Request, g auth.Grant) *read {
	r.Handlers.Add(1) // the meter runs until the request has ended
	return &read{ResponseWriter: w, relay: r, req: req, grant: g}
}

// Unwrap is for [http.ResponseController].
func (d *read) Unwrap() http.ResponseWriter { return d.ResponseWriter }

func (d *read) Write(p []byte) (int, error) {
	n, err := d.ResponseWriter.Write(p)
	if n == 0 || d.req.Method == http.MethodHead { // net/http discards the body of a HEAD without an error
		return n, err
	}
	if d.sent == 0 {
		d.metered = d.relay.Usage.Request(d.client())
	}
	d.sent += uint64(n)
	d.metered.Sent(n)
	return n, err
}

func (d *read) client() usage.Client {
	g := d.grant
	c := usage.Client{Scope: sessions.ScopeOf(g), TokenID: g.TokenID, Subject: g.Holder, Kind: sessionlog.Viewer}
	if g.Peer {
		c.Kind = sessionlog.Peer
	}
	if remote := d.relay.requestOf(d.req, "", "http").Remote; d.relay.Config().SessionLog.Addresses && remote.IsValid() {
		c.Address = remote.Addr().String()
	}
	return c
}

// end stops metering and ends the grant's lease. The client does not wait for the service.
func (d *read) end() {
	defer d.relay.Handlers.Done()
	d.metered.End()
	if lease := d.grant.Lease; lease != nil {
		ctx := context.WithoutCancel(d.req.Context())
		d.relay.Handlers.Go(func() { lease.End(ctx, "done", d.sent, 0) })
	}
}

// holding returns a context that ends with a grant, which is renewed until release is called.
func holding(ctx context.Context, g auth.Grant) (held context.Context, release func()) {
	switch {
	case g.Lease != nil:
		held, cancel := context.WithCancel(ctx)
		var keeping sync.WaitGroup
		keeping.Go(func() {
			g.Lease.Keep(held)
			cancel()
		})
		return held, func() { cancel(); keeping.Wait() }
	case !g.Expires.IsZero():
		return context.WithDeadline(ctx, g.Expires)
	}
	return ctx, func() {}
}
