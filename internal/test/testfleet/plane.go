package testfleet

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
)

// Plane is a control API and what it knows: relays of ours, each with its agent.
type Plane struct {
	t    *testing.T
	dir  string
	Addr string // of the API
	api  *testproc.Process
	Hook *AlertHook
	// RelayEnv are further variables of the relays that are started from now on.
	RelayEnv []string
}

// StartPlane runs a control API for a fleet of two regions. The relays of the west are
// never started.
func StartPlane(t *testing.T, origin, edge string) *Plane {
	t.Helper()
	p := &Plane{t: t, dir: t.TempDir(), Addr: testproc.FreeAddr(t), Hook: newAlertHook(t)}
	region := `{"id":%q,"name":%q,"origin":{"id":"%[1]s-origin","url":"https://%[3]s"},"edges":[{"id":"%[1]s-edge1","url":"https://%[4]s"}]}`
	p.write("fleet.json", `{"home":"east","regions":[`+fmt.Sprintf(region, "east", "East", origin, edge)+","+
		fmt.Sprintf(region, "west", "West", "origin.west.example", "edge1.west.example")+`]}`)
	p.write("meter.key", MeterKey)
	p.write("operators", OperatorKey)
	p.write("admin.key", AdminKey)
	p.write("hook.url", p.Hook.server.URL+"/hook")
	p.write("hook.secret", "whsec_"+controlSecret)
	cmd := exec.Command(testproc.Program(t, "moqmesh-control"))
	cmd.Dir, cmd.Env = p.dir, os.Environ()
	for _, s := range []string{
		"LISTEN=" + p.Addr, "INTERNAL_LISTEN=", "FLEET_FILE=fleet.json", "METER_KEY_FILE=meter.key", "OPERATOR_KEY_FILE=operators",
		"OPERATOR_ALERT_URL_FILE=hook.url", "OPERATOR_ALERT_SECRET_FILE=hook.secret",
	} {
		cmd.Env = append(cmd.Env, "MOQMESH_API_"+s)
	}
	p.api = testproc.Start(t, "control", cmd)
	testproc.Eventually(t, "the API serves", func() error {
		_, err := p.Ask("GET", "/health", "", "")
		return err
	})
	return p
}

func (p *Plane) path(name string) string { return filepath.Join(p.dir, name) }

func (p *Plane) write(name, content string) {
	p.t.Helper()
	if err := os.WriteFile(p.path(name), []byte(content+"\n"), 0o600); err != nil {
		p.t.Fatal(err)
	}
}

// Ask makes a call; a status beyond 2xx is an error that holds the answer.
func (p *Plane) Ask(method, path, key, body string) (map[string]any, error) {
	r, err := http.NewRequest(method, "http://"+p.Addr+path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	r.Header.Set("Authorization", "Bearer "+key)
	res, err := http.DefaultClient.Do(r)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	b, err := io.ReadAll(res.Body)
	if err != nil {
		return nil, err
	}
	if res.StatusCode/100 != 2 {
		return nil, fmt.Errorf("%d %s", res.StatusCode, b)
	}
	var v map[string]any
	_ = json.Unmarshal(b, &v) // /health is text
	return v, nil
}

func (p *Plane) Must(method, path, key, body string) map[string]any {
	p.t.Helper()
	v, err := p.Ask(method, path, key, body)
	if err != nil {
		p.t.Fatalf("%s %s: %v", method, path, err)
	}
	return v
}

// Agent starts the agent of a node, whose relay has its admin port there.
func (p *Plane) Agent(node, admin string) *testproc.Process {
	p.t.Helper()
	return testproc.Start(p.t, node+"-agent", exec.Command(testproc.Program(p.t, "moqmesh-meter"), "--node", node, "--api", "http://"+p.Addr, "--key-file", p.path("meter.key"),
		"--admin-url", "http://"+admin, "--admin-key-file", p.path("admin.key"), "--scope-file", p.path(node+".scope"), "--log", p.path(node+".jsonl"), "--relay-pid-file", p.path(node+".pid")))
}

// Relay starts the relay of a node, which learns from the API whom to pull from. Its
// scope file must be there, so its agent comes first.
func (p *Plane) Relay(node, addr, admin, peerToken string) *testproc.Process {
	p.t.Helper()
	testproc.Eventually(p.t, "the agent writes the scope file", func() error {
		_, err := os.Stat(p.path(node + ".scope"))
		return err
	})
	p.write(node+".toml", fmt.Sprintf(`[listen]
bind = %q
tls.generate = ["127.0.0.1"]
[web.http]
listen = %[1]q
[connect]
tls.insecure = true
bind = "%[2]s:0"
[cluster]
node = "https://%[1]s"
internal_peers = [%[2]q]
connect_api = "http://%[3]s/v1/cluster/connect?token=%[4]s"
[auth]
scope_file = %[5]q
[admin]
listen = %[6]q
key_file = %[7]q
[session_log]
file = %[8]q
`, addr, testrelay.SourceAddr, p.Addr, peerToken, p.path(node+".scope"), admin, p.path("admin.key"), p.path(node+".jsonl")))
	cmd := exec.Command(testproc.Program(p.t, "moqmesh-relay"), p.path(node+".toml"))
	cmd.Env = append(os.Environ(), p.RelayEnv...)
	r := testproc.Start(p.t, node, cmd)
	p.write(node+".pid", fmt.Sprint(cmd.Process.Pid))
	testproc.Eventually(p.t, node+" serves", func() error {
		res, err := http.Get("http://" + addr + "/health")
		if err == nil {
			res.Body.Close()
		}
		return err
	})
	return r
}

func (p *Plane) NodeToken(addr string) string {
	p.t.Helper()
	out, err := exec.Command(testproc.Program(p.t, "moqmesh-control"), "node-token", "https://"+addr, "--meter-key-file", p.path("meter.key")).Output()
	if err != nil {
		p.t.Fatal(err)
	}
	return strings.TrimSpace(string(out))
}

// Await waits for an alert.
func (p *Plane) Await(kind, node string) (alert map[string]any) {
	p.t.Helper()
	testproc.Eventually(p.t, kind+" of "+node, func() (err error) {
		alert, err = p.Hook.find(kind, node)
		return err
	})
	return alert
}

// AlertHook is the operator's webhook. It takes only what is signed.
type AlertHook struct {
	server *httptest.Server
	mu     sync.Mutex
	alerts []map[string]any
	Wrong  int
}

func newAlertHook(t *testing.T) *AlertHook {
	h := new(AlertHook)
	h.server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		secret, _ := base64.StdEncoding.DecodeString(controlSecret)
		mac := hmac.New(sha256.New, secret)
		fmt.Fprintf(mac, "%s.%s.%s", r.Header.Get("webhook-id"), r.Header.Get("webhook-timestamp"), body)
		var alert map[string]any
		err := json.Unmarshal(body, &alert)
		h.mu.Lock()
		defer h.mu.Unlock()
		if err != nil || r.Header.Get("webhook-signature") != "v1,"+base64.StdEncoding.EncodeToString(mac.Sum(nil)) {
			h.Wrong++
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		h.alerts = append(h.alerts, alert)
	}))
	t.Cleanup(h.server.Close)
	return h
}

// find returns the alert of a type about a node.
func (h *AlertHook) find(kind, node string) (map[string]any, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, a := range h.alerts {
		if a["type"] == kind && a["node"] == node {
			return a, nil
		}
	}
	return nil, fmt.Errorf("no %s of %s among %v (%d with a wrong signature)", kind, node, h.alerts, h.Wrong)
}
