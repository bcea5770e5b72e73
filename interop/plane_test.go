package interop

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
)

// Credentials of a control plane.
const (
	controlMeter    = "meter-0123456789abcdef"
	controlOperator = "ok_0123456789abcdef"
	controlAdmin    = "admin-0123456789abcdef"
	controlSecret   = "c2VjcmV0LW9mLTI0LWJ5dGVzLW9yLW1vcmU="
)

// alertHook is the operator's webhook. It takes only what is signed.
type alertHook struct {
	server *httptest.Server
	mu     sync.Mutex
	alerts []map[string]any
	wrong  int
}

func newAlertHook(t *testing.T) *alertHook {
	h := new(alertHook)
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
			h.wrong++
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		h.alerts = append(h.alerts, alert)
	}))
	t.Cleanup(h.server.Close)
	return h
}

// find returns the alert of a type about a node.
func (h *alertHook) find(kind, node string) (map[string]any, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, a := range h.alerts {
		if a["type"] == kind && a["node"] == node {
			return a, nil
		}
	}
	return nil, fmt.Errorf("no %s of %s among %v (%d with a wrong signature)", kind, node, h.alerts, h.wrong)
}

// plane is a control API and what it knows: relays of ours, each with its agent.
type plane struct {
	t    *testing.T
	dir  string
	addr string // of the API
	api  *process
	hook *alertHook
}

// startPlane runs a control API for a fleet of two regions. The relays of the west are
// never started.
func startPlane(t *testing.T, origin, edge string) *plane {
	t.Helper()
	p := &plane{t: t, dir: t.TempDir(), addr: freeAddr(t), hook: newAlertHook(t)}
	region := `{"id":%q,"name":%q,"origin":{"id":"%[1]s-origin","url":"https://%[3]s"},"edges":[{"id":"%[1]s-edge1","url":"https://%[4]s"}]}`
	p.write("fleet.json", `{"home":"east","regions":[`+fmt.Sprintf(region, "east", "East", origin, edge)+","+
		fmt.Sprintf(region, "west", "West", "origin.west.example", "edge1.west.example")+`]}`)
	p.write("meter.key", controlMeter)
	p.write("operators", controlOperator)
	p.write("admin.key", controlAdmin)
	p.write("hook.url", p.hook.server.URL+"/hook")
	p.write("hook.secret", "whsec_"+controlSecret)
	cmd := exec.Command(ourProgram(t, "moqmesh-control"))
	cmd.Dir, cmd.Env = p.dir, os.Environ()
	for _, s := range []string{
		"LISTEN=" + p.addr, "INTERNAL_LISTEN=", "FLEET_FILE=fleet.json", "METER_KEY_FILE=meter.key", "OPERATOR_KEY_FILE=operators",
		"OPERATOR_ALERT_URL_FILE=hook.url", "OPERATOR_ALERT_SECRET_FILE=hook.secret",
	} {
		cmd.Env = append(cmd.Env, "MOQMESH_API_"+s)
	}
	p.api = start(t, "control", cmd)
	eventually(t, "the API serves", func() error {
		_, err := p.ask("GET", "/health", "", "")
		return err
	})
	return p
}

func (p *plane) path(name string) string { return filepath.Join(p.dir, name) }

func (p *plane) write(name, content string) {
	p.t.Helper()
	if err := os.WriteFile(p.path(name), []byte(content+"\n"), 0o600); err != nil {
		p.t.Fatal(err)
	}
}

// ask makes a call; a status beyond 2xx is an error that holds the answer.
func (p *plane) ask(method, path, key, body string) (map[string]any, error) {
	r, err := http.NewRequest(method, "http://"+p.addr+path, strings.NewReader(body))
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
	json.Unmarshal(b, &v) // /health is text
	return v, nil
}

func (p *plane) must(method, path, key, body string) map[string]any {
	p.t.Helper()
	v, err := p.ask(method, path, key, body)
	if err != nil {
		p.t.Fatalf("%s %s: %v", method, path, err)
	}
	return v
}

// agent starts the agent of a node, whose relay has its admin port there.
func (p *plane) agent(node, admin string) *process {
	p.t.Helper()
	return start(p.t, node+"-agent", exec.Command(ourProgram(p.t, "moqmesh-meter"), "--node", node, "--api", "http://"+p.addr, "--key-file", p.path("meter.key"),
		"--admin-url", "http://"+admin, "--admin-key-file", p.path("admin.key"), "--scope-file", p.path(node+".scope"), "--log", p.path(node+".jsonl"), "--relay-pid-file", p.path(node+".pid")))
}

// relay starts the relay of a node, which learns from the API whom to pull from. Its
// scope file must be there, so its agent comes first.
func (p *plane) relay(node, addr, admin, peerToken string) *process {
	p.t.Helper()
	eventually(p.t, "the agent writes the scope file", func() error {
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
`, addr, relaySource, p.addr, peerToken, p.path(node+".scope"), admin, p.path("admin.key"), p.path(node+".jsonl")))
	cmd := exec.Command(ourProgram(p.t, "moqmesh-relay"), p.path(node+".toml"))
	cmd.Env = append(os.Environ(), "MOQ_ADMISSION=false") // other tests keep this machine busy
	r := start(p.t, node, cmd)
	p.write(node+".pid", fmt.Sprint(cmd.Process.Pid))
	eventually(p.t, node+" serves", func() error {
		res, err := http.Get("http://" + addr + "/health")
		if err == nil {
			res.Body.Close()
		}
		return err
	})
	return r
}

func (p *plane) nodeToken(addr string) string {
	p.t.Helper()
	out, err := exec.Command(ourProgram(p.t, "moqmesh-control"), "node-token", "https://"+addr, "--meter-key-file", p.path("meter.key")).Output()
	if err != nil {
		p.t.Fatal(err)
	}
	return strings.TrimSpace(string(out))
}

// TestControlPlane runs a fleet of our programs: what is published at the home origin is
// watched at an edge, with tokens of the API; a kick ends the session there; the
// operator is told of agents that die and of nodes that never came.
func TestControlPlane(t *testing.T) {
	t.Parallel()
	origin, edge := freeAddr(t), freeAddr(t)
	began := time.Now()
	p := startPlane(t, origin, edge)
	if _, err := p.ask("POST", "/v1/fleet/heartbeat", "", `{"node":"east-edge1","seq":1,"relay_ok":true}`); err == nil || !strings.HasPrefix(err.Error(), "401 ") {
		t.Errorf("a heartbeat without the key: %v, want 401", err)
	}
	if _, err := p.ask("POST", "/v1/fleet/heartbeat", controlMeter, `{"node":"east-edge1","seq":"one","relay_ok":true}`); err == nil || !strings.HasPrefix(err.Error(), "400 ") || !strings.Contains(err.Error(), "seq") {
		t.Errorf("a heartbeat with a word for a number: %v, want 400 that names the field", err)
	}

	originAdmin, edgeAdmin := freeAddr(t), freeAddr(t)
	p.agent("east-origin", originAdmin)
	agent := p.agent("east-edge1", edgeAdmin)
	p.relay("east-origin", origin, originAdmin, p.nodeToken(origin))
	if edge := p.relay("east-edge1", edge, edgeAdmin, p.nodeToken(edge)); len(listens(t, edge)) == 0 || len(listens(t, agent)) > 0 {
		t.Errorf("the relay listens at %v and its agent at %v, which needs no inbound port", listens(t, edge), listens(t, agent))
	}

	account := p.must("POST", "/v1/accounts", controlOperator, "")
	key := account["key"].(string)
	stream := p.must("POST", "/v1/streams", key, `{"namespace":"demo/cam","public":true}`)["id"].(string)
	pub := p.must("POST", "/v1/tokens/publisher", key, `{"stream":"`+stream+`"}`)
	moqmesh := func(command string, v map[string]any, url string, args ...string) *exec.Cmd {
		cmd := exec.Command(ourProgram(t, "moqmesh"), append([]string{command, url, "--tls-insecure", "--name", v["broadcast"].(string)}, args...)...)
		cmd.Env = append(os.Environ(), "MOQ_JWT="+v["token"].(string))
		return cmd
	}
	eventually(t, "the origin knows the account and takes its publisher", func() error {
		return start(t, "publisher", moqmesh("publish", pub, pub["url"].(string), "--synthetic")).stays(3 * time.Second)
	})

	var d map[string]any
	eventually(t, "the edge is offered", func() (err error) {
		d = p.must("POST", "/v1/play/"+stream+"/admit", "", "")
		if relays := d["relays"].([]any); len(relays) == 0 || relays[0].(map[string]any)["id"] != "east-edge1" || d["degraded"] != nil {
			err = fmt.Errorf("%v", d["relays"])
		}
		return err
	})
	url := d["relays"].([]any)[0].(map[string]any)["url"].(string)
	eventually(t, "a viewer sees the broadcast at the edge", func() error {
		return start(t, "first viewer", moqmesh("subscribe", d, url, "--count", "5")).wait(20 * time.Second)
	})

	viewer := start(t, "viewer", moqmesh("subscribe", d, url, "--once"))
	eventually(t, "the API knows where the viewer is", func() error {
		for _, v := range p.must("GET", "/v1/tokens", key, "")["tokens"].([]any) {
			if v := v.(map[string]any); v["id"] == d["token_id"] && fmt.Sprint(v["nodes"]) == "[east-edge1]" {
				return nil
			}
		}
		return errNotYet
	})
	p.must("DELETE", "/v1/tokens/"+d["token_id"].(string), key, "")
	if viewer.wait(timeout); viewer.running() {
		t.Error("a kicked viewer goes on watching")
	}
	eventually(t, "a kicked viewer is refused", func() error {
		err := start(t, "kicked viewer", moqmesh("subscribe", d, url, "--once", "--count", "1")).wait(15 * time.Second)
		if exitCode(err) == 3 {
			return nil
		}
		return fmt.Errorf("it ended with status %d", exitCode(err))
	})
	eventually(t, "the sessions are in the usage", func() error {
		if v := p.must("GET", "/v1/usage", key, "")["usage"]; !strings.Contains(fmt.Sprint(v), "kind:viewer") {
			return fmt.Errorf("%v", v)
		}
		return nil
	})

	agent.signal(syscall.SIGKILL)
	alert := p.await("relay.down", "east-edge1")
	if alert["reason"] != "no heartbeat" || alert["region"] != "east" || alert["role"] != "edge" || alert["last_heartbeat_s_ago"] != 6.0 {
		t.Errorf("after the agent was killed: %v", alert)
	}
	alert = p.await("relay.down", "west-edge1")
	if took := time.Since(began); alert["reason"] != "never heard from" || took < 30*time.Second {
		t.Errorf("%v after the start: %v, want never heard from after 30 s", took, alert)
	}
	p.agent("east-edge1", edgeAdmin)
	eventually(t, "the edge is up again", func() error { // the alert waits until a minute after the last
		if v := fmt.Sprint(p.must("GET", "/v1/status", "", "")["regions"]); !strings.Contains(v, "id:east-edge1") || strings.Count(v, "status:up") != 2 {
			return errors.New(v)
		}
		return nil
	})
	if p.hook.wrong > 0 {
		t.Errorf("%d alerts with a wrong signature", p.hook.wrong)
	}
}

// listens tells the TCP ports at which a program waits for others, as Linux writes them.
func listens(t *testing.T, p *process) (at []string) {
	t.Helper()
	dir := fmt.Sprintf("/proc/%d/", p.cmd.Process.Pid)
	files, err := filepath.Glob(dir + "fd/*")
	if err != nil || len(files) == 0 {
		t.Fatalf("files of %s: %v, %v", p.name, files, err)
	}
	own := make(map[string]bool)
	for _, file := range files {
		target, _ := os.Readlink(file) // it may be closed by now
		own[target] = true
	}
	for _, table := range []string{"net/tcp", "net/tcp6"} {
		text, _ := os.ReadFile(dir + table) // there may be no IPv6
		for line := range strings.Lines(string(text)) {
			if f := strings.Fields(line); len(f) > 9 && f[3] == "0A" && own["socket:["+f[9]+"]"] {
				at = append(at, f[1])
			}
		}
	}
	return at
}

// await waits for an alert.
func (p *plane) await(kind, node string) (alert map[string]any) {
	p.t.Helper()
	eventually(p.t, kind+" of "+node, func() (err error) {
		alert, err = p.hook.find(kind, node)
		return err
	})
	return alert
}

// stays reports how the program ended, if it does so within a time.
func (p *process) stays(limit time.Duration) error {
	if err := p.wait(limit); !p.running() {
		return cmp.Or(err, errNotYet)
	}
	return nil
}

// exitCode is the status that a program ended with; -1 = none.
func exitCode(err error) int {
	var ended *exec.ExitError
	if errors.As(err, &ended) {
		return ended.ExitCode()
	}
	return -1
}
