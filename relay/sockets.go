package relay

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"

	"github.com/moqmesh/moqmesh/internal/unsent"
	"github.com/moqmesh/moqmesh/moq/transport/qmux"
	"github.com/moqmesh/moqmesh/moq/transport/socket"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/protocol"
	"github.com/moqmesh/moqmesh/relay/conf"
	"github.com/moqmesh/moqmesh/relay/internal/listener"
	"github.com/moqmesh/moqmesh/relay/internal/sessions"
)

// socketListener accepts sessions over TCP or a Unix socket.
type socketListener struct {
	*listener.Listener
	allow conf.UnixAllow
	tls   *tls.Config // nil = plain text
}

// maxHandshakes bounds the connections of one listener that have not agreed on a version yet.
// Further ones are closed.
const maxHandshakes = 1024

func (r *Relay) listenSockets(cfg *conf.Relay) error {
	if addr := string(cfg.Listen.TCP.Bind); addr != "" {
		ln, err := unsent.Listen(addr)
		if err != nil {
			return bindError("listen.tcp.bind", addr, err)
		}
		if a, ok := ln.Addr().(*net.TCPAddr); ok && !a.IP.IsLoopback() {
			r.log.Warn("plain TCP is not on loopback: what it carries can be read and changed on the way", "addr", ln.Addr().String())
		}
		r.addSocket(ln, "tcp", socketListener{})
	}
	if addr := string(cfg.Listen.TCP.TLS); addr != "" {
		ln, err := unsent.Listen(addr)
		if err != nil {
			return bindError("listen.tcp.tls", addr, err)
		}
		r.addSocket(ln, "tls", socketListener{tls: r.certs.TLS(socket.ALPNs(socketProtocols(r.versions))...)})
	}
	if path := cfg.Listen.Unix.Bind; path != "" {
		ln, err := listener.ListenUnix(path)
		if err != nil {
			return fmt.Errorf("listen.unix.bind: %w", err)
		}
		r.addSocket(ln, "unix", socketListener{allow: cfg.Listen.Unix.Allow})
	}
	return nil
}

func (r *Relay) addSocket(ln net.Listener, name string, l socketListener) {
	l.Listener = listener.New(ln, name, true, r.log)
	if l.tls != nil {
		l.Refuse = r.sessions.Flooded
	}
	r.sockets = append(r.sockets, &l)
	r.log.Info("listening", "addr", ln.Addr().String(), "kind", name)
}

// serveSockets accepts sessions until ctx ends, and waits for them.
func (r *Relay) serveSockets(ctx context.Context, l *socketListener) error {
	defer context.AfterFunc(ctx, func() { l.Close() })()
	var serving sync.WaitGroup
	defer serving.Wait()
	waiting := make(chan struct{}, maxHandshakes)
	for {
		c, err := l.Accept()
		if err != nil {
			return nil // Accept outlives all other errors
		}
		if !listener.Allowed(c, l.allow, r.log) {
			r.sessions.Refusals.Add(sessions.RefusedAllowList)
			c.Close()
			continue
		}
		select {
		case waiting <- struct{}{}:
			serving.Go(func() { r.serveSocket(ctx, l, c, func() { <-waiting }) })
		default:
			r.sessions.Refusals.Add(sessions.RefusedPending)
			c.Close()
		}
	}
}

// serveSocket agrees on a version, calls agreed and serves the session.
func (r *Relay) serveSocket(ctx context.Context, l *socketListener, c net.Conn, agreed func()) {
	cfg := r.cfg.Load()
	protocols := socketProtocols(r.versions)
	var secure *tls.Conn
	if l.tls != nil {
		secure = tls.Server(c, l.tls) // its handshake is part of the first read
		c, protocols = secure, nil
	}
	conn := socket.New(c, qmux.Config{
		Protocols:  protocols,
		MaxStreams: int(cfg.QUIC.MaxStreams), MaxUniStreams: int(cfg.QUIC.MaxStreams),
		QueueBytes: int(cfg.Limits.QueuePerSession), HandshakeTimeout: cfg.Listen.Timeout,
	})
	moved := make(chan struct{})
	go func() {
		defer close(moved)
		conn.Run(context.WithoutCancel(ctx)) // until the session has ended and its close is flushed
	}()
	defer func() { <-moved }()
	err := conn.Ready(ctx)
	agreed()
	a := sessions.Arrival{Conn: conn, Listener: l.Name, ALPN: conn.Protocol()}
	var state tls.ConnectionState
	if secure != nil && err == nil {
		state = secure.ConnectionState()
		if a.ALPN = socket.Agreed(secure); a.ALPN == "" {
			err = errors.New("TLS has agreed on no version of MoQ")
		}
	}
	a.Request = sessions.RequestOf(l.Name, c.RemoteAddr(), state)
	if err != nil {
		r.sessions.Refusals.Add(sessions.RefusedSetup)
		r.log.Debug("handshake", "listener", l.Name, "err", err)
		conn.Close(0, "")
		return
	}
	r.serveSession(ctx, a)
}

// socketProtocols returns the versions to offer. moq-lite-05 is always among them, because earlier
// ones cannot send a path.
func socketProtocols(versions protocol.Versions) []string {
	if !slices.Contains(versions.Lite, lite.V05) {
		versions.Lite = append(slices.Clone(versions.Lite), lite.V05)
	}
	return versions.ALPNs()
}
