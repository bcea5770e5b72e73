package transport

import (
	"crypto/tls"
	"errors"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/quic-go/quic-go"
	"github.com/quic-go/quic-go/http3"

	"github.com/moqmesh/moqmesh/internal/test/simlink"
	"github.com/moqmesh/moqmesh/internal/test/testcert"
)

// TestRefusedConnectIsTyped: a dialler gets the HTTP status with which the server refused the
// WebTransport session.
func TestRefusedConnectIsTyped(t *testing.T) {
	for _, status := range []int{http.StatusUnauthorized, http.StatusForbidden, http.StatusNotFound, http.StatusTooManyRequests} {
		t.Run(http.StatusText(status), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				_, err := refusedBy(t, status, nil)
				var refused *StatusError
				if !errors.As(err, &refused) || refused.Status != status {
					t.Errorf("dial: %v, want status %d", err, status)
				}
			})
		})
	}
}

// refusedBy dials an HTTP/3 server that has additional settings and answers with a status. request
// is the request that it received.
func refusedBy(t *testing.T, status int, settings map[uint64]uint64) (request string, err error) {
	n := simlink.New(t, 7)
	server := &http3.Server{
		Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			request = r.Proto
			w.WriteHeader(status)
		}),
		TLSConfig:          http3.ConfigureTLSConfig(&tls.Config{Certificates: []tls.Certificate{testcert.NewCA(t, "ca").Server(t, "localhost").TLS}}),
		QUICConfig:         &quic.Config{EnableDatagrams: true},
		EnableDatagrams:    true,
		AdditionalSettings: settings,
	}
	done := make(chan struct{})
	pc := n.Host("10.0.0.1:443", simlink.Line{})
	go func() {
		defer close(done)
		server.Serve(pc)
	}()
	_, err = Dial(t.Context(), "https://10.0.0.1/", from(n.Host("10.0.0.2:1", simlink.Line{})))
	server.Close()
	pc.Close()
	<-done
	time.Sleep(5 * time.Second)
	return request, err
}

// TestRequestName: the name in the request for a session depends on the server's settings. The Rust
// relay has the old settings and accepts only the old name.
func TestRequestName(t *testing.T) {
	for want, settings := range map[string]map[uint64]uint64{
		"webtransport":    {settingWebTransport: 1, settingMaxSessions: 1, settingMaxSessionsLater: 1},
		"webtransport-h3": {settingWTEnabled: 1},
	} {
		t.Run(want, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				if got, err := refusedBy(t, http.StatusNotFound, settings); got != want {
					t.Errorf("asked for %q, want %q (%v)", got, want, err)
				}
			})
		})
	}
}
