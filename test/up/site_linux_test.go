//go:build e2e

package up

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testacme"
	"github.com/moqmesh/moqmesh/internal/test/testmedia"
	"github.com/moqmesh/moqmesh/internal/test/testnet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
)

// namedSite is a network without a way out, whose hosts have names and trust its ACME authority. That runs on desk, as do
// viewers and encoders.
type namedSite struct {
	t         *testing.T
	desk      *testnet.Host
	authority *testacme.Authority
	names     map[string]netip.Addr
	etc       string // the files that lie over /etc for all programs
	roots     string
}

const deskAddr, authorityName = "10.7.0.100", "acme.example.com"

// newNamedSite starts the authority. names has the IP address of each host name; profiles are those of the authority.
func newNamedSite(t *testing.T, names map[string]string, profiles map[string]time.Duration) *namedSite {
	testproc.Need(t, "unshare", "mount")
	s := &namedSite{t: t, desk: testnet.NewHost(t, "desk", deskAddr), etc: t.TempDir(), names: map[string]netip.Addr{authorityName: netip.MustParseAddr(deskAddr)}}
	for name, addr := range names {
		s.names[name] = netip.MustParseAddr(addr)
	}
	s.publishNames()
	s.authority = testacme.NewOn(t, s.desk, authorityName, s.names)
	s.authority.Profiles = profiles
	s.authority.Start(t, 80, 443)
	s.trust(golden.Read(t, s.authority.Root) + string(s.authority.IssuerPEM(t)))
	return s
}

// publishNames writes /etc/hosts, leaving some names out.
func (s *namedSite) publishNames(without ...string) {
	hosts := "127.0.0.1 localhost\n"
	for name, addr := range s.names {
		if !slices.Contains(without, name) {
			hosts += fmt.Sprintln(addr, name)
		}
	}
	s.writeEtc("/etc/hosts", hosts)
}

func (s *namedSite) trust(roots string) {
	s.roots += roots
	s.writeEtc("/etc/ssl/certs/ca-certificates.crt", s.roots)
}

func (s *namedSite) writeEtc(name, content string) {
	writeWithFolder(s.t, filepath.Join(s.etc, strings.TrimPrefix(name, "/etc/")), content)
}

func writeWithFolder(t *testing.T, name, content string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(name, []byte(content), 0o644); err != nil {
		t.Fatal(err)
	}
}

// addHost makes a host that has a link to desk.
func (s *namedSite) addHost(name, addr string) *testnet.Host {
	h := testnet.NewHost(s.t, name, addr)
	testnet.Join(s.t, h, s.desk, 0)
	return h
}

// on makes a command run on a host, with the site's /etc, and with empty folders in the place of those in scratch.
func (s *namedSite) on(h *testnet.Host, cmd *exec.Cmd, scratch ...string) *exec.Cmd {
	script := `mount -t overlay overlay -o "lowerdir=$0:/etc" /etc`
	for _, dir := range scratch {
		script += " && mount -t tmpfs tmpfs " + dir
	}
	placed := exec.Command("unshare", append([]string{"--mount", "sh", "-c", script + ` && exec "$@"`, s.etc, cmd.Path}, cmd.Args[1:]...)...)
	placed.Env = append(cmd.Environ(), "SSL_CERT_FILE=/etc/ssl/certs/ca-certificates.crt", "NO_PROXY=*", "no_proxy=*", "MOQMESH_UP_ACME_DIRECTORY="+s.authority.Directory)
	h.Place(placed)
	return placed
}

// shell runs commands on a host.
func (s *namedSite) shell(h *testnet.Host, script string) {
	s.t.Helper()
	testproc.Run(s.t, "sh", s.on(h, exec.Command("sh", "-ec", script)))
}

// newServer prepares a state folder with a settings file.
func (s *namedSite) newServer(settings string) *upMachine {
	m := newUpMachine(s.t)
	writeWithFolder(s.t, m.dir+"/up.toml", settings)
	return m
}

// launch starts "moqmesh up" or "moqmesh join" on a host.
func (s *namedSite) launch(h *testnet.Host, m *upMachine, args ...string) {
	m.Process, m.output = testproc.ToFile(s.t, args[0], s.on(h, m.command(s.t, append(args, "--json")...)))
}

func (s *namedSite) awaitReady(m *upMachine) {
	s.t.Helper()
	printed := func(context.Context) bool {
		return json.Unmarshal([]byte(golden.Read(s.t, m.output)), &m.Summary) == nil
	}
	if err := m.Await(s.t.Context(), 2*time.Minute, printed); err != nil {
		s.t.Fatal(err)
	}
}

// request sends a request from a host, which verifies the certificate, and returns the status and the body. header has names and
// values. The status is 0 if there is no response.
func (s *namedSite) request(from *testnet.Host, method, address, body string, header ...string) (int, string) {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(s.roots))
	dial := func(ctx context.Context, network, addr string) (net.Conn, error) {
		if host, port, _ := net.SplitHostPort(addr); s.names[host].IsValid() {
			addr = net.JoinHostPort(s.names[host].String(), port)
		}
		return from.Dial(ctx, network, addr)
	}
	client := http.Client{Timeout: testproc.Timeout, Transport: &http.Transport{DialContext: dial, TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true}}
	req, err := http.NewRequestWithContext(s.t.Context(), method, address, strings.NewReader(body))
	if err != nil {
		s.t.Fatal(err)
	}
	for i := 0; i < len(header); i += 2 {
		req.Header.Set(header[i], header[i+1])
	}
	req.Header.Set("X-Forwarded-For", forgedAddr)
	res, err := client.Do(req)
	if err != nil {
		return 0, err.Error()
	}
	defer func() { _ = res.Body.Close() }()
	content, err := io.ReadAll(res.Body)
	if err != nil {
		return 0, err.Error()
	}
	return res.StatusCode, string(content)
}

// forgedAddr is what every request of a site claims to come from.
const forgedAddr = "203.0.113.66"

// await repeats a request from desk until it succeeds, and returns the body.
func (s *namedSite) await(method, address, body string, header ...string) (answer string) {
	s.t.Helper()
	testproc.Eventually(s.t, "an answer", func() error {
		var status int
		if status, answer = s.request(s.desk, method, address, body, header...); status/100 != 2 {
			return fmt.Errorf("%.60s: %d %s", address, status, answer)
		}
		return nil
	})
	return answer
}

// stream runs an encoder on desk, and waits until the stream has a playlist.
func (s *namedSite) stream(m *upMachine, format, address string) *testproc.Process {
	s.t.Helper()
	encoder := testproc.Start(s.t, "ffmpeg", s.on(s.desk, testmedia.Encoder(s.t, "600", "-f", format, address)))
	s.await("GET", m.HLS, "")
	return encoder
}

// watch reads some frames from a relay, whose certificate it verifies. The scheme chooses the transport: moqt or wss.
func (s *namedSite) watch(m *upMachine, scheme, relay string, flags ...string) {
	s.t.Helper()
	testproc.Eventually(s.t, "frames from "+relay+" over "+scheme, func() error {
		cmd := m.watchAt(s.t, strings.Replace(relay, "https", scheme, 1), "--count", "10", "--tls-insecure=false", "--timeout", "10s")
		cmd.Args = append(cmd.Args, flags...)
		if out, err := s.on(s.desk, cmd).CombinedOutput(); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	})
}
