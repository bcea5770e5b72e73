package up

import (
	"bufio"
	"bytes"
	"context"
	"crypto/rand"
	"crypto/tls"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coder/websocket"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/service/httpserve"
	"github.com/moqmesh/moqmesh/internal/up/parts"
)

const testSecret = "secret"

// serveUntilStop returns the address of a port, which is a free one unless it is set.
func serveUntilStop(t *testing.T, port httpserve.Port) (addr string, stop func()) {
	if port.Addr == "" {
		port.Addr = "127.0.0.1:0"
	}
	ctx, cancel := context.WithCancel(t.Context())
	g, err := httpserve.Listen(ctx, slog.New(slog.DiscardHandler), port)
	check(t, err)
	var running sync.WaitGroup
	running.Go(func() { _ = g.Run(ctx) })
	t.Cleanup(running.Wait)
	return g.Addrs()[""], func() { cancel(); running.Wait() }
}

func trunkedPart(t *testing.T, handler http.HandlerFunc) httpserve.Port {
	t.Setenv(httpserve.BehindFront, testSecret)
	return httpserve.Port{Server: httpserve.Server{Handler: handler, Trunks: true}}
}

// serveFrontOf serves a part below /part/, with TLS.
func serveFrontOf(t *testing.T, part string) (addr string, stop func()) {
	store, err := certs.New(certs.Config{Generate: []string{"localhost"}})
	check(t, err)
	check(t, store.Load(t.Context()))
	return serveUntilStop(t, httpserve.Port{Clients: newFrontLimit(1000, slog.New(slog.DiscardHandler)).clients, Gather: true, Server: httpserve.Server{
		Handler: httpserve.Front(parts.ForwardOverTrunk("/part/", part, testSecret, "down")), TLS: store,
	}})
}

func behindFront(t *testing.T, part httpserve.Port) (base string) {
	addr, _ := serveUntilStop(t, part)
	front, _ := serveFrontOf(t, addr)
	return "https://" + front + "/part/"
}

func viewerClient(t *testing.T, http2 bool) *http.Client {
	transport := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, ForceAttemptHTTP2: http2}
	t.Cleanup(transport.CloseIdleConnections)
	return &http.Client{Transport: transport, Timeout: time.Minute}
}

func fetch(c *http.Client, address string) (status int, body []byte, err error) {
	res, err := c.Get(address)
	if err != nil {
		return 0, nil, err
	}
	defer func() { _ = res.Body.Close() }()
	body, err = io.ReadAll(res.Body)
	return res.StatusCode, body, err
}

// begin returns a response of which only the head is read.
func begin(t *testing.T, c *http.Client, address string) *http.Response {
	res, err := c.Get(address)
	check(t, err)
	t.Cleanup(func() { _ = res.Body.Close() })
	return res
}

func flood(w io.Writer) {
	for data := make([]byte, 50_000); ; {
		if _, err := w.Write(data); err != nil {
			return
		}
	}
}

// Bodies and WebSocket messages of all sizes arrive unchanged, while other viewers have stopped reading.
func TestTrunkBesideStalledViewers(t *testing.T) {
	content := make([]byte, 1<<20)
	_, _ = rand.Read(content)
	base := behindFront(t, trunkedPart(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Upgrade") != "" {
			if ws, err := websocket.Accept(w, r, nil); err == nil {
				conn := websocket.NetConn(r.Context(), ws, websocket.MessageBinary)
				if r.URL.Path == "/flood" {
					flood(conn)
				}
				_, _ = io.Copy(conn, conn)
			}
		} else if size, err := strconv.Atoi(r.URL.Path[1:]); err != nil {
			flood(w)
		} else {
			if size%2 == 0 {
				w.Header().Set("Content-Length", strconv.Itoa(size))
			}
			_, _ = w.Write(content[:size])
		}
	}))
	dial := func(path string) net.Conn {
		ws, _, err := websocket.Dial(t.Context(), base+path, &websocket.DialOptions{HTTPClient: viewerClient(t, false)})
		check(t, err)
		t.Cleanup(func() { _ = ws.CloseNow() })
		return websocket.NetConn(t.Context(), ws, websocket.MessageBinary)
	}
	for range 3 {
		dial("flood")
		begin(t, viewerClient(t, false), base+"flood")
		begin(t, viewerClient(t, true), base+"flood")
	}
	var viewers sync.WaitGroup
	for _, size := range []int{0, 1, 4096, 4097, 32 << 10, 100_001, len(content)} {
		for _, http2 := range []bool{false, true} {
			viewers.Go(func() {
				if status, body, err := fetch(viewerClient(t, http2), base+strconv.Itoa(size)); status != 200 || err != nil || !bytes.Equal(body, content[:size]) {
					t.Errorf("%d bytes, HTTP/2 %v: status %d, %d other bytes, %v", size, http2, status, len(body), err)
				}
			})
		}
		echo, got := dial("echo"), make([]byte, size)
		viewers.Go(func() { _, _ = echo.Write(content[:size]) })
		viewers.Go(func() {
			if _, err := io.ReadFull(echo, got); err != nil || !bytes.Equal(got, content[:size]) {
				t.Errorf("%d bytes over a WebSocket have changed: %v", size, err)
			}
		})
	}
	viewers.Wait()
}

func TestTrunkPassesTheRequestOn(t *testing.T) {
	base := behindFront(t, trunkedPart(t, func(w http.ResponseWriter, r *http.Request) {
		w.Header()["Seen"] = []string{r.Method, r.Host, r.URL.RequestURI(), fmt.Sprint(r.Header["X-Forwarded-For"], r.Header["Forwarded"], r.Header["Twice"])}
		w.WriteHeader(http.StatusTeapot)
	}))
	req, err := http.NewRequestWithContext(t.Context(), http.MethodHead, base+"a%2Fb?c=d", nil)
	check(t, err)
	req.Host, req.Header = "example.com", http.Header{"X-Forwarded-For": {"192.0.2.1"}, "Forwarded": {"for=192.0.2.1"}, "Twice": {"1", "2"}}
	res, err := viewerClient(t, true).Do(req)
	check(t, err)
	defer func() { _ = res.Body.Close() }()
	if got, want := fmt.Sprint(res.StatusCode, res.Header["Seen"]), "418 [HEAD example.com /a%2Fb?c=d [127.0.0.1] [] [1 2]]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// A client of a proxy that forwards upgrades gets no trunk, on which it could claim any address.
func TestTrunkNeedsTheSecret(t *testing.T) {
	part, _ := serveUntilStop(t, trunkedPart(t, http.NotFound))
	proxy, _ := serveUntilStop(t, httpserve.Port{Server: httpserve.Server{Handler: parts.Forward("/", &url.URL{Scheme: "http", Host: part, Path: "/"}, "")}})
	for secret, want := range map[string]int{"": http.StatusNotFound, "guess": http.StatusNotFound, testSecret: http.StatusSwitchingProtocols} {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+proxy, nil)
		check(t, err)
		req.Header = http.Header{"Connection": {"Upgrade"}, "Upgrade": {"moqmesh-trunk-1"}, "Moqmesh-Trunk-Secret": {secret}}
		res, err := viewerClient(t, false).Do(req)
		check(t, err)
		if _ = res.Body.Close(); res.StatusCode != want {
			t.Errorf("with the secret %q the status is %d, want %d", secret, res.StatusCode, want)
		}
	}
}

// waiting answers with a first line, and waits until its request ends, which it reports.
func waiting(ended chan<- string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		httpserve.Claim(r, r.URL.Path[1:])
		if _, _ = io.WriteString(w, "first\n"); r.URL.RawQuery == "wait" {
			<-r.Context().Done()
			ended <- r.URL.Path
		}
	}
}

func expectCut(t *testing.T, res *http.Response) {
	t.Helper()
	if body, err := io.ReadAll(res.Body); err == nil {
		t.Errorf("the response %q looks complete", body)
	}
}

func TestTrunkFollowsAPartThatRestarts(t *testing.T) {
	ended := make(chan string, 2)
	port := trunkedPart(t, waiting(ended))
	part, stop := serveUntilStop(t, port)
	front, _ := serveFrontOf(t, part)
	base, c := "https://"+front+"/part/", viewerClient(t, true)

	leaving, staying := begin(t, c, base+"leaving?wait"), begin(t, c, base+"staying?wait")
	check(t, leaving.Body.Close())
	if path := <-ended; path != "/leaving" {
		t.Errorf("%s has ended", path)
	}
	stop()
	expectCut(t, staying)
	if status, body, err := fetch(c, base); status != http.StatusBadGateway || string(body) != "down\n" {
		t.Errorf("without the part: %d %q, %v", status, body, err)
	}
	port.Addr = config.HostPort(part)
	serveUntilStop(t, port)
	if status, _, err := fetch(c, base); status != http.StatusOK {
		t.Errorf("after the restart: %d, %v", status, err)
	}
}

// A part that stops refuses new requests, and finishes those that it has begun.
func TestTrunkGivesRequestsTheirGrace(t *testing.T) {
	finish := make(chan struct{})
	port := trunkedPart(t, func(w http.ResponseWriter, r *http.Request) {
		if _, _ = io.WriteString(w, "first\n"); r.URL.RawQuery == "wait" {
			<-finish
			_, _ = io.WriteString(w, "last\n")
		}
	})
	port.Server.Grace = time.Hour
	part, stop := serveUntilStop(t, port)
	front, _ := serveFrontOf(t, part)
	base, c := "https://"+front+"/part/", viewerClient(t, true)
	res := begin(t, c, base+"?wait")
	var stopping sync.WaitGroup
	defer stopping.Wait()
	stopping.Go(stop)
	for status := http.StatusOK; status == http.StatusOK; {
		status, _, _ = fetch(c, base)
	}
	close(finish)
	if body, err := io.ReadAll(res.Body); string(body) != "first\nlast\n" || err != nil {
		t.Errorf("got %q, %v", body, err)
	}
}

// Each request on a trunk counts against the part's own limit on connections, and the trunk does not.
func TestTrunkKeepsThePartsShares(t *testing.T) {
	ended := make(chan string, 4)
	port := trunkedPart(t, waiting(ended))
	port.Clients = httpserve.NewClients(3, new(atomic.Uint64), slog.New(slog.DiscardHandler))
	base, c := behindFront(t, port), viewerClient(t, true)
	begin(t, c, base+"calm/1?wait")
	first := begin(t, c, base+"noisy/1?wait")
	begin(t, c, base+"noisy/2?wait")
	begin(t, c, base+"noisy/3?wait")
	if path := <-ended; path != "/noisy/1" || port.Clients.Used() != 3 {
		t.Errorf("%s was evicted, and %d requests remain", path, port.Clients.Used())
	}
	expectCut(t, first)
}

// crypto/tls gives the alert with which it closes a connection five seconds, and net/http closes one after the other.
func TestFrontStopsDespiteStalledViewers(t *testing.T) {
	const viewers = 15
	stalled := make(chan struct{}, viewers)
	part, _ := serveUntilStop(t, trunkedPart(t, func(w http.ResponseWriter, _ *http.Request) {
		for data := make([]byte, 50_000); ; {
			_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(500 * time.Millisecond))
			if _, err := w.Write(data); err != nil {
				stalled <- struct{}{}
				return
			}
		}
	}))
	front, stop := serveFrontOf(t, part)
	for range viewers {
		conn, err := tls.Dial("tcp", front, &tls.Config{InsecureSkipVerify: true})
		check(t, err)
		t.Cleanup(func() { _ = conn.Close() })
		_, err = io.WriteString(conn, "GET /part/ HTTP/1.1\r\nHost: x\r\n\r\n")
		check(t, err)
		_, err = bufio.NewReader(conn).ReadByte()
		check(t, err)
	}
	for range viewers {
		<-stalled
	}
	began := time.Now()
	if stop(); time.Since(began) > 30*time.Second {
		t.Errorf("stopping has taken %v", time.Since(began))
	}
}
