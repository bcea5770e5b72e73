package httpclient

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// host is a server that offers HTTP/2, answers with its IP address, and can be cut off.
type host struct {
	*httptest.Server
	ip    string
	calls atomic.Int32

	mu      sync.Mutex
	sockets []syscall.Conn // the listener, and all that it has accepted
}

// fleet is two hosts on one port, and a transport for which example.com is the addresses in dns.
type fleet struct {
	t         *testing.T
	a, b      *host
	url       string
	transport *Transport
	dns       atomic.Pointer[[]string]
}

func newFleet(t *testing.T, scheme string) *fleet {
	f := &fleet{t: t, a: newHost(t, scheme, "127.68.0.1", "0")}
	_, port, _ := net.SplitHostPort(f.a.Listener.Addr().String())
	f.b, f.url = newHost(t, scheme, "127.68.0.2", port), scheme+"://example.com:"+port
	roots := x509.NewCertPool()
	if scheme == "https" {
		roots.AddCert(f.a.Certificate())
	}
	f.transport = New(func() *tls.Config { return &tls.Config{RootCAs: roots} })
	f.transport.Proxy = nil
	f.transport.dialer.lookup = func(context.Context, string) ([]string, error) { return *f.dns.Load(), nil }
	f.dns.Store(&[]string{f.a.ip, f.b.ip})
	t.Cleanup(f.transport.CloseIdleConnections)
	return f
}

func newHost(t *testing.T, scheme, ip, port string) *host {
	listen := net.ListenConfig{}
	listen.SetMultipathTCP(false) // its sockets take no filter
	l, err := listen.Listen(t.Context(), "tcp", net.JoinHostPort(ip, port))
	if err != nil {
		t.Fatal(err)
	}
	h := &host{ip: ip, sockets: []syscall.Conn{l.(*net.TCPListener)}}
	answer := func(w http.ResponseWriter, r *http.Request) {
		h.calls.Add(1)
		if r.URL.Path == "/slow" {
			time.Sleep(2 * checkAfter)
		}
		_, _ = io.WriteString(w, ip) // the client checks it
	}
	accept := func(ctx context.Context, c net.Conn) context.Context {
		if secure, ok := c.(*tls.Conn); ok {
			c = secure.NetConn()
		}
		h.mu.Lock()
		defer h.mu.Unlock()
		h.sockets = append(h.sockets, c.(*net.TCPConn))
		return ctx
	}
	h.Server = &httptest.Server{Listener: l, EnableHTTP2: true, Config: &http.Server{Handler: http.HandlerFunc(answer), ConnContext: accept}}
	if scheme == "https" {
		h.TLS = &tls.Config{NextProtos: []string{"h2", "http/1.1"}}
		h.StartTLS()
	} else {
		h.Start()
	}
	t.Cleanup(h.Close)
	return h
}

// cutOff makes the kernel drop every packet for the host, so that neither data nor new connections are acknowledged.
func (h *host) cutOff(t *testing.T) {
	h.mu.Lock()
	defer h.mu.Unlock()
	dropAll := unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K}}
	for _, socket := range h.sockets {
		raw, err := socket.SyscallConn()
		if err != nil {
			t.Fatal(err)
		}
		_ = raw.Control(func(fd uintptr) { // it fails for a closed socket
			err = unix.SetsockoptSockFprog(int(fd), unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &dropAll)
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}

func (f *fleet) post(path string, timeout time.Duration, mark ...func(*http.Request)) (string, error) {
	ctx, cancel := context.WithTimeout(f.t.Context(), timeout)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, f.url+path, strings.NewReader("{}"))
	if err != nil {
		return "", err
	}
	for _, m := range mark {
		m(r)
	}
	res, err := f.transport.RoundTrip(r)
	if err != nil {
		return "", err
	}
	body, err := io.ReadAll(res.Body)
	return string(body), errors.Join(err, res.Body.Close())
}

// reaches makes a call, which a host must answer.
func (f *fleet) reaches(want *host, path string, mark ...func(*http.Request)) {
	f.t.Helper()
	began := time.Now()
	if got, err := f.post(path, dialTimeout/2, mark...); got != want.ip || err != nil {
		f.t.Errorf("answered by %q, want %s: %v", got, want.ip, err)
	}
	f.t.Logf("%s answered after %v", want.ip, time.Since(began).Round(time.Millisecond))
}

func eachScheme(t *testing.T, test func(*testing.T, *fleet)) {
	t.Parallel()
	for _, scheme := range []string{"https", "http"} {
		t.Run(scheme, func(t *testing.T) { test(t, newFleet(t, scheme)) })
	}
}

// only makes the name point to one host, so that a busy machine cannot let the other win.
func (f *fleet) only(h *host) { f.dns.Store(&[]string{h.ip}) }

func TestTimeoutDropsAllKeptConnections(t *testing.T) {
	eachScheme(t, func(t *testing.T, f *fleet) {
		f.only(f.a)
		var calls sync.WaitGroup
		for range 3 {
			calls.Go(func() { f.reaches(f.a, "/slow") })
		}
		calls.Wait()
		f.a.cutOff(t)
		f.only(f.b) // the server was restored at another address
		if _, err := f.post("/", 2*checkAfter); !errors.Is(err, context.DeadlineExceeded) || f.b.calls.Load() != 0 {
			t.Fatalf("a call that must not be repeated: %v, with %d calls at the new address", err, f.b.calls.Load())
		}
		f.reaches(f.b, "/")
	})
}

func TestNewConnectionAvoidsASilentAddress(t *testing.T) {
	eachScheme(t, func(t *testing.T, f *fleet) {
		f.a.cutOff(t)
		f.reaches(f.b, "/")
		ips, err := f.transport.dialer.resolve(t.Context(), server{address: f.a.Listener.Addr().String()})
		if err != nil || ips[0] != f.b.Listener.Addr().String() {
			t.Errorf("the next connection tries %v: %v", ips, err)
		}
	})
}

func TestRepeatableCallLeavesASilentConnection(t *testing.T) {
	eachScheme(t, func(t *testing.T, f *fleet) {
		f.only(f.a)
		f.reaches(f.a, "/")
		f.dns.Store(&[]string{f.a.ip, f.b.ip})
		f.a.cutOff(t)
		f.reaches(f.b, "/", MarkRepeatable)
		f.reaches(f.b, "/")
	})
}

func TestSlowCallIsNotRepeated(t *testing.T) {
	eachScheme(t, func(t *testing.T, f *fleet) {
		f.b.cutOff(t)
		f.reaches(f.a, "/")
		f.reaches(f.a, "/slow", MarkRepeatable)
		if n := f.a.calls.Load(); n != 2 {
			t.Errorf("%d calls have arrived, want 2", n)
		}
	})
}

func TestProcessThatHangsLosesTheHandshake(t *testing.T) {
	f := newFleet(t, "https")
	_, port, _ := net.SplitHostPort(f.a.Listener.Addr().String())
	hung, err := net.Listen("tcp", net.JoinHostPort("127.68.0.3", port)) // nobody accepts
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = hung.Close() })
	f.dns.Store(&[]string{"127.68.0.3", f.b.ip})
	f.reaches(f.b, "/")
}

func TestAllAddressesRefuse(t *testing.T) {
	f := newFleet(t, "http")
	f.a.Close()
	f.b.Close()
	if _, err := f.post("/", dialTimeout); !errors.Is(err, syscall.ECONNREFUSED) {
		t.Errorf("got %v", err)
	}
}

func TestAlternateFamilies(t *testing.T) {
	for in, want := range map[string]string{
		"::1 ::2 ::3 1.1.1.1":         "::1 1.1.1.1 ::2 ::3",
		"1.1.1.1 ::1 ::2 ::3 2.2.2.2": "1.1.1.1 ::1 2.2.2.2 ::2 ::3",
	} {
		if got := alternateFamilies(strings.Fields(in)); !slices.Equal(got, strings.Fields(want)) {
			t.Errorf("%s: got %v", in, got)
		}
	}
}
