//go:build e2e

package up

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// frontConn is one connection to the HTTPS port, which speaks plain HTTP on loopback.
type frontConn struct {
	net.Conn
	answers *bufio.Reader
}

func (m *upMachine) dial(t *testing.T) frontConn {
	t.Helper()
	conn, err := net.Dial("tcp", strings.Trim(strings.TrimPrefix(m.API, "http:"), "/"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return frontConn{conn, bufio.NewReader(conn)}
}

// get returns the status of a request. Each of headers is a line.
func (c frontConn) get(target string, headers ...string) (int, error) {
	lines := append([]string{"GET " + target + " HTTP/1.1", "Host: localhost"}, headers...)
	_ = c.SetDeadline(time.Now().Add(testproc.Timeout)) // the write fails too
	if _, err := io.WriteString(c, strings.Join(lines, "\r\n")+"\r\n\r\n"); err != nil {
		return 0, err
	}
	res, err := http.ReadResponse(c.answers, nil)
	if err != nil {
		return 0, err
	}
	return res.StatusCode, res.Body.Close()
}

func (c frontConn) expect(t *testing.T, status int, target string, headers ...string) {
	t.Helper()
	if got, err := c.get(target, headers...); got != status || err != nil {
		path, _, _ := strings.Cut(target, "?")
		t.Fatalf("%s: status %d, %v; want %d", path, got, err, status)
	}
}

// One account's crowd, and strangers who pose as another account, cost that account none of its connections.
func TestFrontSharesConnections(t *testing.T) {
	t.Parallel()
	const limit = 128 // in 32 MiB
	m, metrics := newUpMachine(t), "127.0.0.1:"+testproc.FreePort(t)
	settings := filepath.Join(t.TempDir(), "up.toml")
	if err := os.WriteFile(settings, fmt.Appendf(nil, "memory.front = '32MiB'\nfront.internal.listen = '%s'\n", metrics), 0o600); err != nil {
		t.Fatal(err)
	}
	m.start(t, append([]string{"up", "--config", settings}, m.ports...)...)
	m.stream(t)
	calm := "tn_" + strings.Split(m.AccountKey, "_")[1]
	playlist, err := url.Parse(m.HLS)
	if err != nil {
		t.Fatal(err)
	}
	viewer := m.dial(t)
	viewer.expect(t, http.StatusOK, playlist.RequestURI())
	socketEnded := m.openWebSocket(t, calm)

	operator := m.api(strings.TrimSpace(golden.Read(t, m.dir+"/secrets/operator.key")))
	noisy, _, err := operator.AddAccount(t.Context(), controlapi.Fields{"name": "Noisy TV"})
	if err == nil {
		_, _, err = operator.AddStream(t.Context(), noisy.Scope, controlapi.Fields{"namespace": "show", "public": true})
	}
	if err != nil {
		t.Fatal(err)
	}
	tokenless := "/hls/" + noisy.Scope + "/show/index.m3u8" // nobody publishes it, so an authorised request gets 404
	testproc.Eventually(t, "the HLS server knows the public stream", func() error {
		c := m.dial(t)
		defer func() { _ = c.Close() }()
		if status, err := c.get(tokenless); status != http.StatusNotFound {
			return fmt.Errorf("status %d: %w", status, err)
		}
		return nil
	})

	for range limit + 20 {
		m.dial(t).expect(t, http.StatusNotFound, tokenless)
	}
	for range limit {
		m.dial(t).expect(t, http.StatusUnauthorized, "/hls/"+calm+"/live/index.m3u8?jwt=forged", "Moqmesh-Account: "+calm)
	}
	viewer.expect(t, http.StatusOK, playlist.RequestURI())

	want := noisy.Scope + ": shortage.began (connections at front, account Noisy TV)"
	testproc.Eventually(t, "moqmesh fleet names the account", func() error {
		out, err := m.command(t, "fleet").CombinedOutput()
		if !strings.Contains(string(out), want) || strings.Contains(string(out), calm+": shortage") {
			return fmt.Errorf("%s: %w", out, err)
		}
		return nil
	})
	select {
	case err := <-socketEnded:
		t.Errorf("the WebSocket session has ended: %v", err)
	default:
	}
	res, err := http.Get("http://" + metrics + "/metrics")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = res.Body.Close() }()
	text, _ := io.ReadAll(res.Body)
	if !regexp.MustCompile(`moqmesh_front_connections_limit 128\n(?s:.*)moqmesh_front_evicted_connections_total 1\d\d\n`).Match(text) {
		t.Errorf("want the limit and about 150 evictions in:\n%s", text)
	}
}

// openWebSocket opens a session of the first account that subscribes to nothing, and so is as quiet as a session can be.
func (m *upMachine) openWebSocket(t *testing.T, scope string) (ended <-chan error) {
	_, jwt, _ := strings.Cut(m.Watch, "#token=")
	cfg := client.Config{Origin: moq.NewOrigin(session.RandomID(), moq.NewCache(0)), Role: lite.RoleSubscriber, Once: true}
	result := make(chan error, 1)
	var running sync.WaitGroup
	running.Go(func() {
		result <- client.Run(t.Context(), strings.Replace(m.API, "http", "ws", 1)+scope+"?jwt="+jwt, cfg, nil)
	})
	t.Cleanup(running.Wait)
	testproc.Eventually(t, "the session knows the stream", func() error {
		if len(cfg.Origin.Explain("live")) == 0 {
			return errors.New("it does not")
		}
		return nil
	})
	return result
}
