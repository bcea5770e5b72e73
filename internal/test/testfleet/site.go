package testfleet

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testcert"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

// The API's host, and the relays of the home region.
const (
	APIHost    = "api.example.com"
	OriginHost = "origin.east.example.com"
	EdgeHost   = "edge1.east.example.com"
)

// Hosts are the hosts of configs/fleet, the API's first.
var Hosts = []string{APIHost, OriginHost, EdgeHost, "origin.west.example.com", "edge1.west.example.com"}

// NodeOf is the id of the relay on a host.
func NodeOf(host string) string {
	name, region, _ := strings.Cut(strings.TrimSuffix(host, ".example.com"), ".")
	return region + "-" + name
}

// Site is configs/fleet on one machine: each host has a folder in place of its /etc, /var and
// /run, and an address in place of its name.
type Site struct {
	base
	dir     string
	Addr    map[string]string // by host, and port 443 there
	CA      *testcert.CA
	Relays  map[string]*testproc.Process // by host
	Meters  map[string]*testproc.Process // likewise
	Control *testproc.Process
	source  string // the tree whose configs/fleet it is
}

func NewSite(t *testing.T) *Site {
	t.Helper()
	return NewSiteOf(t, testtool.Root(), testproc.Program(t, ""))
}

// NewSiteOf prepares a fleet with the files of a source tree and the programs in bin.
func NewSiteOf(t *testing.T, source, bin string) *Site {
	t.Helper()
	f := &Site{
		source: source, base: base{Bin: bin}, dir: t.TempDir(), Addr: map[string]string{},
		CA:     testcert.NewCA(t, "everybody's"),
		Relays: map[string]*testproc.Process{}, Meters: map[string]*testproc.Process{},
	}
	for _, host := range Hosts {
		f.Addr[host] = testproc.FreeAddr(t)
	}
	f.Client = &http.Client{
		Timeout:   testproc.Timeout,
		Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: f.CA.Pool()}, DisableKeepAlives: true},
	}
	f.API = "https://" + f.Addr[APIHost]
	for _, host := range Hosts {
		f.Install(t, host)
	}
	return f
}

// Path is where a file of a host is here.
func (f *Site) Path(host, name string) string { return filepath.Join(f.dir, host, name) }

// Install puts the files on a host that docs/tasks/fleet.md names.
func (f *Site) Install(t *testing.T, host string) {
	t.Helper()
	issue := func(name string, usage x509.ExtKeyUsage) *testcert.Cert {
		expires := time.Now().AddDate(1, 0, 0) // some tests shift the programs' clock by months
		return f.CA.Issue(t, testcert.Request{CommonName: name, Names: []string{name}, NotAfter: expires, Usage: usage})
	}
	server, client := issue("127.0.0.1", x509.ExtKeyUsageServerAuth), issue(host, x509.ExtKeyUsageClientAuth)
	files := map[string]string{
		"etc/moqmesh/tls/relays-ca.pem": string(f.CA.PEM()),
		"etc/moqmesh/tls/client.pem":    string(client.CertPEM),
		"etc/moqmesh/tls/client.key":    string(client.KeyPEM),
		"var/lib/moqmesh/.keep":         "", "var/log/moqmesh/.keep": "", "run/moqmesh/.keep": "",
	}
	for _, name := range []string{"api", "relay"} {
		files["etc/moqmesh/tls/"+name+".pem"] = string(server.CertPEM)
		files["etc/moqmesh/tls/"+name+".key"] = string(server.KeyPEM)
	}
	for _, unit := range []string{"relay", "meter", "control"} {
		for name, secret := range map[string]string{
			"admin.key": AdminKey, "meter.key": MeterKey, "operator.key": OperatorKey, "alert-webhook.url": "",
		} {
			files["run/credentials/moqmesh-"+unit+".service/"+name] = secret + "\n"
		}
	}
	for _, name := range []string{"fleet.json", "control.toml", "meter.toml", "relay.toml"} {
		text, err := os.ReadFile(filepath.Join(f.source, "configs/fleet", name))
		if err != nil {
			t.Fatal(err)
		}
		files["etc/moqmesh/"+name] = f.settle(t, host, string(text))
	}
	for name, text := range files {
		f.Write(t, host, name, text)
	}
}

// Write creates or replaces a file on a host.
func (f *Site) Write(t *testing.T, host, name, text string) {
	t.Helper()
	path := f.Path(host, name)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
		t.Fatal(err)
	}
}

// Rebind moves the listeners of a relay to a new address, so that the test can put a proxy at its public one.
func (f *Site) Rebind(t *testing.T, host string) (addr string) {
	t.Helper()
	addr = testproc.FreeAddr(t)
	for range 2 { // QUIC and HTTPS
		f.Rewrite(t, host, "relay.toml", `"`+f.Addr[host]+`"`, `"`+addr+`"`)
	}
	return addr
}

// settle gives a configuration the paths, addresses and name of a host.
func (f *Site) settle(t *testing.T, host, text string) string {
	t.Helper()
	own := []string{`"[::]:443"`, `"` + f.Addr[host] + `"`}
	for _, dir := range []string{"/etc/moqmesh/", "/var/lib/moqmesh/", "/var/log/moqmesh/", "/run/moqmesh/", "/run/credentials/"} {
		own = append(own, dir, f.Path(host, dir)+"/")
	}
	if host != APIHost {
		node := NodeOf(host)
		own = append(own, `node = "east-edge1"`, `node = "`+node+`"`, `node = "https://edge1.east.example.com/"`, `node = "https://`+f.Addr[host]+`/"`)
	}
	for _, port := range []string{"127.0.0.1:4480", "127.0.0.1:4481", "127.0.0.1:4490"} {
		own = append(own, port, f.port(t, host+port))
	}
	for _, name := range Hosts {
		own = append(own, "https://"+name, "https://"+f.Addr[name])
	}
	return strings.NewReplacer(own...).Replace(text)
}

// port is this machine's stand-in for a loopback port of a host.
func (f *Site) port(t *testing.T, at string) string {
	if f.Addr[at] == "" {
		f.Addr[at] = testproc.FreeAddr(t)
	}
	return f.Addr[at]
}

// Command prepares one of our programs, which trusts the site's CA as it would a public one.
func (f *Site) Command(program string, args ...string) *exec.Cmd {
	cmd := f.command(program, args...)
	cmd.Env = append(cmd.Env, "SSL_CERT_FILE="+f.Path(APIHost, "etc/moqmesh/tls/relays-ca.pem"))
	return cmd
}

func (f *Site) run(t *testing.T, host, program string, args ...string) *testproc.Process {
	t.Helper()
	return testproc.Start(t, program+"-"+host, f.Command(program, args...))
}

// StartHosts starts the agent and the relay of each host, and waits until they know the site's account.
func (f *Site) StartHosts(t *testing.T, hosts ...string) {
	t.Helper()
	for _, host := range hosts {
		f.StartMeter(t, host)
		f.StartRelay(t, host)
		f.AwaitScope(t, host)
	}
}

// Start starts the API, then an agent and a relay on each of [Hosts] and on more, and waits until all are up.
func (f *Site) Start(t *testing.T, more ...string) {
	t.Helper()
	f.StartControl(t)
	for _, host := range slices.Concat(Hosts[1:], more) {
		f.StartMeter(t, host)
		f.StartRelay(t, host)
	}
	f.AwaitState(t, "up")
}

// StartThreeRegions is Start with a southern region, which has a priced link to home and a spare one to the west.
func (f *Site) StartThreeRegions(t *testing.T) {
	t.Helper()
	south := []string{"origin.south.example.com", "edge1.south.example.com"}
	for _, host := range south {
		f.Addr[host] = testproc.FreeAddr(t)
		f.Install(t, host)
	}
	f.Rewrite(t, APIHost, "fleet.json", `"regions": [`, fmt.Sprintf(`"regions": [ { "id": "south",
		"origin": { "id": "south-origin", "url": "https://%s/" }, "edges": [ { "id": "south-edge1", "url": "https://%s/" } ] },`, f.Addr[south[0]], f.Addr[south[1]]))
	f.Rewrite(t, APIHost, "fleet.json", `"west": 10`, `"west": 10, "south": 50`)
	f.Start(t, south...)
}

func (f *Site) StartControl(t *testing.T) {
	t.Helper()
	host := APIHost
	f.Control = f.run(t, host, "moqmesh-control", "serve", f.Path(host, "etc/moqmesh/control.toml"))
	testproc.Eventually(t, "control API", func() error { return f.Ask("GET", "/v1/status", "", nil, nil) })
}

func (f *Site) StartMeter(t *testing.T, host string) {
	t.Helper()
	f.Meters[host] = f.run(t, host, "moqmesh-meter", f.Path(host, "etc/moqmesh/meter.toml"))
	testproc.Eventually(t, "accounts at "+host, func() error {
		_, err := os.Stat(f.Path(host, "var/lib/moqmesh/scope.json"))
		return err
	})
}

// StartRelay starts a relay, and notes its process id as its unit does.
func (f *Site) StartRelay(t *testing.T, host string) {
	t.Helper()
	p := f.run(t, host, "moqmesh-relay", f.Path(host, "etc/moqmesh/relay.toml"))
	f.Relays[host] = p
	f.Write(t, host, "run/moqmesh/relay.pid", fmt.Sprintln(p.PID()))
}

// Rewrite changes a file on a host.
func (f *Site) Rewrite(t *testing.T, host, name, from, to string) {
	t.Helper()
	path := f.Path(host, "etc/moqmesh/"+name)
	text, err := os.ReadFile(path)
	if err != nil || !bytes.Contains(text, []byte(from)) {
		t.Fatalf("%s has no %s: %v", path, from, err)
	}
	f.Write(t, host, "etc/moqmesh/"+name, strings.Replace(string(text), from, to, 1))
}

// AwaitAlert waits until the operator was told something.
func (f *Site) AwaitAlert(t *testing.T, kind string) {
	t.Helper()
	testproc.Eventually(t, "alert "+kind, func() error {
		var fleet struct {
			Alerts []struct{ Type, Scope string }
		}
		if err := f.Ask("GET", "/v1/fleet", OperatorKey, nil, &fleet); err != nil {
			return err
		}
		for _, a := range fleet.Alerts {
			if a.Type == kind && a.Scope == f.Scope {
				return nil
			}
		}
		return fmt.Errorf("there are %v", fleet.Alerts)
	})
}

// OpenStream makes an account with a stream that everybody may watch.
func (f *Site) OpenStream(t *testing.T) (id string) {
	t.Helper()
	id = f.OpenAccount(t, `{"namespace":"demo","public":true}`)
	for _, host := range Hosts[1:] {
		f.AwaitScope(t, host)
	}
	return id
}

// PublishAt publishes where the API says, which has to become the relay of a host.
func (f *Site) PublishAt(t *testing.T, stream, host string) {
	t.Helper()
	var to struct{ URL, Broadcast, Token string }
	testproc.Eventually(t, "publishers sent to "+host, func() error {
		if err := f.Ask("POST", "/v1/tokens/publisher", f.Account, map[string]any{"stream": stream}, &to); err != nil {
			return err
		}
		if want := "https://" + f.Addr[host] + "/" + f.Scope; to.URL != want {
			return fmt.Errorf("they are sent to %s, want %s", to.URL, want)
		}
		return nil
	})
	cmd := exec.Command(filepath.Join(f.Bin, "moqmesh"), "publish", to.URL, "--name", to.Broadcast, "--synthetic", "--rate", "20", "--tls-root", f.Path(host, "etc/moqmesh/tls/relays-ca.pem"))
	cmd.Env = append(os.Environ(), "MOQ_JWT="+to.Token)
	testproc.Start(t, "publisher", cmd)
}

// AwaitScope waits until a relay knows the account.
func (f *Site) AwaitScope(t *testing.T, host string) {
	t.Helper()
	f.awaitScope(t, f.Path(host, "var/lib/moqmesh/scope.json"), f.Addr[host+"127.0.0.1:4481"])
}

// WatchAt waits until the API offers these edges and no others, and watches at each.
func (f *Site) WatchAt(t *testing.T, stream string, nodes ...string) {
	t.Helper()
	var seat struct {
		Broadcast, Token string
		Relays           []SeatRelay
	}
	testproc.Eventually(t, fmt.Sprintf("viewers sent to %v", nodes), func() error {
		if err := f.Ask("POST", "/v1/play/"+stream+"/admit", "", nil, &seat); err != nil {
			return err
		}
		var offered []string
		for _, r := range seat.Relays {
			offered = append(offered, r.ID)
		}
		if !slices.Equal(offered, nodes) {
			return fmt.Errorf("they are sent to %v", offered)
		}
		return nil
	})
	for _, r := range seat.Relays {
		cmd := exec.Command(filepath.Join(f.Bin, "moqmesh"), "subscribe", r.URL, "--name", seat.Broadcast, "--json", "--count", "20",
			"--tls-root", f.Path(APIHost, "etc/moqmesh/tls/relays-ca.pem"))
		cmd.Env = append(os.Environ(), "MOQ_JWT="+seat.Token)
		testproc.Start(t, "viewer-"+r.ID, cmd).Succeed(t)
	}
}

// StartAPI starts only the control API, with another fleet file and more variables, for tests that put load on it.
// It serves plain HTTP, and the site's client reuses connections.
func StartAPI(t *testing.T, fleetFile string, env ...string) *Site {
	t.Helper()
	f := NewSite(t)
	f.API, f.Env = "http://"+f.Addr[APIHost], env
	f.Client = &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 3000}}
	t.Cleanup(f.Client.CloseIdleConnections)
	f.Write(t, APIHost, "etc/moqmesh/fleet.json", fleetFile)
	for _, key := range []string{"tls.cert", "tls.key", "tls.root"} {
		f.Rewrite(t, APIHost, "control.toml", key, "# "+key)
	}
	f.StartControl(t)
	return f
}
