package up

import (
	"bufio"
	"bytes"
	"context"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"path/filepath"
	"sync"
	"testing"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/ports"
)

// onNotice calls a function for each notice that contains a text.
type onNotice struct {
	text string
	call func()
}

func (n onNotice) Write(notice []byte) (int, error) {
	if bytes.Contains(notice, []byte(n.text)) {
		n.call()
	}
	return len(notice), nil
}

// The parts start while the name is checked, and each holds a copy of the front's socket between fork and exec. A front
// that closed its port after the check might therefore be unable to open it again.
func TestFrontKeepsItsPortAfterCheckingTheName(t *testing.T) {
	free, err := ports.Free("127.0.0.1", 1)
	check(t, err)
	m := &machine{layout: &layout{}, supervisor: &supervisor{log: slog.New(slog.DiscardHandler)}}
	m.Name, m.Bind, m.Port = "127.0.0.1", "127.0.0.1", int(netip.MustParseAddrPort(free[0]).Port())
	missing := filepath.Join(t.TempDir(), "missing.pem") // the name is checked only while there is no certificate
	m.certs.Store, err = certs.New(certs.Config{Certs: []string{missing}, Keys: []string{missing}})
	check(t, err)

	var conn net.Conn
	dialled := make(chan error, 2)
	m.options.Notices = onNotice{"Requesting a certificate", func() {
		var err error
		conn, err = net.Dial("tcp", free[0])
		dialled <- err
	}}
	var front sync.WaitGroup
	defer front.Wait()
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	front.Go(func() { dialled <- m.serveFront(ctx, http.NotFoundHandler(), &keptPort{opened: newLatch()}) })
	check(t, <-dialled)
	defer conn.Close()

	_, err = io.WriteString(conn, "GET / HTTP/1.0\r\n\r\n")
	check(t, err)
	answer, err := http.ReadResponse(bufio.NewReader(conn), nil)
	check(t, err)
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusNotFound {
		t.Errorf("got the status %d, want %d", answer.StatusCode, http.StatusNotFound)
	}
}
