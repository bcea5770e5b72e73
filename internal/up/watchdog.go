package up

import (
	"context"
	"crypto/tls"
	"net/http"
	"time"

	"github.com/moqmesh/moqmesh/internal/notify"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// alivePath is answered by the front itself. No part has a route or a broadcast that begins like it.
const alivePath = "/.moqmesh-up"

// feedsPerTimeout lets a few probes fail, as at the limit of connections, before systemd steps in.
const feedsPerTimeout = 6

// feedWatchdog tells systemd that this process works whenever the public port has answered a new connection, until ctx ends.
func (m *machine) feedWatchdog(ctx context.Context) {
	timeout := notify.Watchdog()
	if timeout == 0 {
		return
	}
	for range timing.Ticks(ctx, timeout/feedsPerTimeout) {
		if err := m.current().probeFront(ctx, timeout/2); err == nil {
			notify.Tell(notify.Alive)
		} else if ctx.Err() == nil {
			m.log.Warn("the public port does not answer; systemd restarts the service if that lasts", "err", err)
		}
	}
}

// probeFront makes a request like a viewer's. Any answer will do. Before there is a certificate, that is the 400 with which
// net/http answers plain HTTP on a port for TLS.
func (p *layout) probeFront(ctx context.Context, timeout time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	scheme := "https"
	if p.local() || p.behindProxy() || p.certs.Store.SHA256() == "" {
		scheme = "http"
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, scheme+"://"+string(p.webListen())+alivePath, nil)
	if err != nil {
		return err
	}
	// An expired certificate is a condition of its own, which a restart would not cure.
	transport := http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{ServerName: p.host(), InsecureSkipVerify: true}}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return err
	}
	return response.Body.Close()
}
