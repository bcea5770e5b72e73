package control

import (
	"context"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// pipes is a listener without sockets.
type pipes chan net.Conn

func (p pipes) Accept() (net.Conn, error) {
	if c, ok := <-p; ok {
		return c, nil
	}
	return nil, net.ErrClosed
}

func (p pipes) Close() error   { close(p); return nil }
func (p pipes) Addr() net.Addr { return &net.TCPAddr{} }

// TestSlowCallHarmsNoOther: a call may take longer than the read timeout, and does not break the next one on its
// connection.
func TestSlowCallHarmsNoOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := &http.Server{Handler: clearReadDeadline(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			http.NewResponseController(w).SetReadDeadline(time.Now().Add(5 * time.Second)) // as huma does
			io.Copy(io.Discard, r.Body)
			time.Sleep(8 * time.Second) // the store
			if r.Context().Err() != nil {
				w.WriteHeader(http.StatusServiceUnavailable)
			}
		}))}
		dialled := make(pipes)
		go server.Serve(dialled)
		transport := &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) {
			ours, theirs := net.Pipe()
			dialled <- theirs
			return ours, nil
		}}
		for _, body := range []string{"{}", "", "{}"} {
			res, err := (&http.Client{Transport: transport}).Post("http://api/", "application/json", strings.NewReader(body))
			if err != nil {
				t.Fatal(err)
			}
			res.Body.Close()
			if res.StatusCode != http.StatusOK {
				t.Errorf("a call with the body %q is answered %d", body, res.StatusCode)
			}
		}
		transport.CloseIdleConnections()
		server.Close()
	})
}
