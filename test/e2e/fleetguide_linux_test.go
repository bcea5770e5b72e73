//go:build e2e

package e2e

import (
	"crypto/tls"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/internal/test/golden"
	"github.com/moqmesh/moqmesh/internal/test/testacme"
	"github.com/moqmesh/moqmesh/internal/test/testcert"
	"github.com/moqmesh/moqmesh/internal/test/testnet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// guideHosts are the hosts of configs/fleet, the API's first.
var guideHosts = []string{
	"api.example.com", "origin.east.example.com", "edge1.east.example.com", "origin.west.example.com", "edge1.west.example.com",
}

// nodeOf is the id of the relay on a host.
func nodeOf(host string) string {
	name, region, _ := strings.Cut(strings.TrimSuffix(host, ".example.com"), ".")
	return region + "-" + name
}

// TestFleetGuide runs the commands of docs/tasks/fleet.md from top to bottom, each block on the machines that its first line
// names. They have a systemd each, and a network with an ACME authority and no way out.
func TestFleetGuide(t *testing.T) {
	t.Parallel()
	testproc.Need(t, "curl", "jq", "openssl", "sysctl")
	g := newGuideSite(t)
	// What the text has the reader do, or promises, by the end of a section.
	after := map[string]func(output string){
		"Create keys": func(string) { g.copyKeys(t) },
		"Start":       func(string) { g.awaitUp(t) },
		"Publish and watch": func(output string) {
			if n := strings.Count(output, `"frame":`); n != 20 {
				t.Fatalf("%d frames, want 10 from each edge:\n%s", n, output)
			}
		},
		"Upgrade": func(string) { g.awaitUp(t) },
		"Back up": func(string) {
			g.run(t, "moqmesh stream show demo/cam --api https://api.example.com --key-file operator.key", guideDesk)
		},
		"Monitor": func(string) {
			if g.signed.Load() == 0 {
				t.Error("the webhook got no signed alert")
			}
			g.awaitUp(t)
		},
	}
	for _, section := range strings.Split(golden.Read(t, testtool.Root("docs/tasks/fleet.md")), "\n## ")[1:] {
		title, _, _ := strings.Cut(section, "\n")
		began, output := time.Now(), ""
		for _, block := range guideBlock.FindAllString(section, -1) {
			output += g.follow(t, strings.TrimSpace(strings.ReplaceAll(block, "\n    ", "\n")))
		}
		if check := after[title]; check != nil {
			check(output)
			delete(after, title)
			t.Logf("%s: %v", title, time.Since(began).Round(100*time.Millisecond))
		}
	}
	for title := range after {
		t.Errorf("the page has no section %q", title)
	}
	g.run(t, `! journalctl | grep 'Failed with result'`, guideHosts...)
}

var (
	guideBlock = regexp.MustCompile("\n(\n    .*)+|```") // a fenced block fails for want of a first line
	guideHost  = regexp.MustCompile(`(?m)^host=.*`)
)

// guideDesk is the reader's own machine. The authority and the webhook run there, too.
const guideDesk = "acme.example.com"

// guideSite is what the reader of docs/tasks/fleet.md has before the first command.
type guideSite struct {
	machines map[string]*testnet.Machine // by host name
	webhook  string                      // URL
	signed   atomic.Int64                // alerts that it got with a signature
}

func newGuideSite(t *testing.T) *guideSite {
	t.Helper()
	g := &guideSite{machines: map[string]*testnet.Machine{}}
	addrs, hosts := map[string]netip.Addr{}, "127.0.0.1 localhost\n"
	for i, name := range append([]string{guideDesk}, guideHosts...) {
		h := testnet.NewHost(t, strings.TrimPrefix(nodeOf(name), "-"), fmt.Sprintf("10.9.0.%d", i+1))
		for _, other := range g.machines {
			testnet.Join(t, h, other.Host, 0)
		}
		m := h.Boot(t)
		g.machines[name], addrs[name] = m, netip.MustParseAddr(h.Addr)
		hosts += h.Addr + " " + name + "\n"
		t.Cleanup(func() {
			if t.Failed() {
				journal, _ := m.Shell("journalctl --lines 40 --output cat")
				t.Logf("journal of %s:\n%s", name, journal)
			}
		})
	}
	desk := g.machines[guideDesk]
	authority := testacme.NewOn(t, desk.Host, guideDesk, addrs)
	authority.Start(t, 80, 443)
	roots := golden.Read(t, authority.Root) + string(authority.IssuerPEM(t)) + g.startWebhook(t)
	for _, m := range g.machines {
		for file, text := range map[string]string{
			"/etc/hosts": hosts, "/etc/ssl/certs/ca-certificates.crt": roots,
		} {
			if err := os.WriteFile(m.Path(file), []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if m != desk { // the unpacked archive
			testproc.Run(t, "cp", exec.Command("cp", "-r", testproc.Program(t, "")+"/.", testtool.Root("configs"), testtool.Root("deploy"), m.Path("/root")))
		}
	}
	testproc.Run(t, "cp", exec.Command("cp", testproc.Program(t, "moqmesh"), testproc.Program(t, "moqmesh-control"), desk.Path("/usr/bin")))
	return g
}

// startWebhook returns the CA of the webhook's certificate.
func (g *guideSite) startWebhook(t *testing.T) string {
	t.Helper()
	desk, ca := g.machines[guideDesk], testcert.NewCA(t, "webhook")
	pair := ca.Server(t, desk.Addr)
	cert, err := tls.X509KeyPair(pair.CertPEM, pair.KeyPEM)
	if err != nil {
		t.Fatal(err)
	}
	hook := &httptest.Server{Listener: desk.Listen(t), TLS: &tls.Config{Certificates: []tls.Certificate{cert}}, Config: &http.Server{
		Handler: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			if r.Header.Get("webhook-signature") != "" {
				g.signed.Add(1)
			}
		}),
	}}
	hook.StartTLS()
	t.Cleanup(hook.Close)
	g.webhook = hook.URL
	return string(ca.PEM())
}

// follow runs a block of the page where its first line says.
func (g *guideSite) follow(t *testing.T, block string) string {
	t.Helper()
	where, _, _ := strings.Cut(block, "\n")
	hosts := map[string][]string{
		"# on your machine": {guideDesk}, "# on each host": guideHosts, "# on the API's host": guideHosts[:1],
		"# on each relay": guideHosts[1:], "# on east-edge1": {"edge1.east.example.com"},
	}[where]
	if hosts == nil {
		t.Fatalf("this block does not say where it runs:\n%s", block)
	}
	if strings.Contains(block, "\ndocker ") {
		// There is no daemon. The other commands would take the files from the services, so they get a spare machine.
		lines := slices.DeleteFunc(strings.Split(block, "\n"), func(line string) bool { return strings.HasPrefix(line, "docker ") })
		testproc.Run(t, "cp", exec.Command("cp", "-r", testtool.Root("deploy"), g.machines[guideDesk].Path("/root")))
		return g.run(t, "mkdir -p /etc/moqmesh/{tls,secrets}\n"+strings.Join(lines, "\n"), guideDesk)
	}
	return g.run(t, strings.ReplaceAll(block, "https://hooks.example.com", g.webhook), hosts...)
}

// run runs commands on hosts at the same time, each with its own name where they set one, and returns their output.
func (g *guideSite) run(t *testing.T, script string, hosts ...string) string {
	t.Helper()
	var all errgroup.Group
	output := make([]string, len(hosts))
	for i, host := range hosts {
		all.Go(func() (err error) {
			own := guideHost.ReplaceAllStringFunc(script, strings.NewReplacer("edge1.west.example.com", host, "west-edge1", nodeOf(host)).Replace)
			if output[i], err = g.machines[host].Shell(own); err != nil {
				return fmt.Errorf("%s: %w\n%s\n\n%s", host, err, own, output[i])
			}
			return nil
		})
	}
	if err := all.Wait(); err != nil {
		t.Fatal(err)
	}
	return strings.Join(output, "")
}

func (g *guideSite) copyKeys(t *testing.T) {
	t.Helper()
	for i, host := range guideHosts {
		own := []string{nodeOf(host) + ".pem", nodeOf(host) + ".key"}
		if i == 0 {
			own = []string{"operator.key"}
		}
		cp := exec.Command("cp", append(own, "relays-ca.pem", "meter.key", g.machines[host].Path("/root"))...)
		cp.Dir = g.machines[guideDesk].Path("/root")
		testproc.Run(t, "cp", cp)
	}
}

// awaitUp waits until the API says that all relays work.
func (g *guideSite) awaitUp(t *testing.T) {
	t.Helper()
	g.run(t, `until curl -fsS https://api.example.com/v1/status 2>&1 | tee status | jq -e '.state == "up"' &>/dev/null; do
		((SECONDS < 90)) || { cat status; exit 1; }
		sleep 0.5
	done`, guideDesk)
}
