package httpserve

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"os"
	"time"

	"github.com/moqmesh/moqmesh/internal/unsent"
)

// BehindFront is set in the environment of a program whose public requests all come through a [Front]. Other programs
// ignore accountHeader, because not every proxy can handle an interim response. The value is the secret with which the front
// opens a trunk.
const BehindFront = "MOQMESH_BEHIND_FRONT"

// accountHeader holds a query-escaped account. In a request it is the account that the front has for the client's
// connection. If a server authorises the request for another, it says so at once in a 102 response (RFC 9110, section 15.2),
// since the final one may take seconds. The front never takes the header from a client, so an account cannot be forged.
const accountHeader = "Moqmesh-Account"

// ErrEvicted is the cause of a request's context when [Front] has to give up its connection.
var ErrEvicted = errors.New("the server has too many connections, and this account has the most")

// evictionGrace is how long an evicted connection stays open for the answer to its requests.
const evictionGrace = time.Second

// Front wraps a reverse proxy whose port has [Clients]. It counts each connection against the account for which a server
// behind the proxy has called [Claim]. When a connection is evicted, its requests end with [ErrEvicted].
func Front(proxy http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c, ok := r.Context().Value(clientKey{}).(*client)
		if !ok {
			proxy.ServeHTTP(w, r)
			return
		}
		ctx, cancel := context.WithCancelCause(r.Context())
		defer cancel(nil)
		out := r.WithContext(ctx) // the header is shared, but net/http has read what it needs of it
		out.Header.Set(accountHeader, url.QueryEscape(c.beginForward(r, cancel)))
		defer c.endForward(r)
		proxy.ServeHTTP(claimWriter{w, c, r.ProtoMajor == 1}, out)
	})
}

// beginForward notes a request that is being forwarded, and returns the connection's account.
func (c *client) beginForward(r *http.Request, cancel context.CancelCauseFunc) (account string) {
	c.all.mu.Lock()
	defer c.all.mu.Unlock()
	if !c.all.pool.Has(c) {
		cancel(ErrEvicted)
	}
	if c.forwarded == nil {
		c.forwarded = make(map[*http.Request]context.CancelCauseFunc)
	}
	c.forwarded[r] = cancel
	return c.account
}

func (c *client) endForward(r *http.Request) {
	c.all.mu.Lock()
	defer c.all.mu.Unlock()
	delete(c.forwarded, r)
}

// explainEviction ends the forwarded requests of an evicted connection, and closes it a moment later. It returns false if
// there are none, or if too many connections are leaving already.
func (c *client) explainEviction() bool {
	c.all.mu.Lock()
	defer c.all.mu.Unlock()
	if len(c.forwarded) == 0 || c.all.leaving.Load() > c.all.limit/2 {
		return false
	}
	for _, cancel := range c.forwarded {
		cancel(ErrEvicted)
	}
	c.all.leaving.Add(1)
	c.grace = time.AfterFunc(evictionGrace, func() {
		c.all.leaving.Add(-1)
		c.reset()
	})
	return true
}

// claimWriter takes the interim responses with accountHeader out of what a proxy writes.
type claimWriter struct {
	http.ResponseWriter
	client *client
	alone  bool // whether the response has its connection to itself, as in HTTP/1
}

// smallWrite is the size of net/http's buffer for a connection of HTTP/1.
const smallWrite = 4 << 10

// Write passes a large piece of a response to the kernel at once. net/http and TLS would split it into several calls.
func (w claimWriter) Write(p []byte) (n int, err error) {
	if !w.alone || len(p) <= smallWrite {
		return w.ResponseWriter.Write(p)
	}
	err = unsent.NewLimiter(w.client).Gather(func() (err error) {
		if n, err = w.ResponseWriter.Write(p); err != nil {
			return err
		}
		return http.NewResponseController(w.ResponseWriter).Flush()
	})
	return n, err
}

func (w claimWriter) WriteHeader(status int) {
	account, err := url.QueryUnescape(w.Header().Get(accountHeader))
	if status == http.StatusProcessing && err == nil {
		w.client.claim(account)
		return
	}
	w.ResponseWriter.WriteHeader(status)
}

// Unwrap is for [http.ResponseController].
func (w claimWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

type frontKey struct{}

// frontLink is the way from a request's handler to the front.
type frontLink struct {
	w     http.ResponseWriter
	known string // what the front has in accountHeader
}

// linkToFront lets [Claim] reach the front, if this program is behind one.
func linkToFront(next http.Handler) http.Handler {
	if os.Getenv(BehindFront) == "" {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if known := r.Header.Values(accountHeader); known != nil {
			r = r.WithContext(context.WithValue(r.Context(), frontKey{}, &frontLink{w, known[0]}))
		}
		next.ServeHTTP(w, r)
	})
}

func (l *frontLink) tell(account string) {
	escaped := url.QueryEscape(account)
	if escaped == l.known {
		return
	}
	l.known = escaped
	l.w.Header().Set(accountHeader, escaped)
	l.w.WriteHeader(http.StatusProcessing)
	l.w.Header().Del(accountHeader) // net/http would repeat it in the final response
}
