package httpgate

import (
	"cmp"
	"net/http"
	"net/netip"
	"strings"

	"github.com/moqmesh/moqmesh/internal/usage"
	"github.com/moqmesh/moqmesh/relay/auth"
	"github.com/moqmesh/moqmesh/relay/sessionlog"
)

// Response meters a body from its first byte on.
type Response struct {
	http.ResponseWriter
	// Sent is the number of bytes of the body so far.
	Sent int64

	gate    *Gate
	client  usage.Client
	head    bool
	metered *usage.Request
}

// Meter wraps the response to a request, whose body is billed to the holder of a grant. The caller must call End.
func (g *Gate) Meter(w http.ResponseWriter, r *http.Request, grant auth.Grant) *Response {
	// As at a relay, the account is that of the scope file, or else the first segment of the path.
	first, _, _ := strings.Cut(grant.Root, "/")
	c := usage.Client{Scope: cmp.Or(grant.Scope, first), TokenID: grant.TokenID, Subject: grant.Holder, Kind: sessionlog.Viewer}
	if grant.Peer {
		c.Kind = sessionlog.Peer
	}
	if g.addresses {
		if remote, err := netip.ParseAddrPort(r.RemoteAddr); err == nil {
			c.Address = remote.Addr().Unmap().String()
		}
	}
	return &Response{ResponseWriter: w, gate: g, client: c, head: r.Method == http.MethodHead}
}

// Unwrap is for [http.ResponseController].
func (r *Response) Unwrap() http.ResponseWriter { return r.ResponseWriter }

func (r *Response) Write(p []byte) (int, error) {
	n, err := r.ResponseWriter.Write(p)
	if n == 0 || r.head { // net/http discards the body of a HEAD without an error
		return n, err
	}
	if r.Sent == 0 {
		r.metered = r.gate.meter.Request(r.client)
	}
	r.Sent += int64(n)
	r.metered.Sent(n)
	r.gate.sent.Add(uint64(n))
	return n, err
}

// End stops metering.
func (r *Response) End() { r.metered.End() }

// Transfer meters what a service sends outside a response. The caller counts bytes with sent, and must call end.
func (g *Gate) Transfer(c usage.Client) (sent func(bytes int), end func()) {
	metered := g.meter.Request(c)
	return func(n int) { metered.Sent(n); g.sent.Add(uint64(n)) }, metered.End
}

// Sent returns the bytes of all responses and transfers so far.
func (g *Gate) Sent() uint64 { return g.sent.Load() }

// CORS lets pages of any origin read a response, errors included, and answers preflight requests. It reports whether the
// request has been answered. methods are those that the service allows, such as "GET, HEAD".
func CORS(w http.ResponseWriter, r *http.Request, methods string) (answered bool) {
	h := w.Header()
	h["Access-Control-Allow-Origin"], h["Access-Control-Expose-Headers"] = anyOrigin, exposed
	if r.Method != http.MethodOptions {
		return false
	}
	h.Set("Access-Control-Allow-Methods", methods)
	h.Set("Access-Control-Allow-Headers", "Authorization, Range, *")
	h.Set("Access-Control-Max-Age", "86400")
	w.WriteHeader(http.StatusNoContent)
	return true
}

// Values of headers, shared by all responses. "*" exposes every header to a request without cookies (Fetch standard, "HTTP
// responses" of the CORS protocol); the names are for players on browsers too old to know it.
var anyOrigin, exposed = []string{"*"}, []string{"Age, Date, Content-Range, *"}
