package transport

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"github.com/dunglas/httpsfv"
	"github.com/quic-go/quic-go"
	"github.com/quic-go/quic-go/http3"
	"github.com/quic-go/webtransport-go"
)

// h3Conn is an HTTP/3 connection on which the peer can open one session.
type h3Conn struct {
	l       *Listener
	c       *quic.Conn
	streams *h3Streams
	idle    *time.Timer // closes a connection without a session
	taken   atomic.Bool // a session was requested
}

// serveH3 begins to serve an HTTP/3 connection, for whose end Serve then waits. When ctx ends, the session has time to
// close with its own code.
func (l *Listener) serveH3(ctx context.Context, c *quic.Conn) {
	h := &h3Conn{l: l, c: c, streams: newH3Streams(c)}
	server := &http3.Server{Handler: h, MaxHeaderBytes: 32 << 10}
	webtransport.ConfigureHTTP3Server(server) // sets the settings that current browsers require
	// We serve one session on a connection. A larger number declares WebTransport's own flow control
	// (draft-ietf-webtrans-http3-14 §5.1), and Safari refuses a server that declares it without initial limits.
	server.AdditionalSettings[settingWTMaxSessions] = 1
	// This sends SETTINGS with the first flight (RFC 9114 §7.2.4.2), since a client has to wait for them before its CONNECT.
	raw, err := server.NewRawServerConn(c)
	if err != nil {
		l.cfg.Log.Debug("HTTP/3 connection", "err", err)
		_ = c.CloseWithError(quic.ApplicationErrorCode(http3.ErrCodeStreamCreationError), "")
		return
	}
	if !l.awaitHandshake(ctx, c) {
		return
	}
	h.idle = time.AfterFunc(l.cfg.Handshake, func() {
		c.CloseWithError(quic.ApplicationErrorCode(http3.ErrCodeNoError), "no session")
	})
	stop := context.AfterFunc(ctx, func() {
		time.AfterFunc(2*flushTime, func() { c.CloseWithError(0, "") })
	})
	l.wg.Add(1)
	context.AfterFunc(c.Context(), func() {
		h.idle.Stop()
		stop()
		l.wg.Done()
	})
	h.streams.sort(raw.HandleRequestStream, raw.HandleUnidirectionalStream)
}

// ServeHTTP answers CONNECT with 200, even if the peer will be refused: browsers only report the
// reason if the session is closed.
func (h *h3Conn) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if err := h.check(w, r); err != nil {
		h.l.cfg.Log.Debug("WebTransport refused", "err", err)
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	alpn := choose(r.Header.Values(protocolsHeader), h.l.cfg.ALPNs)
	if alpn != "" {
		chosen, _ := httpsfv.Marshal(httpsfv.NewItem(alpn)) // it is one of our names
		w.Header().Set(protocolHeader, chosen)
	}
	w.WriteHeader(http.StatusOK)
	if err := http.NewResponseController(w).Flush(); err != nil { // HTTPStream does not send it
		h.l.cfg.Log.Debug("WebTransport answer", "err", err)
		return
	}
	request := w.(http3.HTTPStreamer).HTTPStream()
	h.idle.Stop()
	conn := newWTConn(h.c, h.streams, request, request.StreamID(), readTime)
	conn.settle = settleTime
	h.l.pass(h.l.ctx, &Incoming{
		Conn:      conn,
		Transport: "webtransport",
		ALPN:      alpn,
		URL:       r.URL,
		TLS:       h.c.ConnectionState().TLS,
	})
}

// check returns why a request is not valid for a session.
func (h *h3Conn) check(w http.ResponseWriter, r *http.Request) error {
	switch {
	case r.Method != http.MethodConnect:
		return fmt.Errorf("method %s", r.Method)
	case r.Proto != webTransportConnectRequest && r.Proto != webTransportRequestLater:
		return fmt.Errorf("protocol %q", r.Proto)
	case h.l.cfg.CheckOrigin != nil && !h.l.cfg.CheckOrigin(r):
		return errors.New("origin is not allowed")
	}
	peer := w.(http3.Settingser)
	select {
	case <-peer.ReceivedSettings():
	case <-r.Context().Done(): // when idle expires at the latest
		return context.Cause(r.Context())
	}
	if !peer.Settings().EnableDatagrams {
		return errors.New("no datagrams")
	}
	if !h.taken.CompareAndSwap(false, true) {
		return errors.New("second session on a connection")
	}
	return nil
}

// choose returns the first offered version that we have; empty: the SETUP decides.
func choose(offered, ours []string) string {
	list, err := httpsfv.UnmarshalList(offered)
	if err != nil {
		return ""
	}
	for _, member := range list {
		item, ok := member.(httpsfv.Item)
		if !ok {
			continue
		}
		if name, ok := item.Value.(string); ok && slices.Contains(ours, name) {
			return name
		}
	}
	return ""
}
