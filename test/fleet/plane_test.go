//go:build e2e

package fleet

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testfleet"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/test/testrelay"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// TestControlPlane runs a fleet of our programs: what is published at the home origin is
// watched at an edge, with tokens of the API; a kick ends the session there; the
// operator is told of agents that die and of nodes that never came.
func TestControlPlane(t *testing.T) {
	testtool.ParallelUnlessLong(t)
	f := testfleet.NewTwoRegions(t) // the relays of the west are never started
	hook, began := f.CollectAlerts(t), time.Now()
	f.Start(t, f.Control)
	err := f.Ask("POST", "/v1/fleet/heartbeat", "", `{"node":"east-edge1","seq":1,"relay_ok":true}`, nil)
	if err == nil || !strings.Contains(err.Error(), ": 401 ") {
		t.Errorf("a heartbeat without the key: %v, want 401", err)
	}
	err = f.Ask("POST", "/v1/fleet/heartbeat", testfleet.MeterKey,
		`{"node":"east-edge1","seq":"one","relay_ok":true}`, nil)
	if err == nil || !strings.Contains(err.Error(), ": 400 ") || !strings.Contains(err.Error(), "seq") {
		t.Errorf("a heartbeat with a word for a number: %v, want 400 that names the field", err)
	}

	for _, r := range []*testfleet.Relay{f.Origin, f.Edges[0]} {
		useNodeToken(t, f, r)
		r.Agent.Set(testfleet.Settings{"internal.listen": nil})
		f.Start(t, r.Agent, r.Part)
	}
	stream := f.OpenAccount(t, `{"namespace":"demo/cam","public":true}`)
	f.Origin.AwaitAccount(t)
	f.Edges[0].AwaitAccount(t)
	key, edge, agent := f.Account, f.Edges[0].Process, f.Edges[0].Agent.Process
	if len(listens(t, edge)) == 0 || len(listens(t, agent)) > 0 {
		t.Errorf("the relay listens at %v and its agent at %v, which needs no inbound port", listens(t, edge), listens(t, agent))
	}

	pub := f.Call(t, "POST", "/v1/tokens/publisher", key, `{"stream":"`+stream+`"}`)
	moqmesh := func(command string, v map[string]any, url string, args ...string) *exec.Cmd {
		cmd := exec.Command(testproc.Program(t, "moqmesh"), append([]string{command, url, "--tls-insecure", "--name", v["broadcast"].(string)}, args...)...)
		cmd.Env = append(os.Environ(), "MOQ_JWT="+v["token"].(string))
		return cmd
	}
	testproc.Eventually(t, "the origin knows the account and takes its publisher", func() error {
		return testproc.Start(t, "publisher", moqmesh("publish", pub, pub["url"].(string), "--synthetic")).Stays(3 * time.Second)
	})

	var d map[string]any
	testproc.Eventually(t, "the edge is offered", func() (err error) {
		d = f.Call(t, "POST", "/v1/play/"+stream+"/admit", "", "")
		if relays := d["relays"].([]any); len(relays) == 0 || relays[0].(map[string]any)["id"] != "east-edge1" || d["degraded"] != nil {
			err = fmt.Errorf("%v", d["relays"])
		}
		return err
	})
	url := d["relays"].([]any)[0].(map[string]any)["url"].(string)
	testproc.Eventually(t, "a viewer sees the broadcast at the edge", func() error {
		return testproc.Start(t, "first viewer", moqmesh("subscribe", d, url, "--count", "5")).Wait(20 * time.Second)
	})

	viewer := testproc.Start(t, "viewer", moqmesh("subscribe", d, url, "--once"))
	testproc.Eventually(t, "the API knows where the viewer is", func() error {
		for _, v := range f.Call(t, "GET", "/v1/tokens", key, "")["tokens"].([]any) {
			if v := v.(map[string]any); v["id"] == d["token_id"] && fmt.Sprint(v["nodes"]) == "[east-edge1]" {
				return nil
			}
		}
		return testproc.ErrNotYet
	})
	f.Call(t, "DELETE", "/v1/tokens/"+d["token_id"].(string), key, "")
	kicked := time.Now()
	if err := viewer.Wait(testproc.Timeout); viewer.Running() {
		t.Errorf("a kicked viewer goes on watching: %v", err)
	}
	if took := time.Since(kicked); testtool.Long && took > 15*time.Second {
		t.Errorf("a kicked viewer watched for another %v, want 15 s at most", took)
	}
	testproc.Eventually(t, "a kicked viewer is refused", func() error {
		err := testproc.Start(t, "kicked viewer", moqmesh("subscribe", d, url, "--once", "--count", "1")).Wait(15 * time.Second)
		if testproc.ExitCode(err) == 3 {
			return nil
		}
		return fmt.Errorf("it ended with status %d", testproc.ExitCode(err))
	})
	testproc.Eventually(t, "the sessions are in the usage", func() error {
		if v := f.Call(t, "GET", "/v1/usage", key, "")["usage"]; !strings.Contains(fmt.Sprint(v), "kind:viewer") {
			return fmt.Errorf("%v", v)
		}
		return nil
	})

	agent.Signal(syscall.SIGKILL)
	killed := time.Now()
	alert := hook.Await(t, "relay.down", "east-edge1", "")
	if took := time.Since(killed); testtool.Long && took < 3*time.Second {
		t.Errorf("alerted %v after the agent was killed, want about 6 s", took)
	}
	if alert["reason"] != "no heartbeat" || alert["region"] != "east" || alert["role"] != "edge" || alert["last_heartbeat_s_ago"] != 6.0 {
		t.Errorf("after the agent was killed: %v", alert)
	}
	alert = hook.Await(t, "relay.down", "west-edge1", "")
	if took := time.Since(began); alert["reason"] != "never heard from" || testtool.Long && took < 30*time.Second {
		t.Errorf("%v after the start: %v, want never heard from after 30 s", took, alert)
	}
	f.Start(t, f.Edges[0].Agent)
	testproc.Eventually(t, "the edge is up again", func() error { // the alert waits until a minute after the last
		v := fmt.Sprint(f.Call(t, "GET", "/v1/status", "", "")["regions"])
		if !strings.Contains(v, "id:east-edge1") || strings.Count(v, "status:up") != 2 {
			return errors.New(v)
		}
		return nil
	})
}

// useNodeToken takes away a relay's client certificate. The API knows it by a token, and other relays by its address.
func useNodeToken(t *testing.T, f *testfleet.Fleet, r *testfleet.Relay) {
	t.Helper()
	token := testproc.Run(t, "node-token", f.Command("moqmesh-control", "node-token", r.PublicURL(), "--meter-key-file", state.MeterKey))
	r.Set(testfleet.Settings{
		"connect.tls.cert": nil, "connect.tls.key": nil,
		"connect.bind": testrelay.SourceAddr + ":0", "cluster.internal_peers": []string{testrelay.SourceAddr},
		"cluster.connect_api": f.API + "/v1/cluster/connect?token=" + strings.TrimSpace(string(token)),
	})
}

// listens tells the TCP ports at which a program waits for others, as Linux writes them.
func listens(t *testing.T, p *testproc.Process) (at []string) {
	t.Helper()
	dir := fmt.Sprintf("/proc/%d/", p.Cmd.Process.Pid)
	files, err := filepath.Glob(dir + "fd/*")
	if err != nil || len(files) == 0 {
		t.Fatalf("files of %s: %v, %v", p.Name, files, err)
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
