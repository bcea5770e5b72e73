//go:build e2e

package year

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testacme"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/up"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

const (
	serverName = "live.example.test"
	diskSize   = 512 << 20
	// certificateLife has the server renew every half minute, during all other events too.
	certificateLife = time.Minute
)

// server is "moqmesh up" with a public name, on a machine that can be replaced.
type server struct {
	t        *testing.T
	bin      string  // the installed programs
	settings string  // those that every up.toml has
	price    float64 // of a gigabyte to viewers
	trust    *tls.Config
	web      *http.Client // a new visitor for each request
	first    up.Summary   // what the first start has printed

	authorityDown atomic.Bool
	folder        atomic.Pointer[state.Folder]
	process       *testproc.Process
}

func newServer(t *testing.T, alertURL string) *server {
	s := &server{t: t, bin: t.TempDir(), price: 0.08}
	s.install()
	authority := testacme.New(t)
	authority.Life = certificateLife
	authority.Start(t, 80, 443)
	s.trust = &tls.Config{RootCAs: authority.Issuers(t)}
	s.web = &http.Client{Transport: &http.Transport{TLSClientConfig: s.trust, DisableKeepAlives: true}}

	alertFile := filepath.Join(t.TempDir(), "alert.url")
	s.write(alertFile, alertURL, 0o600)
	s.settings = fmt.Sprintf("name = %q\nacme.directory = %q\nacme.root = %q\ncontrol.operator_alert_url_file = %q\n",
		serverName, s.gate(authority.Directory), authority.Root, alertFile)
	s.newDisk()
	s.writeSettings("")
	s.first = s.start()
	return s
}

func (s *server) write(file, content string, mode os.FileMode) {
	s.t.Helper()
	if err := errors.Join(os.WriteFile(file+".new", []byte(content), mode), os.Rename(file+".new", file)); err != nil {
		s.t.Fatal(err)
	}
}

func (s *server) path(name string) string { return s.folder.Load().Path(name) }

func (s *server) writeSettings(more string) {
	s.write(s.path(state.SettingsFile), s.settings+fmt.Sprintf("fleet.prices_per_gb = {currency = 'EUR', viewers = %v}\n", s.price)+more, 0o600)
}

// adoptSettings keeps the store that "moqmesh move" has written into up.toml in all later versions of it.
func (s *server) adoptSettings() {
	s.settings += regexp.MustCompile(`(?m)^.*store_file.*\n`).FindString(golden.Read(s.t, s.path(state.SettingsFile)))
}

// install replaces some programs, or all, with new files, as a package does.
func (s *server) install(parts ...string) {
	programs, _ := filepath.Glob(testproc.Program(s.t, "moqmesh*"))
	if parts != nil {
		programs = nil
	}
	for _, part := range parts {
		programs = append(programs, testproc.Program(s.t, "moqmesh-"+part))
	}
	staged := s.t.TempDir()
	testproc.Run(s.t, "cp", exec.Command("cp", append(programs, staged)...))
	for _, program := range programs {
		if err := os.Rename(filepath.Join(staged, filepath.Base(program)), filepath.Join(s.bin, filepath.Base(program))); err != nil {
			s.t.Fatal(err)
		}
	}
}

// newDisk gives the server an empty state folder, which is a small file system.
func (s *server) newDisk() {
	dir := s.t.TempDir()
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, fmt.Sprint("mode=700,size=", diskSize)); err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { _ = syscall.Unmount(dir, syscall.MNT_DETACH) }) // otherwise removing the folder fails
	s.folder.Store(new(state.Folder(dir)))
}

// gate returns another URL of the authority, which hangs up while authorityDown is set.
func (s *server) gate(directory string) string {
	u, _ := url.Parse(directory)
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { _ = ln.Close() })
	pass := func(to, from net.Conn) {
		_, _ = io.Copy(to, gated{from, &s.authorityDown}) // the server reports what it misses
		_, _ = to.Close(), from.Close()
	}
	go func() {
		for {
			in, err := ln.Accept()
			if err != nil {
				return
			}
			if out, err := net.Dial("tcp", u.Host); err == nil {
				go pass(out, in)
				go pass(in, out)
			}
		}
	}()
	return strings.Replace(directory, u.Host, ln.Addr().String(), 1)
}

type gated struct {
	from io.Reader
	down *atomic.Bool
}

func (g gated) Read(b []byte) (int, error) {
	n, err := g.from.Read(b)
	if g.down.Load() {
		return 0, io.EOF
	}
	return n, err
}

func (s *server) command(args ...string) *exec.Cmd {
	return exec.Command(filepath.Join(s.bin, "moqmesh"), append(args, "--state", s.path(""))...)
}

func (s *server) run(args ...string) string {
	s.t.Helper()
	return strings.TrimSpace(string(testproc.Run(s.t, args[0], s.command(args...))))
}

func (s *server) start(meanwhile ...func()) (summary up.Summary) {
	s.t.Helper()
	var output string
	s.process, output = testproc.ToFile(s.t, "up", s.command("up", "--json"))
	for _, do := range meanwhile {
		do()
	}
	printed := func(context.Context) bool { return json.Unmarshal([]byte(golden.Read(s.t, output)), &summary) == nil }
	if err := s.process.Await(s.t.Context(), testproc.Timeout, printed); err != nil {
		s.t.Fatal(err)
	}
	return summary
}

// processes returns those whose command lines have a text.
func processes(with string) (pids []int) {
	all, _ := filepath.Glob("/proc/[0-9]*/cmdline")
	for _, name := range all {
		if line, _ := os.ReadFile(name); strings.Contains(string(line), with) {
			pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(name)))
			pids = append(pids, pid)
		}
	}
	return pids
}

// signal sends a signal to a part, and returns its process.
func (s *server) signal(part string, signal syscall.Signal) (pid int) {
	s.t.Helper()
	pids := processes(s.path("run/" + part + ".toml"))
	if len(pids) == 0 || syscall.Kill(pids[0], signal) != nil {
		s.t.Fatalf("%s is not running", part)
	}
	return pids[0]
}

// cutPower ends all programs without giving any the time to notice that of another.
func (s *server) cutPower() {
	for _, signal := range []syscall.Signal{syscall.SIGSTOP, syscall.SIGKILL} {
		for _, pid := range processes(s.path("")) {
			_ = syscall.Kill(pid, signal) // it may have ended
		}
	}
	<-s.process.Exited
}

// api returns an operator's client on loopback, which needs neither the front nor a certificate.
func (s *server) api() (*controlapi.Client, error) {
	address, err := s.folder.Load().Read(state.APIAddress)
	if err != nil {
		return nil, err
	}
	base, err := url.Parse(address)
	return &controlapi.Client{Base: base, Key: s.first.OperatorKey}, err
}

// public returns a client at the public address.
func (s *server) public(key string) *controlapi.Client {
	return &controlapi.Client{Base: &url.URL{Scheme: "https", Host: serverName, Path: "/"}, Key: key, Transport: s.web.Transport}
}

func (s *server) askHealth(ctx context.Context) error {
	_, err := s.get(ctx, "https://"+serverName+"/v1/health")
	return err
}

type statusError struct {
	code int
	body string
}

func (e statusError) Error() string { return fmt.Sprintf("%d: %.200s", e.code, e.body) }

// get returns the body of a 200.
func (s *server) get(ctx context.Context, address string) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil {
		return nil, err
	}
	res, err := s.web.Do(req)
	if err != nil {
		return nil, errors.Unwrap(err) // without the address and its token
	}
	body, err := io.ReadAll(res.Body)
	if res.StatusCode != http.StatusOK {
		err = statusError{res.StatusCode, strings.TrimSpace(string(body))}
	}
	return body, errors.Join(err, res.Body.Close())
}
