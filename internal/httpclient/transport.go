// Package httpclient has the HTTP transport with which all parts call the control API. It gives up connections that have gone
// silent, and finds the address that works among those of a name.
package httpclient

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"net/http/httptrace"
	"sync"
	"time"
)

const (
	// checkAfter is how long a call waits on a kept connection before the transport checks that the server is still there.
	checkAfter = 500 * time.Millisecond
	// maxIdle is how many connections are kept for each server. A part makes fewer calls at a time, except in bursts.
	maxIdle = 8
	// idleTimeout is how long an unused connection is kept.
	idleTimeout = time.Minute
)

// Default is the transport for servers whose certificates the system trusts.
var Default = New(nil)

// Transport is an [http.RoundTripper] for servers that may vanish without closing their connections.
//
// It speaks HTTP/1.1 only. There each call has a connection to itself, which net/http closes when the call times out. With
// HTTP/2 it resets the stream and keeps sending on the connection, until TCP gives up a quarter of an hour later.
type Transport struct {
	*http.Transport
	dialer *dialer
}

// New returns a transport that calls trust for the TLS settings of each new connection; nil = the system's. Behind a proxy it
// keeps the first settings.
func New(trust func() *tls.Config) *Transport {
	d := &dialer{trust: trust, lookup: net.DefaultResolver.LookupHost}
	t := &http.Transport{
		Proxy:               http.ProxyFromEnvironment,
		Protocols:           new(http.Protocols),
		TLSClientConfig:     d.tlsConfig(),
		TLSHandshakeTimeout: dialTimeout,
		MaxIdleConnsPerHost: maxIdle,
		IdleConnTimeout:     idleTimeout,
		DialContext: func(ctx context.Context, _, address string) (net.Conn, error) {
			return d.dial(ctx, server{address: address})
		},
		DialTLSContext: func(ctx context.Context, _, address string) (net.Conn, error) {
			return d.dial(ctx, server{address: address, tls: true})
		},
	}
	t.Protocols.SetHTTP1(true)
	return &Transport{Transport: t, dialer: d}
}

// repeatableHeader makes net/http send a request again if its kept connection breaks. Without a value it is not sent.
const repeatableHeader = "Idempotency-Key"

// MarkRepeatable says that a request does no harm if it arrives twice, like a GET.
func MarkRepeatable(r *http.Request) { r.Header[repeatableHeader] = nil }

func repeatable(r *http.Request) bool {
	_, marked := r.Header[repeatableHeader]
	return marked || r.Method == http.MethodGet
}

// RoundTrip makes one call. A repeatable one moves to another address of the server if that of its connection has gone silent.
// After a failure, the next call uses a new connection and tries the other addresses first.
func (t *Transport) RoundTrip(r *http.Request) (*http.Response, error) {
	waiting, answered := context.WithCancel(r.Context())
	defer answered()
	var mu sync.Mutex // guards used
	var used *conn
	trace := &httptrace.ClientTrace{GotConn: func(got httptrace.GotConnInfo) {
		mu.Lock()
		defer mu.Unlock()
		used = unwrap(got.Conn)
		if used != nil && got.Reused && repeatable(r) {
			go t.watch(waiting, used)
		}
	}}
	res, err := t.Transport.RoundTrip(r.WithContext(httptrace.WithClientTrace(r.Context(), trace)))
	mu.Lock()
	defer mu.Unlock()
	if err != nil && used != nil && !errors.Is(r.Context().Err(), context.Canceled) {
		t.dialer.noteFailure(used.ip)
		t.CloseIdleConnections()
	}
	return res, err
}

// watch closes a connection on which a call waits, if the server has moved. net/http then repeats the call. waiting ends when
// the call has its answer.
func (t *Transport) watch(waiting context.Context, c *conn) {
	select {
	case <-waiting.Done():
		return
	case <-time.After(checkAfter):
	}
	if t.dialer.moved(waiting, c) && waiting.Err() == nil {
		t.CloseIdleConnections() // or the call would be repeated on one of them
		_ = c.Close()            // it is dead
	}
}

// unwrap returns the connection below any layers of TLS; nil = it is not from a dialer.
func unwrap(c net.Conn) *conn {
	if secure, ok := c.(*tls.Conn); ok {
		return unwrap(secure.NetConn())
	}
	ours, _ := c.(*conn)
	return ours
}
