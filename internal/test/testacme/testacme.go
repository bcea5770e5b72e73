// Package testacme runs an ACME authority for tests: Pebble, from its Go module. It and the hosts that it checks are on
// loopback, whatever their names, or in a network of the test's own.
package testacme

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/net/dns/dnsmessage"

	"github.com/moqmesh/moqmesh/internal/ports"
	"github.com/moqmesh/moqmesh/internal/test/testcert"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

const module = "github.com/letsencrypt/pebble/v2/cmd/pebble@v2.10.3"

// program builds Pebble once, and keeps it for later runs.
var program = sync.OnceValues(func() (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	dir := filepath.Join(cache, "moqmesh-test")
	path := filepath.Join(dir, strings.ReplaceAll(module, "/", "-"))
	if _, err := os.Stat(path); err == nil {
		return path, nil
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return "", err
	}
	bin, err := os.MkdirTemp(dir, "build")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(bin)
	cmd := exec.Command("go", "install", module)
	cmd.Env = append(os.Environ(), "GOBIN="+bin, "GOWORK=off") // with our flags, the standard library is in the cache
	cmd.Stderr = os.Stderr
	if err := cmd.Run(); err != nil {
		return "", err
	}
	return path, os.Rename(filepath.Join(bin, "pebble"), path)
})

// Authority is an ACME authority that may run or not.
type Authority struct {
	// Directory is its URL, and Root the file of the CA that it shows there.
	Directory, Root string
	// Life is how long its certificates are valid. Set it before Start; zero means 90 days.
	Life time.Duration
	// Profiles are further profiles, with the lifetimes of their certificates. An order that names none gets any at random.
	Profiles map[string]time.Duration
	// Keys, if any, are the external accounts that it requires: key ids, and keys in base64url.
	Keys map[string]string

	addr, management, dir string
	host                  Host
	find                  func(name string) netip.Addr // invalid = no such name
	trust                 *tls.Config
	cmd                   *exec.Cmd
	ended                 chan struct{}
	log                   *os.File
}

// Host is where an authority runs, such as a host of package testnet.
type Host interface {
	Place(*exec.Cmd)
	Dial(ctx context.Context, network, addr string) (net.Conn, error)
	Listen(testing.TB) net.Listener
}

// loopback is this machine as a Host.
type loopback struct{}

func (loopback) Place(*exec.Cmd) {}

func (loopback) Dial(ctx context.Context, network, addr string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, network, addr)
}

func (loopback) Listen(t testing.TB) net.Listener {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return ln
}

// New chooses where on loopback the authority will be. It does not run yet. Names that begin with "gone." do not exist.
func New(t testing.TB) *Authority {
	t.Helper()
	a := prepare(t, loopback{}, "127.0.0.1")
	addrs, err := ports.Free("127.0.0.1", 2)
	if err != nil {
		t.Fatal(err)
	}
	a.addr, a.management = addrs[0], addrs[1]
	a.Directory = "https://" + a.addr + "/dir"
	a.find = func(name string) netip.Addr {
		if strings.HasPrefix(name, "gone.") {
			return netip.Addr{}
		}
		return netip.AddrFrom4([4]byte{127, 0, 0, 1})
	}
	return a
}

// NewOn is New for port 443 of a host with that name. Only the names in addrs exist.
func NewOn(t testing.TB, host Host, name string, addrs map[string]netip.Addr) *Authority {
	t.Helper()
	a := prepare(t, host, name)
	a.addr, a.management, a.Directory = ":443", "127.0.0.1:444", "https://"+name+"/dir"
	a.find = func(name string) netip.Addr { return addrs[name] }
	return a
}

func prepare(t testing.TB, host Host, name string) *Authority {
	t.Helper()
	testtool.Slow(t)
	if _, err := program(); err != nil {
		testtool.Missing(t, "pebble", "go install "+module+": "+err.Error())
	}
	a := &Authority{dir: t.TempDir(), host: host}
	ca := testcert.NewCA(t, "directory")
	ca.Server(t, name).Write(t, a.dir, "directory")
	a.Root = ca.Write(t, a.dir, "root.pem")
	a.trust = &tls.Config{RootCAs: ca.Pool(), ServerName: name}
	t.Cleanup(func() {
		a.Stop()
		if text, err := os.ReadFile(filepath.Join(a.dir, "log")); t.Failed() && err == nil {
			t.Logf("the authority's log:\n%s", text[max(0, len(text)-8000):])
		}
	})
	return a
}

// Port is the port of an address.
func Port(a net.Addr) int { return a.(*net.TCPAddr).Port }

// Start runs the authority, and returns when it answers. It connects to these ports in place of 80 and 443.
func (a *Authority) Start(t testing.TB, httpPort, tlsPort int) {
	t.Helper()
	life := a.Life
	if life == 0 {
		life = 90 * 24 * time.Hour
	}
	profiles := map[string]any{"default": map[string]any{"description": "of the test", "validityPeriod": int(life.Seconds())}}
	for name, life := range a.Profiles {
		profiles[name] = map[string]any{"description": "of the test", "validityPeriod": int(life.Seconds())}
	}
	config, err := json.Marshal(map[string]any{"pebble": map[string]any{
		"listenAddress": a.addr, "managementListenAddress": a.management, "httpPort": httpPort, "tlsPort": tlsPort,
		"certificate": filepath.Join(a.dir, "directory.crt"), "privateKey": filepath.Join(a.dir, "directory.key"),
		"externalAccountBindingRequired": len(a.Keys) > 0, "externalAccountMACKeys": a.Keys, "keyAlgorithm": "ecdsa",
		"profiles": profiles,
		// No Retry-After: Pebble writes every other one as a date, at which Caddy 2.6 gives up its order for a minute.
		"retryAfter": map[string]any{"authz": 0, "order": 0},
	}})
	file := filepath.Join(a.dir, "config.json")
	if err == nil {
		err = os.WriteFile(file, config, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	path, err := program()
	if err != nil {
		t.Fatal(err)
	}
	if a.log, err = os.OpenFile(filepath.Join(a.dir, "log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600); err != nil {
		t.Fatal(err)
	}
	a.cmd = exec.Command(path, "-config", file, "-dnsserver", a.serveDNS(t))
	a.host.Place(a.cmd)
	a.cmd.Env = append(os.Environ(), "PEBBLE_VA_NOSLEEP=1", "PEBBLE_WFE_NONCEREJECT=0", "PEBBLE_AUTHZREUSE=0")
	a.cmd.Stdout, a.cmd.Stderr = a.log, a.log
	if err := a.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	a.ended = make(chan struct{})
	go func(cmd *exec.Cmd, ended chan struct{}) {
		defer close(ended)
		cmd.Wait()
	}(a.cmd, a.ended)
	a.Issuers(t)
}

// Stop ends the authority, which forgets all accounts.
func (a *Authority) Stop() {
	if a.cmd == nil {
		return
	}
	a.cmd.Process.Kill()
	<-a.ended
	a.log.Close()
	a.cmd = nil
}

// Issuers returns the CA that signs its certificates. It waits until the authority runs.
func (a *Authority) Issuers(t testing.TB) *x509.CertPool {
	t.Helper()
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM(a.IssuerPEM(t))
	return pool
}

// IssuerPEM is Issuers in PEM form.
func (a *Authority) IssuerPEM(t testing.TB) []byte {
	t.Helper()
	client := &http.Client{Transport: &http.Transport{DialContext: a.host.Dial, TLSClientConfig: a.trust, DisableKeepAlives: true}}
	for deadline := time.Now().Add(30 * time.Second); time.Now().Before(deadline); time.Sleep(20 * time.Millisecond) {
		select {
		case <-a.ended:
			t.Fatal("the authority has ended")
		default:
		}
		res, err := client.Get("https://" + a.management + "/roots/0")
		if err != nil {
			continue
		}
		text, err := io.ReadAll(res.Body)
		res.Body.Close()
		if err == nil && res.StatusCode == http.StatusOK {
			return text
		}
	}
	t.Fatal("the authority does not answer")
	return nil
}

// serveDNS runs a DNS server and returns its address. Pebble asks over TCP.
func (a *Authority) serveDNS(t testing.TB) string {
	t.Helper()
	ln := a.host.Listen(t)
	var serving sync.WaitGroup
	serving.Go(func() {
		for {
			c, err := ln.Accept()
			if err != nil {
				return
			}
			serving.Go(func() {
				defer c.Close()
				c.SetDeadline(time.Now().Add(10 * time.Second))
				for a.answerOne(c) == nil {
				}
			})
		}
	})
	t.Cleanup(func() { ln.Close(); serving.Wait() })
	return ln.Addr().String()
}

// answerOne answers a query. Over TCP each message begins with its length (RFC 1035 §4.2.2).
func (a *Authority) answerOne(c net.Conn) error {
	var length uint16
	if err := binary.Read(c, binary.BigEndian, &length); err != nil {
		return err
	}
	query := make([]byte, length)
	if _, err := io.ReadFull(c, query); err != nil {
		return err
	}
	answer := a.resolve(query)
	_, err := c.Write(append(binary.BigEndian.AppendUint16(nil, uint16(len(answer))), answer...))
	return err
}

func (a *Authority) resolve(query []byte) []byte {
	var m dnsmessage.Message
	if m.Unpack(query) != nil || len(m.Questions) != 1 {
		return nil
	}
	q := m.Questions[0]
	m.Response, m.Additionals = true, nil
	switch addr := a.find(strings.TrimSuffix(q.Name.String(), ".")); {
	case !addr.IsValid():
		m.RCode = dnsmessage.RCodeNameError
	case q.Type == dnsmessage.TypeA:
		m.Answers = []dnsmessage.Resource{{
			Header: dnsmessage.ResourceHeader{Name: q.Name, Type: q.Type, Class: q.Class, TTL: 1},
			Body:   &dnsmessage.AResource{A: addr.As4()},
		}}
	}
	answer, _ := m.Pack()
	return answer
}
