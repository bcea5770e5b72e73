package interop

import (
	"bytes"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testcert"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/relay/admin"
	"github.com/moqmesh/moqmesh/token"
)

// fleetHosts are the hosts of configs/fleet, the API's first.
var fleetHosts = []string{
	"api.example.com", "origin.east.example.com", "edge1.east.example.com", "origin.west.example.com", "edge1.west.example.com",
}

// nodeOf is the id of the relay on a host.
func nodeOf(host string) string {
	name, region, _ := strings.Cut(strings.TrimSuffix(host, ".example.com"), ".")
	return region + "-" + name
}

// fleetSite is configs/fleet on one machine: each host has a folder in place of its /etc, /var and
// /run, and an address in place of its name.
type fleetSite struct {
	dir     string
	addr    map[string]string // by host, and port 443 there
	ca      *testcert.CA
	api     string // URL
	account string // key of an account, as is
	scope   string
	relays  map[string]*process // by host
	meters  map[string]*process // likewise
	control *process
	source  string // the tree whose configs/fleet it is
	bin     string // folder of the programs that are started from now on
}

// TestFleet starts everything in configs/fleet, loses the home region's
// origin, and moves home.
func TestFleet(t *testing.T) {
	t.Parallel()
	f := newFleet(t)
	f.startControl(t)
	for _, host := range fleetHosts[1:] {
		f.startMeter(t, host)
		f.startRelay(t, host)
	}
	f.awaitState(t, "up")
	stream := f.openStream(t)
	f.publishAt(t, stream, "origin.east.example.com")
	f.watchAt(t, stream, "east-edge1", "west-edge1")
	f.awaitPublisher(t, "east-origin")

	f.relays["origin.east.example.com"].signal(syscall.SIGKILL)
	f.awaitState(t, "degraded")
	f.awaitAlert(t, "publisher.gone")
	f.rewrite(t, fleetHosts[0], "fleet.json", `"home": "east"`, `"home": "west"`)
	f.publishAt(t, stream, "origin.west.example.com")
	f.watchAt(t, stream, "west-edge1")

	f.startRelay(t, "origin.east.example.com")
	f.awaitState(t, "up")
	f.watchAt(t, stream, "east-edge1", "west-edge1")
}

func newFleet(t *testing.T) *fleetSite {
	t.Helper()
	return newFleetOf(t, testtool.Root(), ourProgram(t, ""))
}

// newFleetOf prepares a fleet with the files of a source tree and the programs in bin.
func newFleetOf(t *testing.T, source, bin string) *fleetSite {
	t.Helper()
	f := &fleetSite{source: source, bin: bin, dir: t.TempDir(), addr: map[string]string{}, ca: testcert.NewCA(t, "everybody's"), relays: map[string]*process{}, meters: map[string]*process{}}
	for _, host := range fleetHosts {
		f.addr[host] = freeAddr(t)
	}
	f.api = "https://" + f.addr[fleetHosts[0]]
	for _, host := range fleetHosts {
		f.install(t, host)
	}
	return f
}

// path is where a file of a host is here.
func (f *fleetSite) path(host, name string) string { return filepath.Join(f.dir, host, name) }

// install puts the files on a host that docs/fleet.md names.
func (f *fleetSite) install(t *testing.T, host string) {
	t.Helper()
	server, client := f.ca.Server(t, "127.0.0.1"), f.ca.Client(t, host)
	files := map[string]string{
		"etc/moqmesh/tls/relays-ca.pem": string(f.ca.PEM()),
		"etc/moqmesh/tls/client.pem":    string(client.CertPEM),
		"etc/moqmesh/tls/client.key":    string(client.KeyPEM),
		"var/lib/moqmesh/.keep":         "", "var/log/moqmesh/.keep": "", "run/moqmesh/.keep": "",
	}
	for _, name := range []string{"api", "relay"} {
		files["etc/moqmesh/tls/"+name+".pem"] = string(server.CertPEM)
		files["etc/moqmesh/tls/"+name+".key"] = string(server.KeyPEM)
	}
	for _, unit := range []string{"relay", "meter", "control"} {
		for name, secret := range map[string]string{"admin.key": "admin-0123456789abcdef", "meter.key": "meter-0123456789abcdef", "operator.key": "ok_0123456789abcdef", "alert-webhook.url": ""} {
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
		path := f.path(host, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// settle gives a configuration the paths, addresses and name of a host.
func (f *fleetSite) settle(t *testing.T, host, text string) string {
	t.Helper()
	own := []string{`"[::]:443"`, `"` + f.addr[host] + `"`}
	for _, dir := range []string{"/etc/moqmesh/", "/var/lib/moqmesh/", "/var/log/moqmesh/", "/run/moqmesh/", "/run/credentials/"} {
		own = append(own, dir, f.path(host, dir)+"/")
	}
	if host != fleetHosts[0] {
		node := nodeOf(host)
		own = append(own, `node = "east-edge1"`, `node = "`+node+`"`, `node = "https://edge1.east.example.com/"`, `node = "https://`+f.addr[host]+`/"`)
	}
	for _, port := range []string{"127.0.0.1:4480", "127.0.0.1:4481", "127.0.0.1:4490"} {
		own = append(own, port, f.port(t, host+port))
	}
	for _, name := range fleetHosts {
		own = append(own, "https://"+name, "https://"+f.addr[name])
	}
	return strings.NewReplacer(own...).Replace(text)
}

// port is this machine's stand-in for a loopback port of a host.
func (f *fleetSite) port(t *testing.T, at string) string {
	if f.addr[at] == "" {
		f.addr[at] = freeAddr(t)
	}
	return f.addr[at]
}

// run starts a program on a host, which trusts the authority as everybody trusts public ones.
func (f *fleetSite) run(t *testing.T, host, program string, args ...string) *process {
	t.Helper()
	cmd := exec.Command(filepath.Join(f.bin, program), args...)
	cmd.Env = append(os.Environ(), "SSL_CERT_FILE="+f.path(host, "etc/moqmesh/tls/relays-ca.pem"))
	return start(t, program+"-"+host, cmd)
}

func (f *fleetSite) startControl(t *testing.T) {
	t.Helper()
	host := fleetHosts[0]
	f.control = f.run(t, host, "moqmesh-control", "serve", f.path(host, "etc/moqmesh/control.toml"))
	eventually(t, "control API", func() error { return f.ask("GET", "/v1/status", "", nil, nil) })
}

func (f *fleetSite) startMeter(t *testing.T, host string) {
	t.Helper()
	f.meters[host] = f.run(t, host, "moqmesh-meter", f.path(host, "etc/moqmesh/meter.toml"))
	eventually(t, "accounts at "+host, func() error {
		_, err := os.Stat(f.path(host, "var/lib/moqmesh/scope.json"))
		return err
	})
}

// startRelay starts a relay, and notes its process id as its unit does.
func (f *fleetSite) startRelay(t *testing.T, host string) {
	t.Helper()
	p := f.run(t, host, "moqmesh-relay", f.path(host, "etc/moqmesh/relay.toml"))
	f.relays[host] = p
	if err := os.WriteFile(f.path(host, "run/moqmesh/relay.pid"), fmt.Appendln(nil, p.cmd.Process.Pid), 0o600); err != nil {
		t.Fatal(err)
	}
}

// rewrite changes a file on a host.
func (f *fleetSite) rewrite(t *testing.T, host, name, from, to string) {
	t.Helper()
	path := f.path(host, "etc/moqmesh/"+name)
	text, err := os.ReadFile(path)
	if err != nil || !bytes.Contains(text, []byte(from)) {
		t.Fatalf("%s has no %s: %v", path, from, err)
	}
	if err := os.WriteFile(path, bytes.Replace(text, []byte(from), []byte(to), 1), 0o600); err != nil {
		t.Fatal(err)
	}
}

// ask makes a call of the API and decodes the answer into into, unless that is nil.
func (f *fleetSite) ask(method, path, key string, body, into any) error {
	var text bytes.Buffer
	if body != nil {
		json.NewEncoder(&text).Encode(body)
	}
	req, err := http.NewRequest(method, f.api+path, &text)
	if err != nil {
		return err
	}
	req.Header.Set("Authorization", "Bearer "+key)
	req.Header.Set("Content-Type", "application/json")
	client := http.Client{Timeout: 30 * time.Second, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: f.ca.Pool()}, DisableKeepAlives: true}}
	res, err := client.Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	answer, err := io.ReadAll(io.LimitReader(res.Body, 1<<20))
	switch {
	case err != nil:
		return err
	case res.StatusCode/100 != 2:
		return fmt.Errorf("%s %s: %s: %s", method, path, res.Status, answer)
	case into == nil:
		return nil
	}
	return json.Unmarshal(answer, into)
}

// awaitState waits until the fleet is up, degraded or down.
func (f *fleetSite) awaitState(t *testing.T, want string) {
	t.Helper()
	eventually(t, "fleet "+want, func() error {
		var status struct{ State string }
		if err := f.ask("GET", "/v1/status", "", nil, &status); err != nil {
			return err
		}
		if status.State != want {
			return fmt.Errorf("it is %q", status.State)
		}
		return nil
	})
}

// awaitPublisher waits until the API has heard from a relay that somebody publishes there.
func (f *fleetSite) awaitPublisher(t *testing.T, node string) {
	t.Helper()
	eventually(t, "publisher at "+node, func() error {
		var fleet struct {
			Regions []struct {
				Nodes []struct {
					ID         string
					Publishers map[string]int
				}
			}
		}
		if err := f.ask("GET", "/v1/fleet", "ok_0123456789abcdef", nil, &fleet); err != nil {
			return err
		}
		for _, r := range fleet.Regions {
			for _, n := range r.Nodes {
				if n.ID == node && n.Publishers[f.scope] > 0 {
					return nil
				}
			}
		}
		return fmt.Errorf("there are %v", fleet.Regions)
	})
}

// awaitAlert waits until the operator was told something.
func (f *fleetSite) awaitAlert(t *testing.T, kind string) {
	t.Helper()
	eventually(t, "alert "+kind, func() error {
		var fleet struct {
			Alerts []struct{ Type, Scope string }
		}
		if err := f.ask("GET", "/v1/fleet", "ok_0123456789abcdef", nil, &fleet); err != nil {
			return err
		}
		for _, a := range fleet.Alerts {
			if a.Type == kind && a.Scope == f.scope {
				return nil
			}
		}
		return fmt.Errorf("there are %v", fleet.Alerts)
	})
}

// openStream makes an account with a stream that everybody may watch.
func (f *fleetSite) openStream(t *testing.T) (id string) {
	t.Helper()
	var account struct{ Scope, Key string }
	if err := f.ask("POST", "/v1/accounts", "ok_0123456789abcdef", map[string]any{}, &account); err != nil {
		t.Fatal(err)
	}
	f.account, f.scope = account.Key, account.Scope
	var stream struct{ ID string }
	if err := f.ask("POST", "/v1/streams", f.account, map[string]any{"namespace": "demo", "public": true}, &stream); err != nil {
		t.Fatal(err)
	}
	for _, host := range fleetHosts[1:] {
		f.awaitScope(t, host)
	}
	return stream.ID
}

// publishAt publishes where the API says, which has to become the relay of a host.
func (f *fleetSite) publishAt(t *testing.T, stream, host string) {
	t.Helper()
	var to struct{ URL, Broadcast, Token string }
	eventually(t, "publishers sent to "+host, func() error {
		if err := f.ask("POST", "/v1/tokens/publisher", f.account, map[string]any{"stream": stream}, &to); err != nil {
			return err
		}
		if want := "https://" + f.addr[host] + "/" + f.scope; to.URL != want {
			return fmt.Errorf("they are sent to %s, want %s", to.URL, want)
		}
		return nil
	})
	cmd := exec.Command(filepath.Join(f.bin, "moqmesh"), "publish", to.URL, "--name", to.Broadcast, "--synthetic", "--rate", "20", "--tls-root", f.path(host, "etc/moqmesh/tls/relays-ca.pem"))
	cmd.Env = append(os.Environ(), "MOQ_JWT="+to.Token)
	start(t, "publisher", cmd)
}

// awaitScope waits until a relay knows the account.
func (f *fleetSite) awaitScope(t *testing.T, host string) {
	t.Helper()
	port := admin.Client{URL: "http://" + f.addr[host+"127.0.0.1:4481"], Key: func() string { return "admin-0123456789abcdef" }}
	eventually(t, "account known at "+host, func() error {
		text, err := os.ReadFile(f.path(host, "var/lib/moqmesh/scope.json"))
		if err != nil {
			return err
		}
		file, err := token.ParseScopeFile(text)
		if err != nil {
			return err
		}
		state, err := port.State(t.Context())
		if _, listed := file.Scopes[f.scope]; err == nil && (!listed || state.ScopeRev < file.Rev) {
			err = errNotYet
		}
		return err
	})
}

// watchAt waits until the API offers these edges and no others, and watches at each.
func (f *fleetSite) watchAt(t *testing.T, stream string, nodes ...string) {
	t.Helper()
	var seat struct {
		Broadcast, Token string
		Relays           []seatRelay
	}
	eventually(t, fmt.Sprintf("viewers sent to %v", nodes), func() error {
		if err := f.ask("POST", "/v1/play/"+stream+"/admit", "", nil, &seat); err != nil {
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
		cmd := exec.Command(filepath.Join(f.bin, "moqmesh"), "subscribe", r.URL, "--name", seat.Broadcast, "--json", "--count", "20",
			"--tls-root", f.path(fleetHosts[0], "etc/moqmesh/tls/relays-ca.pem"))
		cmd.Env = append(os.Environ(), "MOQ_JWT="+seat.Token)
		start(t, "viewer-"+r.ID, cmd).succeed(t)
	}
}
