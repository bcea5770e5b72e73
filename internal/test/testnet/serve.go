package testnet

import (
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
)

// Serve answers requests on a listener until the test ends, and returns its URL.
func Serve(t *testing.T, ln net.Listener, h http.Handler) string {
	s := &httptest.Server{Listener: ln, Config: &http.Server{Handler: h}}
	s.Start()
	t.Cleanup(s.Close)
	return s.URL
}
